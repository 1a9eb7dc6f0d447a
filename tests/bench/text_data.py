"""Prepares the input of bench_text from Debian's package records.

usage: apt-cache dumpavail | python3 text_data.py FOLDER

It writes texts.txt, with the name, description and tags of one package on each line, and queries.txt, with a kind
and its words on each line. The words of a query come from one description, so common words are searched for often.
"""

import pathlib
import random
import re
import sys

QUERIES_PER_KIND = 200
WORDS_PER_KIND = {"one": 1, "and": 2, "or": 4}
STOP_WORDS = frozenset("and are but for into near not such that the their then there these they this was will with".split())


def field(record: str, name: str) -> str:
    """Returns a field of a record with its continuation lines, in lower case."""
    found = re.search(rf"^{name}:(.*(?:\n .*)*)", record, re.MULTILINE)
    return found[1].lower() if found else ""


def text_of(record: str) -> str:
    """Keeps only ASCII letters and digits, so that all engines split the text into the same words."""
    return " ".join(word for name in ("Package", "Description", "Tag")
                    for word in re.findall("[a-z0-9]+", field(record, name)))


def draw_words(records: list[str], count: int, generator: random.Random) -> list[str]:
    while True:
        description = field(generator.choice(records), "Description")
        words = sorted(set(re.findall(r"\b[a-z]{3,}\b", description)) - STOP_WORDS)
        if len(words) >= count:
            return generator.sample(words, count)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    records = [record for record in sys.stdin.read().split("\n\n") if field(record, "Package")]
    if len(records) < 1000:
        sys.exit("The input has fewer than 1,000 packages. Run apt-get update first.")
    folder = pathlib.Path(sys.argv[1])
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "texts.txt").write_text("".join(text_of(record) + "\n" for record in records))
    generator = random.Random(1)
    (folder / "queries.txt").write_text("".join(" ".join([kind, *draw_words(records, count, generator)]) + "\n"
                                                for kind, count in WORDS_PER_KIND.items()
                                                for _ in range(QUERIES_PER_KIND)))


if __name__ == "__main__":
    main()
