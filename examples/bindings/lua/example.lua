-- A first program with the Lua binding; docs/bindings.md quotes it, and a test runs it.
local blitzdb = require "blitzdb"

local db = blitzdb.open("data", { background = true })
db:set("greeting", "hello")
print(db:get("greeting"), db:exists("nobody"), db:count())

db:set("session:17", "alice", { ttl_ms = 60000 })
if not db:set("lock", "me", { condition = "absent" }) then print("somebody else has it") end
print(db:increment("visits"), db:get("missing"))

-- Many keys, all of one moment.
db:mset { ["user:1"] = "ann", ["user:2"] = "bob" }
local users = db:mget { "user:1", "user:2", "user:3" }
print(users[1], users[2], users[3])
for key, value, expire_at_ms in db:scan("session:*") do
  print(key, value, expire_at_ms > 0)
end

-- All of a batch, or nothing.
local is_done, problem = pcall(db.batch, db, function(batch)
  batch:set("user:1", "changed")
  batch:check_present("user:9")
end)
print(is_done, problem.name, problem.failed_index, db:get("user:1"))

-- Others see both balances change, or none.
db:mset { from = "100", to = "0" }
db:transaction({ "from", "to" }, function(step)
  local amount = 30
  step:set("from", tostring(tonumber(step:get("from")) - amount))
  step:set("to", tostring(tonumber(step:get("to")) + amount))
end)
print(db:get("from"), db:get("to"))

-- Use a key as a collection.
local user, jobs, board = db:as_hash("user:3"), db:as_list("jobs"), db:as_sorted_set("board")
user:set("name", "eve")
jobs:push_many { "shuffle", "deal" }
board:mset { ann = 10, bob = 30, eve = 20 }
print(user:get("name"), jobs:pop("head"))
for name, score in board:pairs { score = { 15, math.huge }, reverse = true } do print(name, score) end

-- Find keys by their contents.
db:create_index("users", { name = "word", age = "number" }, { prefixes = { "user:" } })
user:set("age", "31")
local adults = db:query("users", { where = { field = "age", min = 18 }, columns = { "name" } })
print(adults[1].key, adults[1][1])
print(db:query("users", { where = "@age:[$least +inf]", parameters = { least = 18 } })[1].key)

-- Bitmaps, HyperLogLogs and positions.
local active, visitors, towns = db:as_bitmap("active"), db:as_hyperloglog("visitors"), db:as_geo("towns")
active:set(17)
visitors:add_many { "ann", "bob", "ann" }
towns:mset { Bern = { 7.45, 46.95 }, Basel = { 7.59, 47.56 } }
print(active:count(), visitors:count(), towns:search({ 7.4, 47 }, { radius = 20, unit = "km" })[1].name)

-- Waits for a job.
local queue, taken = db:wait_pop({ "urgent", "jobs" }, { timeout_ms = 5000 })
print(queue, taken[1])
db:close()
