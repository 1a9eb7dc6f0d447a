-- Read views: tests that test_blitzdb.lua loads and runs with its own.
local tests, equal, raises, text = ...
local blitzdb = require "blitzdb"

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

on_memory("a read view shows the moment of its opening", function(db)
  db:set("text", "old", { ttl_ms = 3600000 })
  db:as_hash("hash"):set("field", "old")
  db:keyspace(0):set("other", "keyspace")
  local payload, view = db:dump "hash", db:read_view()
  db:mset { text = "new", later = "key" }
  db:as_hash("hash"):set("field", "new")
  for _ = 1, 2 do
    equal(text(view:get "text", view:exists "later", view:type_of "hash", view:mget { "text" }), "old false hash {old}")
    equal(text(view:as_hash("hash"):get "field", view:keyspace(0):get "other"), "old keyspace")
    equal(view:ttl "text" > 0 and view:dump "hash", payload)
    db:clear_all()
  end
  equal(view:info().keys, 3)
  view:close()
end)

on_memory("a collection of a read view is no operand for live data", function(db)
  local live, view = db:as_set "set", db:read_view()
  says("read view", live.store, live, "union", { view:as_set "set" })
end)

on_memory("a scan of a read view returns every key once", function(db)
  local expected, found = { text(15, "", "zset", nil, 2 ^ 45) }, {}
  for i = 1, 2000 do
    db:keyspace(i % 3):set(tostring(i), ("v"):rep(i % 7))
    expected[i + 1] = text(i % 3, i, "string", ("v"):rep(i % 7), 0)
  end
  db:keyspace(15):as_sorted_set(""):set("member", 1)
  db:keyspace(15):expire_at("", 2 ^ 45)
  for keyspace, key, type, value, expire_at_ms in db:read_view():scan_all() do
    found[#found + 1] = text(keyspace, key, type, value, expire_at_ms)
    db:keyspace(#found % 3):delete(tostring(#found))
    db:set("new " .. #found, "v")
    if #found % 500 == 0 then collectgarbage() end
  end
  table.sort(expected)
  table.sort(found)
  equal(table.concat(found, ","), table.concat(expected, ","))
end)

on_memory("refusals of a read view", function(db)
  db:set("key", "value")
  local view = db:read_view()
  raises("INVALID", view.set, view, "key", "x")
  raises("INVALID", view.get_and_delete, view, "key")
  says("no keyspace 16", view.keyspace, view, 16)
  says("did you mean memory_limit_bytes", db.read_view, db, { memory_limit = 1 })
  db:section(nil, function(inside)
    raises("INVALID", inside.read_view, inside)
    says("in a section", view.get, view, "key")
    says("in a section", view.close, view)
  end)
  equal(text(db:get "key", view:get "key"), "value value")
end)

on_memory("a read view beyond its limit fails", function(db)
  db:set("key", ("x"):rep(50000))
  local view = db:read_view { memory_limit_bytes = 10000 }
  db:set("key", "new")
  raises("MEMORY_LIMIT", view.get, view, "key")
  says("read view has failed", view:scan_all())
  view:close()
end)

on_memory("a read view or its database may be closed first", function(db)
  local first, second = db:read_view(), db:read_view()
  local other = first:keyspace(1)
  first:close()
  first:close()
  says("the read view is closed", other.get, other, "key")
  db:close()
  says("the database is closed", second:scan_all())
  equal(second:closed(), true)
  second:close()
end)

on_memory("a read view or its database may be collected first", function(db)
  local kept = { blitzdb.open():read_view():keyspace(1), db:read_view() }
  db:transaction({ "key" }, function()
    kept[2] = nil
    collectgarbage()
  end)
  equal(text(kept[1]:get "key", db:count(), next(db.core.views)), "nil 0 nil")
  kept[1] = nil
  for _ = 1, 3 do collectgarbage() end
end)
