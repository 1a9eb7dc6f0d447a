"""A first program with the Python binding; docs/bindings.md quotes it, and a test runs it."""

import blitzdb

with blitzdb.open("data", background=True) as db:
    db[b"greeting"] = b"hello"
    print(db[b"greeting"], b"nobody" in db, len(db))

    db.set(b"session:17", b"alice", ttl_ms=60_000)
    if not db.set(b"lock", b"me", condition=blitzdb.Condition.ABSENT):
        print("somebody else has it")
    print(db.increment(b"visits"), db.get(b"missing", b"nothing"))

    # Many keys cost a fraction when they are asked for at once, and all are of one moment.
    db.mset({b"user:1": b"ann", b"user:2": b"bob"})
    print(db.mget([b"user:1", b"user:2", b"user:3"]))
    for key, value, expire_at_ms in db.scan("session:*"):
        print(key, value, expire_at_ms > 0)

    # All of a batch, or nothing.
    try:
        with db.batch() as batch:
            batch[b"user:1"] = b"changed"
            batch.check_present(b"user:9")
    except blitzdb.ConditionFailedError as error:
        print("change", error.failed_index, "did not hold:", db[b"user:1"])

    # Others see both balances change, or none.
    db.mset({b"from": b"100", b"to": b"0"})
    with db.transaction(b"from", b"to") as step:
        amount = 30
        step[b"from"] = b"%d" % (int(step[b"from"]) - amount)
        step[b"to"] = b"%d" % (int(step[b"to"]) + amount)
    print(db[b"from"], db[b"to"])

    # Use a key as a mapping, a set or a sequence.
    user, jobs, board = db.as_hash(b"user:3"), db.as_list(b"jobs"), db.as_sorted_set(b"board")
    user[b"name"] = b"eve"
    jobs.extend([b"shuffle", b"deal"])
    board.update({b"ann": 10, b"bob": 30, b"eve": 20})
    print(user.copy(), jobs.popleft(), list(board.by_score(15, reverse=True)))

    # Find keys by their contents.
    db.create_index("users", {"name": "word", "age": "number"}, prefixes=[b"user:"])
    user[b"age"] = b"31"
    print(db.query("users", blitzdb.where("age", min=18), columns=["name"]))
    print(db.query("users", "@age:[$least +inf]", parameters={"least": 18}))

    # Bitmaps, HyperLogLogs and positions. Text stands for its UTF-8.
    active, visitors, towns = db.as_bitmap("active"), db.as_hyperloglog("visitors"), db.as_geo("towns")
    active[17] = 1
    visitors.update(["ann", "bob", "ann"])
    towns.mset({"Bern": (7.45, 46.95), "Basel": (7.59, 47.56)})
    print(active.count(), visitors.count(), [town.name for town in towns.search((7.4, 47), radius=20, unit="km")])

    # Waits for a job while other threads run.
    print(db.wait_pop(["urgent", "jobs"], timeout_ms=5000))
