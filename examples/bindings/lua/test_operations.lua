-- Bitmaps, HyperLogLogs, geo, waits and the other calls on keys: tests that test_blitzdb.lua loads and runs with its own.
local tests, equal, raises, text = ...
local ffi = require "ffi"
local blitzdb = require "blitzdb"

local TOWNS = { Palermo = { 13.361389, 38.115556 }, Catania = { 15.087269, 37.502669 } }

local function on_memory(name, run)
  tests[name] = function()
    local db = blitzdb.open()
    run(db:keyspace(3))
    db:close()
  end
end

local function says(pattern, ...)
  local problem = tostring(raises(nil, ...))
  assert(problem:find(pattern), problem)
end

on_memory("bitmaps", function(db)
  local bits = db:as_bitmap "b"
  equal(text(bits:get(9), bits:count(), bits:find(1), bits:find(0), bits:fields { { type = "u8", offset = 0 } }), "false 0 nil 0 {0}")
  equal(text(bits:set(1), bits:set(1), bits:set(9, 1), bits:get(9), bits:set(7, false), db:get "b"), "false true false true false @@")
  equal(text(bits:count(), bits:count { first = -1 }, bits:count { first = 2, last = 8, unit = "bit" }, bits:find(true, { first = 1 })), "2 1 0 9")
  db:set("other", "!")
  equal(text(db:as_bitmap("to"):store("or", { bits, "other" }), db:get "to"), "2 a@")
  equal(text(bits:fields {
    { type = "u4", offset = 16, set = 14 }, { type = "u4", offset = 16, increment = 3, overflow = "fail" },
    { type = "u4", offset = 16, increment = 3, overflow = "saturate" }, { type = "i4", offset = 16 },
    { type = "i64", offset = 32, increment = 9007199254740993LL },
  }), "{0 false 15 -1 9007199254740993LL}")
  says("a bit is", bits.set, bits, 0, 2)
  says("no such operation", bits.store, bits, "nand", "b")
  says("u1 to u63", bits.fields, bits, { { type = "u64", offset = 0 } })
  says("list of operations", bits.fields, bits, { type = "u8", offset = 0 })
  raises("TOO_LARGE", bits.set, bits, 2 ^ 32)
end)

on_memory("HyperLogLogs", function(db)
  local one, two = db:as_hyperloglog "1", db:as_hyperloglog "2"
  equal(text(one:count(), one:add "a", one:add "a", two:add_many { "a", "b", "c" }, one:count(), one:count { two, "none" }), "0 true false true 1 3")
  one:merge(two)
  equal(one:count(), 3)
  db:set("text", "plain")
  raises("NOT_A_HYPERLOGLOG", one.merge, one, "text")
  says("table is needed", one.add_many, one, "abc")
end)

on_memory("geo", function(db)
  local towns = db:as_geo "g"
  equal(text(towns:mset(TOWNS).added, towns:set("Palermo", { 0, 0 }, { only = "new" }), towns:count(), towns:get "none"), "2 false 2 nil")
  equal(("%.4f %.4f"):format(towns:get "Palermo"), "13.3614 38.1156")
  equal(("%.4f"):format(towns:distance("Palermo", "Catania", "km")), "166.2742")
  equal(text(towns:distance("Palermo", "none"), towns:geohash "Palermo", towns:geohash "none"), "nil sqc8b49rny0 nil")
  local near = towns:search({ 15, 37 }, { radius = 200, unit = "km", limit = 1 })
  equal(text(#near, near[1].name, near[1].point, ("%.4f"):format(near[1].distance)), text(1, "Catania", { towns:get "Catania" }, "56.4413"))
  equal(towns:search("Catania", { box = { 400, 400 }, unit = "km", reverse = true })[1].name, "Palermo")
  equal(text(db:as_geo("to"):store(towns, "Catania", { radius = 5, distances = true }), db:as_sorted_set("to"):range()), "1 {Catania} {0}")
  raises("OUT_OF_RANGE", towns.set, towns, "pole", { 0, 90 })
  raises("NOT_FOUND", towns.search, towns, "none", { radius = 1 })
  says("longitude, latitude", towns.set, towns, "a", { 1 })
  says("either radius or box", towns.search, towns, { 0, 0 })
  equal(text(towns:delete "Palermo", towns:exists "Catania", (towns:pairs()())), "true true Catania")
end)

on_memory("numbers, comparisons and the longest common subsequence", function(db)
  equal(text(db:increment_decimal("n", 10.5), db:increment_decimal("n", "0.25"), db:as_hash("h"):increment_decimal("f", 0.1)), "10.5 10.75 0.1")
  raises("NOT_A_NUMBER", db.increment_decimal, db, "n", "x")
  db:mset { a = "ohmytext", b = "mynewtext" }
  local common, matches = db:lcs("a", "b")
  equal(text(common, #matches, matches[2].first, matches[2].second, matches[2].size, db:lcs("a", "none")), "mytext 2 4 5 4  {}")
  raises("TOO_LARGE", db.lcs, db, "a", "b", { max_work = 5 })
  equal(text(db:set("a", "1", { unless = "ohmytext" }), db:set("a", "1", { unless = "x" })), "false true")
  equal(text(db:delete("a", { expected = "2" }), db:delete("a", { unless = "1" }), db:delete("a", { expected = "1" })), "false false true")
  says("either expected or unless", db.delete, db, "b", { expected = "1", unless = "2" })
  equal(text(db:get_and_expire("b", 1e6), db:ttl "b" > 0, db:get_and_expire "b", db:ttl "b"), "mynewtext true mynewtext -1")
  equal(text(db:get_and_delete "b", db:get_and_delete "b"), "mynewtext nil")
  db:set("long", ("0123456789"):rep(5000))
  equal(db:get_range("long", 10, 2 ^ 32 - 1), ("0123456789"):rep(4999))
end)

on_memory("sort, dump and restore", function(db)
  db:as_list("l"):push_many { "10", "9", "1" }
  db:mset { ["w:1"] = "3", ["w:9"] = "2", ["w:10"] = "1", ["n:9"] = "nine" }
  equal(text(db:sort "l", db:sort("l", { alpha = true, reverse = true }), db:sort("l", { limit = 0 })), "{1 9 10} {9 10 1} {}")
  equal(text(db:sort("l", { by = "w:*", get = { "#", "n:*" }, offset = 1, limit = 2 })), "{9 nine 1 false}")
  equal(text(db:sort_into("l", "to", { limit = 2 }), db:as_list("to"):range()), "2 {1 9}")
  raises("NOT_A_NUMBER", db.sort, db, "l", { by = "n:*" })
  local payload = db:dump "to"
  equal(text(db:dump "none", db:restore("l", payload), db:restore("l", payload, { replace = true, ttl_ms = 1e6 })), "nil false true")
  equal(text(db:ttl "l" > 0, db:as_list("l"):range()), "true {1 9}")
  raises("DAMAGED_PAYLOAD", db.restore, db, "bad", payload:sub(2))
end)

on_memory("query text", function(db)
  db:create_index("people", { city = "word", age = "number", at = "point" })
  db:as_hash("ann"):mset { city = "Basel", age = "31", at = "7.59,47.56" }
  db:as_hash("bob"):mset { city = "Bern", age = "17", at = "7.45,46.95" }
  equal(text((db:query("people", { where = "@age:[18 +inf]", columns = { "city" } }))), "{{Basel}}")
  equal(db:query("people", { where = "@city:{$city} @age:[$min $max]", parameters = { city = "Bern", min = 16.5, max = 20LL } })[1].key, "bob")
  equal(db:query("people", { where = { field = "at", near = { 7.4, 47 }, within = 20000 } })[1].key, "bob")
  says("offset", db.query, db, "people", { where = "@age:[18" })
  says("given as text", db.query, db, "people", { parameters = {} })
end)

on_memory("waits", function(db)
  db:as_list("l"):push_many { "a", "b", "c", "d" }
  db:as_sorted_set("z"):mset { a = 1, b = 2 }
  equal(text(db:wait_pop { "none", "l" }), "l {a}")
  equal(text(db:wait_pop({ "l" }, { side = "tail", count = 2 })), "l {d c}")
  equal(text(db:wait_pop_sorted({ "z" }, { side = "max" })), "z {b} {2}")
  equal(text(db:wait_move("l", "to"), db:as_list("to"):range()), "b {b}")
  equal(text(db:wait_pop({ "l" }, { timeout_ms = 1 })), "nil timeout")
  equal(text(db:wait_move("l", "to", { timeout_ms = 0 })), "nil timeout")
  equal(db:transaction({ "l" }, function(step) return text(step:wait_pop { "l" }) end), "nil timeout")
  raises("WRONG_TYPE", db.wait_pop, db, { "z" })
  says("no option timeout", db.wait_pop, db, { "l" }, { timeout = 1 })
  says("table is needed", db.wait_pop, db, "l")
end)

on_memory("stream reads", function(db)
  db:as_stream("x"):append({ f = "1" }, { id = "1-0" })
  db:as_stream("y"):append({ f = "2" }, { id = "2-0" })
  local read = db:wait_read { x = "0-0", y = "last", none = "new" }
  equal(text(#read.x, read.x[1].id, read.x[1].fields.f, #read.y, read.y[1].id, read.none), "1 1-0 1 1 2-0 nil")
  equal(text(db:wait_read({ x = "new" }, { timeout_ms = 1 })), "nil timeout")
  db:as_stream("x"):create_group "g"
  equal(db:wait_read({ x = "new" }, { group = "g", consumer = "c" }).x[1].id, "1-0")
  equal(db:as_stream("x"):acknowledge("g", { "1-0" }), 1)
  raises("NOT_FOUND", db.wait_read, db, { y = "new" }, { group = "g", consumer = "c" })
  says("is no id", db.wait_read, db, { x = "first" })
end)

on_memory("another thread cancels a wait", function(db)
  ffi.cdef "int pthread_create(size_t *, void *, void *, void *); int pthread_join(size_t, void *);"
  local token, thread = db:cancel_token(), ffi.new("size_t[1]")
  equal(ffi.C.pthread_create(thread, nil, token.lib.blitzdb_cancel_token_cancel, token.pointer), 0)
  equal(text(db:wait_pop({ "l" }, { cancel = token })), "nil canceled")
  equal(ffi.C.pthread_join(thread[0], nil), 0)
  token = db:cancel_token()
  token:cancel()
  equal(text(db:wait_read({ x = "new" }, { cancel = token })), "nil canceled")
end)

local KEYS = { "a", "b", "c", "bits", "not", "hll", "geo", "near", "sorted" }

local function write(holder)
  holder:mset { a = "1", c = "gone" }
  holder:increment "a"
  holder:increment_decimal("a", 0.5)
  holder:append("a", "0")
  holder:set_range("a", 0, "3")
  holder:rename("a", "b")
  holder:expire("b", 1e6)
  holder:delete_many { "c" }
  holder:as_bitmap("bits"):set(1)
  holder:as_bitmap("not"):store("not", "bits")
  holder:as_hyperloglog("hll"):add_many { "x", "y" }
  holder:as_geo("geo"):mset(TOWNS)
  holder:as_geo("near"):store("geo", "Catania", { radius = 5 })
  holder:sort_into("geo", "sorted", { alpha = true })
end

local function expect_written(holder)
  equal(text(holder:mget { "a", "b", "c" }, holder:get_range("b", 1, 2), holder:ttl "b" > 0), "{nil 3.50} .5 true")
  equal(text(holder:as_bitmap("not"):count(), holder:as_hyperloglog("hll"):count(), holder:as_geo("near"):count()), "7 2 1")
  equal(text(holder:as_list("sorted"):range()), "{Catania Palermo}")
end

on_memory("a transaction takes the calls of a database", function(db)
  says("undo", db.transaction, db, KEYS, function(step)
    write(step)
    error "undo"
  end)
  equal(db:count(), 0)
  db:transaction(KEYS, function(step)
    write(step)
    expect_written(step)
    equal(text(step:set("b", "x", { condition = "absent" }), step:swap("c", "1"), step:get_and_delete "c"), "false nil 1")
    says(": .*transaction", step.increment, step, "other")
    says("concerns the whole database", step.scan, step)
  end)
  expect_written(db)
end)

on_memory("a batch takes the writes of a database", function(db)
  db:batch(function(batch)
    write(batch)
    says("batch", batch.get, batch, "a")
    says("batch", batch.wait_pop, batch, { "l" })
    equal(db:count(), 0)
  end)
  expect_written(db)
end)

tests["the number of keyspaces"] = function()
  local db = blitzdb.open(nil, { keyspaces = 1024 })
  db:keyspace(1023):set("k", "v")
  equal(text(db:keyspace(1023):get "k", db:get "k"), "v nil")
  says("0 to 1023", db.keyspace, db, 1024)
  raises("INVALID", blitzdb.open, nil, { keyspaces = 1025 })
  db:close()
end

on_memory("many keys and predicates", function(db)
  equal(text(db:set_many({ a = "1", b = "2" }, { condition = "absent", ttl_ms = 90000 }), db:set_many {}), "true true")
  equal(text(db:set_many({ b = "x", c = "x" }, { condition = "present" }), db:get "b", db:ttl "b" > 0), "false 2 true")
  equal(text(db:delete_many { "a", "b", "c", "a" }, db:delete_many {}, db:count()), "2 0 0")
  local function is(wanted) return function(value) return value == wanted end end
  equal(text(db:set_when("k", "v", is(nil)), db:set_when("k", "w", is(nil))), "true false")
  equal(text(db:delete_when("k", is "w"), db:delete_when("k", is "v"), db:delete_when("k", is(nil))), "false true false")
end)

on_memory("compound calls on collections", function(db)
  local fields, list, to = db:as_hash "h", db:as_list "l", db:as_sorted_set "to"
  equal(fields:set_and_expire({ a = "1", b = "2" }, 90000, { only = "new" }), true)
  equal(fields:set_and_expire({ b = "2", c = "3" }, 90000, { only = "new" }), false)
  equal(text(unpack(fields:get_and_expire({ "c", "a" }, false), 1, 2)), "nil 1")
  equal(text(fields:expire_times { "a" }[1], fields:expire_times { "b" }[1] > 0), "0 true")
  equal(text(fields:get_and_delete { "b" }[1], fields:count()), "2 1")
  list:push_many { "x", "y", "x", "x" }
  equal(table.concat(list:find "x", " "), "1 3 4")
  equal(table.concat(list:find("x", { rank = -2, scan_max = 3 }), " "), "3")
  db:as_sorted_set("z"):mset { a = 1, b = 2, c = 3 }
  equal(text(to:store_range("z", { score = { 2 } }), to:get "a", to:get "b"), "2 nil 2")
end)

on_memory("the administration of a stream", function(db)
  local stream = db:as_stream "s"
  equal(stream:info(), nil)
  for ms = 1, 3 do stream:append({ f = "v" }, { id = ms .. "-1" }) end
  stream:create_group "g"
  stream:read_group("g", "ann", { limit = 2 })
  equal(text(stream:create_consumer("g", "bob"), stream:create_consumer("g", "ann")), "true false")
  local group = stream:groups()[1]
  equal(text(group.name, group.last_id, group.entries_read, group.lag, group.consumers, group.pending), "g 2-1 2 1 2 2")
  equal(text(#stream:claim("g", "bob", { "1-1" }, { min_idle_ms = 90000 }), #stream:claim("g", "bob", {})), "0 0")
  equal(stream:claim("g", "bob", { "1-1" })[1].fields.f, "v")
  local pending = stream:pending "g"
  equal(text(#pending, pending[1].id, pending[1].consumer, pending[1].deliveries), "2 1-1 bob 2")
  local claimed, next_start = stream:auto_claim("g", "cat", { limit = 1 })
  equal(text(claimed[1].id, next_start, stream:consumers("g")[3].name, stream:consumers("g")[3].pending), "1-1 2-1 cat 1")
  equal(text(stream:delete_consumer("g", "ann"), stream:delete_consumer("g", "ann"), #stream:pending("g", { consumer = "ann" })), "true false 0")
  stream:set_group("g", nil)
  equal(text(#stream:read_group("g", "ann"), stream:delete_group "g", stream:delete_group "g"), "0 true false")
  equal(text(stream:delete { "2-1", "7-7" }, stream:set_last_id "2-0", stream:set_last_id "9-9"), "1 false true")
  local info = stream:info()
  equal(text(info.length, info.added, info.first_id, info.last_id, info.max_removed_id), "2 3 1-1 9-9 2-1")
  raises("NOT_FOUND", stream.create_consumer, stream, "g", "ann")
end)

on_memory("tags, and deletion by a query", function(db)
  db:create_index("i", { t = { kind = "word", separator = "," } })
  for key, tags in pairs { a = "x, y", b = "y,z", c = "z" } do db:as_hash(key):set("t", tags) end
  local rows = db:query("i", { columns = { { kind = "tag", field = "t" } } })
  equal(text(#rows, rows[1][1], rows[3][1]), "3 x z")
  says("table is needed", db.delete_where, db, "i")
  equal(text(db:delete_where("i", { field = "t", equal = "x" }), db:delete_where("i", false), db:count()), "1 2 0")
end)

tests["slots and lazy flushes"] = function()
  local db = blitzdb.open(nil, { count_slots = true })
  db:mset { ["{foo}a"] = "1", ["{foo}b"] = "2" }
  db:keyspace(1):set("k", "v")
  equal(text(db:slot_of "foo", db:count_slot(12182)), "12182 2")
  db:clear { lazy = true }
  equal(text(db:count(), db:keyspace(1):count()), "0 1")
  db:clear_all { lazy = true }
  equal(db:keyspace(1):count(), 0)
  db:close()
end
