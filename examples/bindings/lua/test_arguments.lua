-- Arguments that are easily misread. test_blitzdb.lua loads and runs these tests.
local tests, equal, raises, text = ...
local blitzdb = require "blitzdb"

local function says(pattern, ...)
  local problem = tostring(raises(nil, ...))
  assert(problem:find(pattern), problem)
end

tests["a delete refuses a condition that is nil"] = function()
  local db = blitzdb.open()
  db:set("lock", "theirs")
  for _, options in ipairs { { expected = db:get "absent" }, { unless = false } } do
    says("expected or unless", db.delete, db, "lock", options)
  end
  db:create_index("i", { name = "word" })
  db:as_hash("user"):set("name", "ann")
  for _, where in ipairs { { all = {} }, { none = {} }, { any = { { all = {}, weight = 2 } } } } do
    says("without conditions", db.delete_where, db, "i", where)
  end
  raises("INVALID", db.delete_where, db, "i", { field = "name" })
  equal(text(db:count(), #db:query("i", { where = { all = {} } })), "2 1")
  db:close()
end

tests["named bounds do not select the whole range"] = function()
  local db = blitzdb.open()
  local scores = db:as_sorted_set "scores"
  scores:mset { a = 1, b = 2, c = 3 }
  says("{ min, max }", scores.delete_range, scores, { score = { min = 3, max = 3 } })
  equal(text(scores:count { score = {} }, scores:count { score = { nil, 2 } }), "3 2")
  db:close()
end

tests["a table of names is no empty list"] = function()
  local db = blitzdb.open()
  local set, hash, stream = db:as_set "set", db:as_hash "hash", db:as_stream "stream"
  set:add "a"
  says("list is needed", set.add_many, set, { b = true })
  says("list is needed", set.store, set, "union", { other = true })
  says("list is needed", hash.set, hash, "field", "value", { only = { existing = true } })
  says("list is needed", stream.delete, stream, { id = "1-0" })
  says("list is needed", db.mget, db, { set = true })
  equal(text(set:add_many {}, set:add_many { n = 0 }, set:count(), db:count()), "0 0 1 1")
  db:close()
end

tests["a large integer keeps its digits as text"] = function()
  local db = blitzdb.open()
  db:as_json("document"):set("$", { 2 ^ 60, 1e300 })
  local read = db:as_json("document"):get()
  equal(text(type(read[1]), read[1] == 2 ^ 60, read[2] == 1e300), text("number", true, true))
  equal(db:increment_decimal("sum", -2 ^ 60), "-1152921504606846976")
  db:close()
end

tests["exists() does not copy the value of a field"] = function()
  local db = blitzdb.open()
  local hash = db:as_hash "hash"
  hash:mset { large = ("x"):rep(2 ^ 22), empty = "" }
  collectgarbage()
  collectgarbage "stop"
  local before, found = collectgarbage "count", text(hash:exists "large", hash:exists "empty", hash:exists "absent")
  local used_kb = collectgarbage "count" - before
  collectgarbage "restart"
  equal(text(found, used_kb < 1000), "true true false true")
  db:close()
end
