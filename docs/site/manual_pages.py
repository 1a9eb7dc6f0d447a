#!/usr/bin/python3
"""Makes the manual pages of the library from what doxygen has read: libblitzdb(3), and one for each function,
structure and enumeration.

    manual_pages.py XML_FOLDER OUT_FOLDER VERSION DATE

The texts are those of the public headers; only their order is that of a manual page.
"""

from __future__ import annotations

import re
import sys
import textwrap
from collections.abc import Callable, Iterator
from pathlib import Path
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

Tree = ElementTree.ElementTree
Head = Callable[[str], list[str]]


def roff(text: str) -> str:
    """Text that roff prints as it is."""
    return text.replace("\\", "\\e").replace("-", "\\-")


def words(element: Element | None) -> str:
    """The text of an element on one line, without markup."""
    return " ".join("".join(element.itertext()).split()) if element is not None else ""


def safe(line: str) -> str:
    """A dot or quote at the beginning of a line would be a request."""
    return "\\&" + line if line[:1] in (".", "'") else line


def lines(text: str) -> list[str]:
    """Text as input lines, each sentence on its own."""
    sentences = re.split(r"(?<=[A-Za-z0-9)`][.?!]) (?=[A-Z`])", roff(text))
    wrapped = [textwrap.wrap(part, 100, break_long_words=False, break_on_hyphens=False) for part in sentences]
    return [safe(line) for part in wrapped for line in part]


def paragraphs(element: Element | None) -> list[str]:
    """Paragraphs, lists and code of a description, in their order, without what has a section of its own."""
    out = []
    for para in element.findall("para") if element is not None else ():
        text = para.text or ""
        for part in para:
            if part.tag in ("programlisting", "verbatim", "itemizedlist"):
                out += paragraph(text) + (items(part) if part.tag == "itemizedlist" else code(part))
                text = ""
            elif part.tag not in ("parameterlist", "simplesect"):
                text += "".join(part.itertext())
            text += part.tail or ""
        out += paragraph(text)
    return out


def paragraph(text: str) -> list[str]:
    flat = " ".join(text.split())
    return [".Pp", *lines(flat)] if flat else []


def code(element: Element) -> list[str]:
    """A listing, as it stands in the header."""
    if element.tag == "verbatim":
        listing = element.text.splitlines()
    else:
        listing = []
        for line in element.iter("codeline"):
            for space in line.iter("sp"):
                space.text = " "
            listing.append("".join(line.itertext()))
    return [".Bd -literal -offset indent", *[safe(roff(line.rstrip())) for line in listing], ".Ed"]


def items(element: Element) -> list[str]:
    out = [".Bl -bullet"]
    for item in element.findall("listitem"):
        out += [".It", *lines(words(item))]
    return out + [".El"]


class Header:
    """One public header: its sentence and its functions, in their order."""

    def __init__(self, tree: Tree) -> None:
        compound = tree.find("compounddef")
        self.name = compound.findtext("compoundname")
        self.brief = words(compound.find("briefdescription"))
        self.detail = compound.find("detaileddescription")
        self.functions = [m for m in compound.iter("memberdef") if m.get("kind") == "function"]
        self.enumerations = [m for m in compound.iter("memberdef") if m.get("kind") == "enum"]


def origin(name: str) -> list[str]:
    """The library and the header that have a name."""
    library, header = ("blitzdb-serve", "serve") if name.startswith("blitzdb_serve") else ("blitzdb", "blitzdb")
    return [".Sh LIBRARY", f"lib{library} (\\-l{library})", ".Sh SYNOPSIS", f".In blitzdb/{header}.h"]


def synopsis(member: Element) -> list[str]:
    answer = roff(quoted(words(member.find("type"))))
    out = [".Ft " + answer, ".Fo " + member.findtext("name")]
    for parameter in member.findall("param"):
        kind = words(parameter.find("type"))
        name = parameter.findtext("declname") or ""
        glue = "" if kind.endswith("*") or not name else " "
        out.append(".Fa " + roff(quoted(kind + glue + name + (parameter.findtext("array") or ""))))
    return out + [".Fc"]


def quoted(text: str) -> str:
    return f'"{text}"' if " " in text else text


def tagged(member: Element, kind: str) -> Iterator[tuple[list[str], str]]:
    """The list of arguments or of answers: (names, text)."""
    for group in member.find("detaileddescription").iter("parameterlist"):
        for item in group.findall("parameteritem") if group.get("kind") == kind else ():
            yield [name.text for name in item.iter("parametername")], words(item.find("parameterdescription"))


def arguments(member: Element) -> list[str]:
    out = []
    for names, text in tagged(member, "param"):
        out += [".It " + " , ".join("Fa " + name for name in names), *lines(text)]
    return [".Pp", "The arguments:", ".Bl -tag -width Ds", *out, ".El"] if out else []


def answers(member: Element) -> list[str]:
    out = []
    for names, text in tagged(member, "retval"):
        flat = [part.strip() for name in names for part in name.split(",")]
        out += [".It " + " , ".join("Dv " + name for name in flat), *lines(text)]
    if out:
        return [".Sh RETURN VALUES", ".Bl -tag -width Ds", *out, ".El"]
    for section in member.find("detaileddescription").iter("simplesect"):
        if section.get("kind") == "return":
            return [".Sh RETURN VALUES", *lines(words(section))]
    return []


def sections(member: Element) -> tuple[list[str], str]:
    out = []
    since = ""
    for section in member.find("detaileddescription").iter("simplesect"):
        title = section.findtext("title")
        if section.get("kind") == "since":
            since = words(section)
        elif title is not None:
            out += [".Sh " + title.upper(), *lines(words(section.find("para")))]
    return out, since


def function_page(member: Element, header: Header, head: Head) -> list[str]:
    name = member.findtext("name")
    brief = words(member.find("briefdescription"))
    own, since = sections(member)
    siblings = sorted({other.findtext("name") for other in header.functions} - {name})
    see = [f".Xr {other} 3 ," for other in siblings] + [".Xr libblitzdb 3"]
    return [
        *head(name),
        ".Sh NAME",
        ".Nm " + name,
        ".Nd " + roff(re.sub(r"\.$", "", brief)[:1].lower() + re.sub(r"\.$", "", brief)[1:]),
        *origin(name),
        *synopsis(member),
        ".Sh DESCRIPTION",
        *lines(brief),
        *paragraphs(member.find("detaileddescription")),
        *arguments(member),
        *answers(member),
        *own,
        ".Sh SEE ALSO",
        *see,
        ".Sh HISTORY",
        f"Since BlitzDB {since}.",
    ]


def list_page(name: str, element: Element, entries: list[tuple[str, str]], head: Head) -> list[str]:
    """A structure with its fields, or an enumeration with its values: entries are (tag, text)."""
    brief = words(element.find("briefdescription")).rstrip(".")
    out = []
    for tag, text in entries:
        out += [".It " + roff(tag), *lines(text)]
    return [
        *head(name),
        ".Sh NAME",
        ".Nm " + name,
        ".Nd " + roff(brief[:1].lower() + brief[1:]),
        *origin(name),
        ".Sh DESCRIPTION",
        *lines(brief + "."),
        *paragraphs(element.find("detaileddescription")),
        ".Bl -tag -width Ds",
        *out,
        ".El",
        ".Sh SEE ALSO",
        ".Xr libblitzdb 3",
    ]


def text_of(member: Element) -> str:
    """Brief and detail together, as one text."""
    parts = (words(member.find(tag)) for tag in ("briefdescription", "detaileddescription"))
    return " ".join(filter(None, parts))


def structure_page(tree: Tree, head: Head) -> tuple[str, list[str]]:
    compound = tree.find("compounddef")
    name = compound.findtext("compoundname")
    fields = [member for member in compound.iter("memberdef") if member.get("kind") == "variable"]
    entries = [("Fa " + quoted(definition(field)), text_of(field)) for field in fields]
    return name, list_page(name, compound, entries, head)


def definition(field: Element) -> str:
    """A field as it is declared, without the name of its structure."""
    kind = words(field.find("type"))
    glue = "" if kind.endswith("*") else " "
    return kind + glue + field.findtext("name") + (field.findtext("argsstring") or "")


def enumeration_page(member: Element, head: Head) -> list[str]:
    values = [("Dv " + value.findtext("name"), text_of(value)) for value in member.findall("enumvalue")]
    return list_page(member.findtext("name"), member, values, head)


def library_page(headers: list[Header], head: Head) -> list[str]:
    whole = next(header for header in headers if header.name == "blitzdb.h")
    out = [
        *head("libblitzdb"),
        ".Sh NAME",
        ".Nm libblitzdb",
        ".Nd an in\\-memory key\\-value database with a log, in your process",
        ".Sh LIBRARY",
        "libblitzdb (\\-lblitzdb)",
        ".Sh SYNOPSIS",
        ".In blitzdb/blitzdb.h",
        ".Sh DESCRIPTION",
        *paragraphs(whole.detail)[1:],
        ".Sh FUNCTIONS",
        "Each function has a page of its own.",
    ]
    for header in headers:
        if header.functions:
            out += [".Ss " + roff("blitzdb/" + header.name), *lines(header.brief), ".Bl -tag -width Ds"]
            for member in header.functions:
                out += [f".It Xr {member.findtext('name')} 3", *lines(words(member.find("briefdescription")))]
            out.append(".El")
    return out + [".Sh SEE ALSO", ".Xr blitzdb-check 1 ,", ".Xr blitzdb-server 1"]


def main(xml: str, out: str, version: str, date: str) -> None:
    def head(name: str) -> list[str]:
        return [f".Dd {date}", f".Dt {name.upper()} 3", f".Os BlitzDB {version}"]

    headers = [Header(ElementTree.parse(path)) for path in sorted(Path(xml).glob("*_8h*.xml"))]
    pages = {"libblitzdb": library_page(headers, head)}
    for header in headers:
        pages |= {member.findtext("name"): function_page(member, header, head) for member in header.functions}
        pages |= {member.findtext("name"): enumeration_page(member, head) for member in header.enumerations}
    structures = [ElementTree.parse(path) for path in Path(xml).glob("structblitzdb*.xml")]
    pages |= dict(structure_page(tree, head) for tree in structures)
    folder = Path(out)
    folder.mkdir(parents=True, exist_ok=True)
    for old in folder.glob("*.3"):
        old.unlink()
    for name, page in pages.items():
        (folder / f"{name}.3").write_text("\n".join(page) + "\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
