-- The collections of the Lua binding: tests that test_blitzdb.lua loads and runs with its own.
local tests, equal, raises, text, folder = ...
local blitzdb = require "blitzdb"

local FAR = 2 ^ 42 -- a time in the future
local LETTERS, MANY = { "a", "b", "c", "d" }, {}
for i = 1, 700 do MANY[i] = tostring(i) end

local function sorted(list)
  table.sort(list)
  return list
end

local function on_memory(name, run)
  tests[name] = function()
    local db = blitzdb.open()
    run(db:keyspace(3))
    db:close()
  end
end

local function fill(holder, items)
  local hash, set, board, list = holder:as_hash "a", holder:as_set "b", holder:as_sorted_set "c", holder:as_list "d"
  local values, scores = {}, {}
  for i, item in ipairs(items or LETTERS) do values[item], scores[item] = item, i end
  hash:mset(values)
  set:add_many(items or LETTERS)
  board:mset(scores)
  list:push_many(items or LETTERS)
  return hash, set, board, list
end

on_memory("a_hash", function(db)
  local hash, long = db:as_hash "", ("x\0"):rep(40000)
  equal(hash:mset { [""] = "", a = long }.added, 2)
  equal(text(hash:mget { "", "x", "a" }), "{ nil " .. long .. "}")
  equal(text(hash:set("a", "x", { only = "new" }), hash:set("a", "1", { only = "existing" })), "false true")
  equal(text(hash:increment("a", 2 ^ 62), hash:increment_double("b", 0.5)), "4611686018427387905LL 0.5")
  equal(text(hash:delete "a", hash:delete "a", hash:exists "", hash:exists "a", hash:count()), "true false true false 2")
  raises("NOT_A_NUMBER", hash.increment, hash, "b")
  raises(nil, hash.mset, hash, { c = "", d = 5 })
  raises(nil, hash.set, hash, "c")
  raises(nil, hash.set, hash, "c", "", { ttl = 1 })
  raises(nil, hash.delete_many, hash, "b")
  equal(text(hash:get "b", hash:range()), "0.5 { b} { 0.5}")
end)

on_memory("fields_expire", function(db)
  local hash = db:as_hash "h"
  hash:mset({ a = "", b = "" }, { expire_at_ms = FAR })
  hash:mset({ a = "", c = "" }, { keep_ttl = true })
  equal(text(hash:expire_times(LETTERS)), text { FAR, FAR, 0 })
  equal(text(hash:persist { "b", "c" }, hash:expire_at({ "c" }, 1)), "{changed no-expiry} {removed}")
  equal(text(hash:expire({ "a", "b", "c" }, 1e7, { only = "new" })), "{refused changed absent}")
end)

on_memory("sets", function(db)
  local one, two = db:as_set "1", db:as_set "2"
  equal(text(one:pop(), one:add "a", one:add "a", one:add "b", two:add_many { "b", "c" }), "nil true false true 2")
  equal(text(sorted(one:union(two)), one:intersection { two, "1" }, one:difference "2"), "{a b c} {b} {a}")
  equal(text(one:move(two, "a"), one:move("2", "a"), one:sample(-2)), "true false {b b}")
  equal(text(one:store("difference", { two, one }), sorted(one:pop_many(9))), "2 {a c}")
  raises("INVALID", one.union, one, db:keyspace(1):as_set "2")
end)

on_memory("a_sorted_set", function(db)
  local words, _, set, board = db:as_sorted_set "w", fill(db)
  equal(words:store("union", set), 4)
  for _, case in ipairs {
    { board, { rank = { 1, 2 }, reverse = true }, "dc" },
    { board, { score = { 2 }, without_min = true }, "cd" },
    { board, { score = { nil, 4 }, without_max = true, reverse = true, offset = 1, limit = 1 }, "b" },
    { board, { limit = 0 }, "" },
    { words, { bytes = { "b", "d" }, without_max = true }, "bc" },
    { words, { bytes = { "b" }, reverse = true }, "dcb" },
    { words, { bytes = { nil, "" } }, "" },
  } do
    local of, which, wanted = unpack(case)
    equal(text(table.concat((of:range(which))), of:count(which)), text(wanted, #wanted))
  end
  equal(text(board:rank "a", board:rank("a", { reverse = true }), board:rank "", board:pairs()()), "1 4 nil a 1")
  equal(board:mset({ a = 5, b = 0, e = 1 }, { only = { "existing", "greater" } }).updated, 1)
  equal(text(board:increment("a", 0.5), board:increment("a", 1, { only = "less" })), "5.5 nil")
  equal(text(board:pop_min(), board:delete_range { score = { 4, 4 } }, board:pop_max()), "{b} 1 {a} {5.5}")
  equal(text(board:intersection(set, { weights = { 2, 7 }, aggregate = "max" })), "{c} {7}")
  raises("NOT_A_NUMBER", board.set, board, "a", 0 / 0)
  raises(nil, board.union, board, set, { weights = { 1 } })
  raises(nil, board.take, board, { rank = {}, score = {} })
  raises(nil, board.take, board, { score = { "1" } })
end)

on_memory("indexes_are_those_of_strings", function(db)
  local list = select(4, fill(db))
  local function sub(first, last) return (("abcd"):sub(first, last)) end
  jit.off(sub) -- compiled by LuaJIT 2.1.0-beta3, it can give "cd" for 3 and -2
  for first = -6, 6 do
    equal(list:get(first) or "", sub(first, first))
    for last = -6, 6 do equal(table.concat(list:range { rank = { first, last } }), sub(first, last)) end
  end
end)

on_memory("a_queue", function(db)
  local done, jobs = db:as_list "done", select(4, fill(db))
  equal(text(done:pop(), done:move(jobs), done:push("a", nil, { only = "existing" })), "nil nil 0")
  equal(text(jobs:push_many(LETTERS), jobs:move(done), jobs:move("done", "tail", "head"), done:pop()), "8 a d a")
  equal(text(jobs:pop_many(0), jobs:pop_many(2, "head"), jobs:remove "b"), "{} {b c} 1")
  equal(text(jobs:insert_beside("b", "b"), jobs:insert_beside("a", "b", "tail")), "false true")
  jobs:trim(2, -2)
  jobs:insert(2, "y")
  equal(text(jobs:set(0, "x"), jobs:set(3, "x"), jobs:push("z", "head"), jobs:range()), "false true 4 {z a y x}")
  raises(nil, jobs.pop_many, jobs)
end)

on_memory("changed_while_iterated", function(db)
  for _, collection in ipairs { fill(db, MANY) } do
    for first, second in collection:pairs() do
      if collection.delete then assert(collection:delete(first)) else equal(collection:pop "head", second) end
      collectgarbage("step")
    end
    equal(collection:count(), 0)
  end
end)

on_memory("calls_on_keys_of_collections", function(db)
  fill(db)
  db:set("s", "")
  local types, strings = {}, {}
  for key in db:scan(nil, { keys_only = true }) do types[#types + 1] = key .. ":" .. db:type_of(key) end
  for key in db:scan() do strings[#strings + 1] = key end
  equal(text(sorted(types), strings, db:type_of "x", db:mget { "a" }), "{a:hash b:set c:zset d:list s:string} {s} nil {}")
  raises("WRONG_TYPE", db.get, db, "a")
  raises("WRONG_TYPE", function() db:as_hash("s"):get "" end)
  raises("WRONG_TYPE", function() db:as_list("a"):clear() end)
  equal(text(db:copy("d", "a"), db:copy("x", "y"), db:copy("d", "a", { replace = true })), "false false true")
  equal(text(db:rename("a", "b", { keyspace = 0 }), db:count(), db:keyspace(0):type_of "b"), "true 4 list")
end)

on_memory("all_collections_or_none", function(db)
  local function spoil(holder) return fill(holder), holder:as_list("a"):push "" end
  equal(raises("WRONG_TYPE", db.batch, db, spoil).failed_index, 5)
  raises("WRONG_TYPE", db.transaction, db, LETTERS, spoil)
  raises("INVALID", db.transaction, db, { "a" }, fill)
  raises("INVALID", db.transaction, db, LETTERS, function() fill(db) end)
  raises("INVALID", db.batch, db, function(batch) select(4, fill(batch)):pop() end)
  equal(db:count(), 0)
  equal(db:transaction(LETTERS, function(step) return fill(step):get "b" end), "b")
end)

on_memory("collections_that_have_ended", function(db)
  local hash, set
  local function run(holder)
    hash, set = fill(holder, MANY)
    set:clear()
  end
  for what, arguments in pairs { batch = { run }, transaction = { LETTERS, run }, section = { LETTERS, run } } do
    db:clear()
    db[what](db, unpack(arguments))
    equal(text(db:count(), db:as_list("d"):count()), "3 700")
    equal(raises("INVALID", hash.get, hash, "a").text, "the " .. what .. " is closed")
    raises("INVALID", set.add, set, "a")
  end
  equal(raises("INVALID", function()
    for _ in db:as_hash("a"):pairs() do db:close() end
  end).text, "the database is closed")
end)

function tests.durable_collections()
  local db = blitzdb.open(folder .. "/collections", { durability = "none" })
  db:with_durability("always"):batch(fill)
  db:with_durability("always"):as_list("d"):pop()
  equal(db:stats().durable_position, db:stats().log_position)
  db:close()
  db = blitzdb.open(folder .. "/collections")
  equal(text(db:count(), db:as_list("d"):range()), "4 {a b c}")
  db:close()
end

on_memory("streams", function(db)
  local stream, last = db:as_stream "x", "18446744073709551615-0"
  local ids = { stream:append({ a = "", b = "c" }, { id = "1-2" }), stream:append { c = "d" }, stream:append({ d = "a" }, { id = last }) }
  local all = stream:range()
  equal(text(all[1].id, all[1].fields.b, all[3].id, stream:count(), stream:range { limit = 0 }), text("1-2 c", last, 3, {}))
  equal(stream:range({ max = ids[2], reverse = true })[1].fields.c, "d")
  raises("CONDITION_FAILED", stream.append, stream, { a = "b" }, { id = last })
  raises("NOT_FOUND", stream.read_group, stream, "g", "c")
  equal(pcall(stream.range, stream, { min = "18446744073709551616-0" }), false)
  equal(text(stream:create_group "g", stream:create_group "g", stream:create_group("h", { at_end = true })), "true false true")
  equal(text(#stream:read_group("g", "c", { limit = 2 }), #stream:read_group("h", "c")), "2 0")
  equal(text(stream:acknowledge("g", { ids[2], last }), stream:trim { min_id = last }), "1 2")
  equal(text(stream:read_group("g", "c", { again = true })[1].id, stream:trim { max_length = 0 }), "1-2 1")
end)

on_memory("keys in order", function(db)
  local function walk(range)
    local found = {}
    for key, value in db:ordered(range) do found[#found + 1] = key .. value end
    return found
  end
  for _, key in ipairs(MANY) do db:set(key, "v") end
  raises("UNSUPPORTED", walk)
  db:keep_order()
  equal(text(walk { keys_only = true }), text(sorted { unpack(MANY) }))
  equal(text(walk { limit = 0 }, walk { high = "" }, walk { prefix = "69", after = "698" }, #walk { limit = 300 }), "{} {} {699v} 300")
  equal(text(walk { low = "96", high = "99", without_low = true, without_high = true, reverse = true }), "{98v 97v}")
  for key in db:ordered() do db:delete(key) end
  equal(db:count(), 0)
  db:keep_order(false)
  raises("UNSUPPORTED", walk)
end)

on_memory("indexes of hashes", function(db)
  local fields = { age = "number", mail = { kind = "word", unique = true }, tag = { kind = "word", separator = ",", source = "tags" } }
  local users = { ua = { age = "30", mail = "ann", tags = "red,blue" }, ub = { age = "40.5", mail = "bob" }, uc = { age = "30" }, x = { age = "1" } }
  for key, user in pairs(users) do db:as_hash(key):mset(user) end
  equal(text(db:create_index("users", fields, { prefixes = { "u" } }), db:create_index("users", fields)), "true false")
  local info = db:indexes().users
  equal(text(info.fields.age, info.keys, info.percent), "number 3 100")
  raises("DUPLICATE", function() db:as_hash("ud"):set("mail", "ann") end)
  db:as_hash("ue"):set("age", "old")
  equal(text(db:indexes().users.failures.age, db:indexes().users.failures.mail), "1 0")
  db:as_hash("ue"):clear()

  local function keys(where)
    local rows = db:query("users", { where = where })
    for i, row in ipairs(rows) do rows[i] = row.key end
    return sorted(rows)
  end
  equal(text(keys { field = "age", above = 30 }, keys { field = "age", min = 30, below = 40.5 }), "{ub} {ua uc}")
  local parts = { { field = "tag", equal = "blue" }, { field = "mail", prefix = "b" } }
  equal(text(keys { any = parts }, keys { all = parts }, keys { none = { { field = "mail", present = true } } }), "{ua ub} {} {uc}")
  equal(text(db:query("users", { columns = { { field = "mail", order = 1 }, "age" }, offset = 1, total = true })), "{{bob 40.5} {nil 30}} 3")
  equal(text((db:ask("users", { columns = { { kind = "least", field = "age" } } }))), "{{30}}") -- the names in 0.1.1
  local groups = db:query("users", { columns = { { kind = "group", field = "age" }, { kind = "count", order = -1 } }, limit = 1 })
  equal(text(groups, groups[1].key, db:query("users", { limit = 0, total = true })), "{{30 2}} nil {} 3")

  assert(raises("INVALID", keys, { field = "agee", equal = 1 }).detail:find "agee")
  for _, wrong in ipairs { { field = "age" }, { field = "age", equals = 1 }, { field = "age", min = 1, above = 1 }, { none = parts[1] } } do
    raises(nil, keys, wrong)
  end
  raises(nil, db.drop_index, db, "users\0")
  equal(text(db:drop_index "users", db:drop_index "users", next(db:indexes())), "true false nil")
  raises("NOT_FOUND", keys)
  db:close()
  raises("INVALID", keys)
end)

on_memory("indexes of structs", function(db)
  local ffi = require "ffi"
  local function packed(name, ...) return ffi.string(ffi.new(name, ...), ffi.sizeof(name)) end
  local function at(offset, format, kind) return { kind = kind or "number", offset = offset, format = format, size = 8 } end
  local low, high, near = -9007199254740993LL, -1ULL, packed("float[2]", 5, 3)
  db:set("a", packed("int64_t[2]", low, high) .. packed("float[2]", 1, 2))
  db:set("b", packed("int64_t[2]", low + 1, high - 1) .. packed("float[2]", 5, 5))
  db:create_index("s", { i = at(0, "signed"), u = at(8, "unsigned"), v = at(16, "l2", "vector") })
  local where = { any = { { field = "i", equal = low }, { field = "u", min = high } } }
  for _ = 1, 500 do -- until it is compiled, and the collector has run in between
    equal(text((db:query("s", { where = where, columns = { "i", "u" } }))), text { { low, high } })
  end
  equal(db:query("s", { near = near, near_field = "v", nearest = 1, columns = { { kind = "distance", field = "v" } } })[1][1], 4)
  equal(db:query("s", { where = { field = "v", near = near, within = 5 } })[1].key, "b")
end)
