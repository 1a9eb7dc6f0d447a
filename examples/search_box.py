"""A search box over JSON documents. The best matches come first, a word may be incomplete, a typing error is
forgiven, and "finding" matches "finds". It needs the Python binding and libstemmer.
"""

import blitzdb
from blitzdb import Column, Field, where

BOOKS = [
    {"title": "The Night Garden", "summary": "A gardener finds a door in the hedge."},
    {"title": "Winter Soups", "summary": "Forty recipes from a kitchen garden."},
    {"title": "Night Trains", "summary": "Across Europe in winter."},
]


def filter_for(word: str) -> blitzdb.Filter:
    """In either field, a word may have the same stem as the typed word, begin with it, or differ by one letter."""
    return (
        where("title", equal=word) | where("summary", equal=word)
        | where("title", prefix=word) | where("summary", prefix=word)
        | where("title", fuzzy=word) | where("summary", fuzzy=word)
    )


def search(db: blitzdb.Database, typed: str) -> None:
    """Shows the ten best books that have all the typed words. The words are values, so no input is read as syntax."""
    wanted = where("title")  # every book that has a title
    for word in typed.split():
        wanted &= filter_for(word)
    columns = [Column("highlight", "title"), Column("highlight", "summary")]
    print(typed)
    for _key, title, summary in db.query("books", wanted, columns=columns, highlight=("<", ">"), limit=10):
        print(f"  {title.decode()}: {summary.decode()}")


with blitzdb.open() as db:
    fields = {"title": Field("text", source="$.title", weight=3), "summary": Field("text", source="$.summary")}
    db.create_index("books", fields, json=True, language="english")
    for number, book in enumerate(BOOKS):
        db.as_json(f"book:{number}").set("$", book)

    search(db, "gard")
    search(db, "nigt winter")
    search(db, "finding doors")
