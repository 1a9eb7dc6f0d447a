"""Retrieval by vectors: finds the passages whose meaning is nearest to a question, among those in one language.

A real program gets its vectors from an embedding model, and they have hundreds of dimensions. The three here stand
for shipping, payment and accounts. It needs the Python binding.
"""

import blitzdb
from blitzdb import Column, Field, where

PASSAGES = [
    {"embedding": [0.9, 0.1, 0.0], "language": "en", "text": "Parcels arrive within three days."},
    {"embedding": [0.5, 0.8, 0.0], "language": "en", "text": "Shipping is free above 50 euros."},
    {"embedding": [0.0, 0.1, 0.9], "language": "en", "text": "You can reset your password by mail."},
    {"embedding": [0.9, 0.2, 0.0], "language": "de", "text": "Pakete kommen in drei Tagen an."},
]
WHERE_IS_MY_ORDER = [0.8, 0.2, 0.1]

with blitzdb.open() as db:
    # Without `approximate` the search is exact, but much slower among many vectors.
    embedding = Field("vector", source="$.embedding", dimensions=3, format="cosine", approximate=True)
    db.create_index("passages", {"embedding": embedding, "language": Field("word", source="$.language")}, json=True)
    for number, passage in enumerate(PASSAGES):
        db.as_json(f"passage:{number}").set("$", passage)

    # The filter is applied first, so both results pass it.
    rows = db.query(
        "passages", where("language", equal="en"), near=WHERE_IS_MY_ORDER, near_field="embedding", nearest=2,
        columns=[Column("distance", "embedding"), "$.text"],
    )
    for _key, distance, text in rows:
        print(f"{distance:.2f} {text.decode()}")
