"""Runs the instructions of the Containerfile without a container engine, for containers.py.

debootstrap stands in for FROM, and chroot for RUN. Each stage is a folder. The instructions before a stage's first COPY
run only once, and the others run again in the same folder, so a second build compiles only what has changed.
"""

import json
import re
import shutil
import subprocess

from container_files import SOURCE, expect, stages

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
DESCRIPTIVE = {"ENV", "USER", "VOLUME", "EXPOSE", "ENTRYPOINT"}
ENTER = 'mount -t proc proc "$1/proc"; mount --rbind /dev "$1/dev"; shift; exec "$@"'


def base_root(folder, image):
    found = re.fullmatch(r"debian:([a-z]+)-slim", image)
    expect(found, "FROM names a Debian release")
    root = folder / found[1]
    if not root.exists():
        script = '. tests/common.sh; . tests/package/debian_root.sh; make_root "$1" "$2"'
        subprocess.run(["sh", "-ec", script, "sh", root, found[1]], cwd=SOURCE, check=True)
    return root


def run(root, workdir, command):
    for name in ("resolv.conf", "hosts"):
        shutil.copyfile("/etc/" + name, root / "etc" / name)
    inside = ["chroot", root, "env", "-i", "-C", workdir, "PATH=" + PATH, "sh", "-c", command]
    subprocess.run(["unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-ec", ENTER, "sh", root, *inside],
                   stdin=subprocess.DEVNULL, check=True)


def copy(root, workdir, words, earlier):
    """Like COPY, this takes the contents of a folder, and not the folder itself."""
    origin = earlier[words.pop(0).partition("=")[2]] if words[0].startswith("--from=") else SOURCE
    target = root / workdir.lstrip("/") / words[-1] if words[-1][0] != "/" else root / words[-1].lstrip("/")
    target.mkdir(parents=True, exist_ok=True)
    for source in (origin / word.lstrip("/") for word in words[:-1]):
        if source.is_dir():
            shutil.copytree(source, target, dirs_exist_ok=True)
        else:
            shutil.copy2(source, target)


def build_stage(folder, index, stage, earlier):
    root, record = folder / ("stage%d" % index), folder / ("stage%d.json" % index)
    kept = [instruction for instruction, _ in stage].index("COPY")
    is_prepared = record.exists() and record.read_text() == json.dumps(stage[:kept])
    if not is_prepared:
        record.unlink(missing_ok=True)
        shutil.rmtree(root, ignore_errors=True)
        subprocess.run(["cp", "-a", base_root(folder, stage[0][1].split()[0]), root], check=True)
    workdir = "/"
    for number, (instruction, text) in enumerate(stage[1:], 1):
        print("==", instruction, " ".join(text.split()), flush=True)
        if number == kept:
            record.write_text(json.dumps(stage[:kept]))
        if instruction == "WORKDIR":
            workdir = text
            (root / text.lstrip("/")).mkdir(parents=True, exist_ok=True)
        elif instruction == "COPY":
            copy(root, workdir, text.split(), earlier)
        elif instruction != "RUN":
            expect(instruction in DESCRIPTIVE, "this script knows " + instruction)
        elif number > kept or not is_prepared:
            run(root, workdir, text)
    return root


def build(folder):
    """Returns the root of the last stage."""
    earlier = {}
    for index, stage in enumerate(stages()):
        root = earlier[stage[0][1].split()[-1]] = build_stage(folder, index, stage, earlier)
    return root
