-- The Lua binding, call by call: luajit test_blitzdb.lua EMPTY_FOLDER, with BLITZDB_LIBRARY naming the library.
local here = arg[0]:match("^(.*)/") or "."
package.path = here .. "/?.lua;" .. package.path
local ffi = require "ffi"
local blitzdb = require "blitzdb"
local folder = assert(arg[1], "usage: luajit test_blitzdb.lua EMPTY_FOLDER")

local tests, order = {}, {}
setmetatable(tests, { __newindex = function(_, name, test) order[#order + 1] = { name, test } end })

local function equal(found, wanted)
  if found ~= wanted then error(("found %s, wanted %s"):format(tostring(found), tostring(wanted)), 2) end
end

-- Runs what must raise; gives the error object, whose name must be this.
local function raises(name, call, ...)
  local is_fine, problem = pcall(call, ...)
  if is_fine then error("raised nothing", 2) end
  if name then equal(type(problem) == "table" and problem.name or problem, name) end
  return problem
end

-- Formats the arguments as one text, with lists in braces.
local function text(...)
  local words = {}
  for i = 1, select("#", ...) do
    local one = select(i, ...)
    words[i] = type(one) == "table" and "{" .. text(unpack(one, 1, table.maxn(one))) .. "}" or tostring(one)
  end
  return table.concat(words, " ")
end

local function with(options, run)
  local db = blitzdb.open(nil, options)
  run(db)
  db:close()
end

local function sorted(db, pattern)
  local keys = {}
  for key in db:scan(pattern) do keys[#keys + 1] = key end
  table.sort(keys)
  return table.concat(keys, ",")
end

function tests.any_bytes()
  with(nil, function(db)
    local all = {}
    for i = 0, 255 do all[#all + 1] = string.char(i) end
    local pairs_of = { [""] = "", ["\0"] = "\0\0x", ["a\0b"] = table.concat(all), k = ("x"):rep(1048576) }
    for key, value in pairs(pairs_of) do
      db:set(key, value)
      equal(db:get(key), value)
      equal(db:exists(key), true)
    end
    equal(db:count(), 4)
    for _, size in ipairs { 4095, 4096, 4097, 9000, 3 } do
      db:set("k", ("y"):rep(size))
      equal(db:get("k"), ("y"):rep(size))
    end
  end)
end

function tests.path_with_a_zero_byte()
  assert(tostring(raises(nil, blitzdb.open, "/absent/a\0b")):find "zero byte")
end

function tests.missing()
  with(nil, function(db)
    equal(db:get("none"), nil)
    equal(db:exists("none"), false)
    equal(db:delete("none"), false)
    equal(db:ttl("none"), nil)
    equal(db:inspect("none"), nil)
    equal(db:random_key(), nil)
    equal(db:persist("none"), false)
    equal(db:expire("none", 1), false)
  end)
end

function tests.wrong_types()
  with(nil, function(db)
    for _, wrong in ipairs { 5, true, {}, print } do
      for _, call in ipairs {
        function() db:get(wrong) end,
        function() db:set(wrong, "v") end,
        function() db:set("k", wrong) end,
        function() db:mget { "a", wrong } end,
        function() db:mset { a = wrong } end,
        function() db:delete_many { wrong } end,
        function() db:scan(wrong) end,
        function() db:transaction({ wrong }, print) end,
      } do
        local problem = raises(nil, call)
        assert(problem:find("keys and values are strings, not " .. type(wrong), 1, true), problem)
      end
    end
    assert(raises(nil, db.get, db):find("not nil", 1, true))
    raises(nil, db.set, db, "k", "v", { condition = "sometimes" })
    raises(nil, blitzdb.open, nil, { durability = "perhaps" })
    equal(db:count(), 0)
  end)
end

local function says(sentence, name, call, ...)
  local problem = tostring(raises(name, call, ...))
  assert(problem:find(sentence, 1, true), problem)
end

function tests.options_that_are_not_there()
  with(nil, function(db)
    for _, wrong in ipairs { { ttl = 5 }, { ttlMs = 5 }, { TTL = 5 } } do
      for _, call in ipairs {
        function() db:set("k", "v", wrong) end,
        function() db:swap("k", "v", wrong) end,
        function() db:mset({ k = "v" }, wrong) end,
        function() db:batch(function(batch) batch:set("k", "v", wrong) end) end,
      } do
        says("did you mean ttl_ms? (the options are ttl_ms, ", nil, call)
      end
    end
    says("no option zzz (the options are ttl_ms", nil, db.set, db, "k", "v", { zzz = 1 })
    says("no option 1 (the options are ttl_ms", nil, db.set, db, "k", "v", { "ttl_ms" })
    says("options are a table, not number", nil, db.set, db, "k", "v", 5)
    says("did you mean durability?", nil, db.section, db, { "k" }, print, { durable = true })
    says("did you mean keys_only?", nil, db.scan, db, "*", { keys = true })
    says("did you mean background? (the options are library", nil, blitzdb.open, nil, { backgrond = true })
    says("no option log_user", nil, blitzdb.open, nil, { log_user = 1 })
    equal(db:count(), 0)
  end)
end

function tests.a_large_value_leaves_nothing_behind()
  with(nil, function(db)
    db:set("k", ("x"):rep(50000000))
    collectgarbage()
    local before = collectgarbage("count")
    equal(#db:get("k"), 50000000)
    collectgarbage()
    assert(collectgarbage("count") - before < 25000, "its buffer was kept")
  end)
end

function tests.what_is_out_of_range_is_said_without_words_of_c()
  with(nil, function(db)
    says("ttl_ms is -1: it is 1 at least", "INVALID", db.set, db, "k", "v", { ttl_ms = -1 })
    says("ttl_ms is 0: it is 1 at least", "INVALID", db.set, db, "k", "v", { ttl_ms = 0 })
    says("there is no keyspace 99: they are 0 to 15", "INVALID", db.keyspace, db, 99)
    says("an argument is out of range", "INVALID", db.swap_keyspaces, db, 0, 99)
  end)
end

-- What the Lua of lua.org, which has no FFI, is told.
function tests.not_luajit()
  local real = package.loaded.ffi
  package.loaded.ffi, package.preload.ffi = nil, function() error("no such module") end
  local is_fine, problem = pcall(dofile, here .. "/blitzdb.lua")
  package.loaded.ffi, package.preload.ffi = real, nil
  equal(is_fine, false)
  equal(problem, "blitzdb.lua needs LuaJIT: run the program with luajit")
end

function tests.conditions_and_numbers()
  with(nil, function(db)
    equal(db:set("k", "1", { condition = "present" }), false)
    equal(db:set("k", "1", { condition = "absent" }), true)
    equal(db:set("k", "2", { expected = "other" }), false)
    equal(db:set("k", "2", { expected = "1" }), true)
    equal(db:swap("k", "3"), "2")
    equal(db:swap("k", "4", { expected = "x" }), "3")
    equal(db:swap("new", ""), nil)
    equal(db:swap("new", "n"), "")
    equal(db:increment("n"), 1)
    equal(db:increment("n", -11), -10)
    equal(db:increment_double("n", 0.5), -9.5)
    equal(db:append("n", "x"), 5)
    equal(db:set_range("part", 2, "ab"), 4)
    db:batch(function(batch) batch:set_range("part", 0, "x") end)
    db:transaction({ "part" }, function(step) step:set_range("part", 4, "c") end)
    equal(db:get_range("part", 0, 9), "x\0abc")
    equal(select(2, db:transaction({ "part" }, function() return nil, "reason" end)), "reason")
    equal(select(2, db:section({ "part" }, function() return nil, "reason" end)), "reason")
    raises(nil, db.delete_many, db, { part = true })
    raises(nil, db.set, db, "part", "v", { condition = "absent", expected = "old" })
    db:delete("part")
    equal(db:get_range("part", 0, 1), nil)
    raises("NOT_A_NUMBER", db.increment, db, "n")
    db:set("n", "9223372036854775806")
    equal(db:increment("n"), 9223372036854775807LL)
    raises("OUT_OF_RANGE", db.increment, db, "n")
  end)
end

function tests.numbers_that_do_not_fit()
  with(nil, function(db)
    local function refused(call, ...)
      local problem = raises(nil, call, ...)
      assert(tostring(problem):find("is no integer, or out of range", 1, true), problem)
    end
    for _, wrong in ipairs { 0.5, 0 / 0, 1 / 0, 2 ^ 63, -2 ^ 64, 9223372036854775808ULL, "1", {}, true } do
      for _, call in ipairs {
        function() db:increment("n", wrong) end,
        function() db:set("n", "1", { ttl_ms = wrong }) end,
        function() db:set("n", "1", { expire_at_ms = wrong }) end,
        function() db:expire("n", wrong) end,
        function() db:expire_at("n", wrong) end,
        function() db:batch(function(batch) batch:increment("n", wrong) end) end,
        function() db:batch(function(batch) batch:expire_at("n", wrong) end) end,
        function() db:transaction({ "n" }, function(step) step:set("n", "1", type(wrong) == "table" and { expire_at_ms = wrong } or wrong) end) end,
      } do
        refused(call)
      end
    end
    for _, wrong in ipairs { 2 ^ 32, 0.5, 2 ^ 32 + 0LL, -1LL, 2 ^ 32 + 0ULL } do
      refused(db.keyspace, db, wrong)
      refused(db.swap_keyspaces, db, 0, wrong)
      refused(db.swap_keyspaces, db, wrong, 0)
      refused(blitzdb.open, nil, { shard_count = wrong })
    end
    refused(db.set_memory_limit, db, -1)
    refused(db.set_memory_limit, db, 2 ^ 64)
    refused(blitzdb.open, nil, { memory_limit_bytes = -1LL })
    equal(db:count(), 0)
    equal(db:increment("n", -9223372036854775807LL - 1), -9223372036854775807LL - 1)
    equal(db:increment("n", 9223372036854775807ULL), -1)
    db:set_memory_limit(18446744073709551615ULL)
  end)
end

-- What is misspelt is said before anything is locked, or taken.
function tests.a_durability_that_is_not_there()
  with(nil, function(db)
    local function run() error("was run") end
    for _, call in ipairs {
      function() db:batch(run, "alwayss") end,
      function() db:transaction({ "a" }, run, "alwayss") end,
      function() db:section({ "a" }, run, { durability = "alwayss" }) end,
    } do
      assert(raises(nil, call):find("no such durability: alwayss", 1, true))
    end
    db:set("a", "1")
  end)
end

function tests.expiry()
  with(nil, function(db)
    db:set("k", "v", { ttl_ms = 100000 })
    assert(db:ttl("k") > 90000)
    db:set("k", "w", { keep_ttl = true })
    equal(db:persist("k"), true)
    equal(db:ttl("k"), -1)
    equal(db:expire("k", 5000), true)
    equal(db:expire_at("k", 4398046511104), true)
    equal(db:inspect("k").expire_at_ms, 4398046511104)
    equal(db:expire("k", 0), true)
    equal(db:get("k"), nil)
  end)
end

function tests.many_keys()
  with(nil, function(db)
    equal(next(db:mget {}), nil)
    local items, keys = { [""] = "empty", ["z\0"] = "\0", e = "" }, { "", "z\0", "none", "e" }
    for i = 1, 2000 do
      keys[#keys + 1] = "k" .. i
      items["k" .. i] = ("v"):rep(i)
    end
    db:mset(items)
    local values = db:mget(keys)
    for i, key in ipairs(keys) do equal(values[i], items[key]) end
    equal(values[3], nil)
    db:delete_many(keys)
    equal(db:count(), 0)
    db:mset({ a = "1" }, { ttl_ms = 5000 })
    assert(db:ttl("a") <= 5000)
  end)
end

function tests.batch_is_all_or_nothing()
  with(nil, function(db)
    db:batch(function(batch)
      batch:set("a", "1")
      batch:set("b", "2", { ttl_ms = 50000 })
      batch:increment("a", 4)
      batch:append("b", "\0")
      batch:expire_at("a", 4398046511104)
      batch:check_present("a")
      batch:check_absent("none")
      batch:delete("c")
      equal(db:count(), 0)
    end)
    equal(db:get("a") .. db:get("b"), "52\0")
    db:clear()
    local problem = raises("CONDITION_FAILED", db.batch, db, function(batch)
      batch:set("a", "1")
      batch:check_present("none")
    end)
    equal(problem.failed_index, 2)
    local kept
    equal(raises(nil, db.batch, db, function(batch)
      batch:set("a", "1")
      kept = batch
      error("mine", 0)
    end), "mine")
    raises("INVALID", kept.set, kept, "a", "1")
    assert(tostring(raises("INVALID", db.batch, db, function() db:close() end)):find("end it first", 1, true))
    raises("CONDITION_FAILED", db.mset, db, { x = "1", y = "2" }, { condition = "present" })
    equal(db:count(), 0)
  end)
end

function tests.transaction()
  with(nil, function(db)
    db:mset { a = "10", b = "0" }
    local kept
    equal(db:transaction({ "a", "b", "c" }, function(step)
      local a, b = step:get("a"), step:get("b")
      step:set("a", b)
      step:set("b", a)
      equal(step:get("c"), nil)
      step:set("c", "", 4398046511104)
      equal(step:get("c"), "")
      equal(step:delete("c"), true)
      raises("INVALID", step.get, step, "d")
      assert(tostring(raises("INVALID", db.get, db, "a")):find("call the transaction instead", 1, true))
      assert(tostring(raises("INVALID", db.close, db)):find("end it first", 1, true))
      kept = step
      return "result"
    end), "result")
    equal(db:get("a") .. db:get("b"), "010")
    equal(raises(nil, db.transaction, db, { "a" }, function(step)
      step:set("a", "lost")
      error("mine", 0)
    end), "mine")
    equal(db:get("a"), "0")
    raises("INVALID", kept.get, kept, "a")
  end)
end

function tests.section()
  with(nil, function(db)
    local kept
    db:section({ "a", "b" }, function(inside)
      inside:set("a", "1")
      inside:mset { b = inside:get("a") }
      inside:transaction({ "a" }, function(step) step:set("a", "2") end)
      equal(inside:get("a") .. inside:get("b"), "21")
      local others = {} -- of a single one the lock may be held, too
      for i = 1, 100 do
        others[i] = tostring(i)
      end
      raises("INVALID", inside.mget, inside, others)
      raises("INVALID", db.get, db, "a")
      kept = inside
    end)
    assert(tostring(raises("INVALID", kept.get, kept, "a")):find("section is closed", 1, true))
    db:section(nil, function(inside)
      equal(sorted(inside), "a,b")
      inside:clear()
    end)
    equal(raises(nil, db.section, db, nil, function() error("mine", 0) end), "mine")
    equal(db:section(nil, function(inside) return inside:count() end, { reads = true }), 0)
  end)
end

function tests.keyspaces()
  with(nil, function(db)
    local other = db:keyspace(1)
    other:set("k", "other")
    equal(db:get("k"), nil)
    other:transaction({ "k" }, function(step) step:set("k", step:get("k") .. "!") end)
    other:section({ "k" }, function(inside) equal(inside:get("k"), "other!") end)
    db:swap_keyspaces(0, 1)
    equal(db:with_durability("always"):get("k"), "other!")
    raises("INVALID", db.keyspace, db, 16)
    db:clear_all()
    equal(db:stats().keys, 0)
  end)
end

function tests.scan()
  with(nil, function(db)
    local expected, count = { [""] = "" }, 1
    for i = 1, 20 do expected["large:" .. i] = string.char(i):rep(200000) end
    for i = 1, 3000 do expected["small:" .. i] = tostring(i) end
    db:mset(expected)
    db:expire_at("small:1", 4398046511104)
    for key, value, expire_at_ms in db:scan() do
      equal(value, expected[key])
      equal(expire_at_ms, key == "small:1" and 4398046511104 or 0)
      expected[key] = nil
      -- Writing while walking: what is there throughout is seen all the same.
      db:set("new:" .. key, "x")
      expected["new:" .. key] = "x"
      db:delete("new:" .. key)
      expected["new:" .. key] = nil
      count = count + 1
    end
    equal(next(expected), nil)
    equal(sorted(db, "large:?"), "large:1,large:2,large:3,large:4,large:5,large:6,large:7,large:8,large:9")
    equal(sorted(db, ""), "")
    for _, value in db:scan("small:2", { keys_only = true }) do equal(value, "") end
  end)
end

function tests.closed()
  local db = blitzdb.open()
  db:set("k", "v")
  local other, walk = db:keyspace(2), db:scan()
  db:close()
  db:close()
  equal(other:closed(), true)
  for _, call in ipairs {
    function() db:get("k") end,
    function() other:set("k", "v") end,
    function() db:count() end,
    function() db:mget { "k" } end,
    function() db:batch(print) end,
    function() db:transaction({ "k" }, print) end,
    function() db:section(nil, print) end,
    walk,
  } do
    assert(tostring(raises("INVALID", call)):find("the database is closed", 1, true))
  end
end

function tests.directory()
  local path = folder .. "/db"
  raises("NOT_FOUND", blitzdb.open, path, { must_exist = true })
  local db = blitzdb.open(path, { background = true, durability = "none", must_create = true })
  db:set("k\0", "v\0")
  raises("LOCKED", blitzdb.open, path)
  db:sync()
  db:write_out()
  db:snapshot()
  db:set("l", "later")
  db:snapshot_to(folder .. "/copy")
  equal(db:stats().snapshots, 1)
  db:close()
  for _, name in ipairs { "db", "copy" } do
    local again = blitzdb.open(folder .. "/" .. name)
    equal(again:get("k\0") .. again:get("l"), "v\0later")
    assert(again:pump() > 0)
    again:close()
  end
end

-- What nobody closed is closed when it is collected.
function tests.collected()
  local path = folder .. "/collected"
  local db = blitzdb.open(path)
  db:set("k", "v")
  db = nil
  collectgarbage()
  collectgarbage()
  db = blitzdb.open(path)
  equal(db:get("k"), "v")
  db:close()
end

-- Runs a program on an empty directory; gives its exit status.
local function run_program(path, ends)
  local name = path .. ".lua"
  local file = assert(io.open(name, "w"))
  file:write(("package.path = %q\nlocal db = require 'blitzdb'.open(%q)\ndb:set('k', 'v')\n%s"):format(
    package.path, path, ends))
  file:close()
  return os.execute(("%s %s 2>%s.err"):format(arg[-1], name, path)) / 256
end

-- The database is closed however and wherever a program ends. After an error, LuaJIT collects everything at once.
function tests.the_end_of_the_program_closes()
  for name, program in pairs {
    left = { "", 0 },
    failed = { "error 'mine'", 1 },
    exit = { "os.exit(3)", 3 },
    step = { "db:section({ 'k' }, function(s) s:transaction({ 'k' }, function(t) t:set('k', 'w') os.exit(3) end) end)", 3 },
  } do
    local path = folder .. "/" .. name
    equal(run_program(path, program[1]), program[2])
    local db = blitzdb.open(path)
    equal(db:get("k"), "v")
    db:close()
  end
end

function tests.memory_limit()
  with({ memory_limit_bytes = 1048576 }, function(db)
    raises("MEMORY_LIMIT", function()
      for i = 1, 1000 do db:set(tostring(i), ("x"):rep(10000)) end
    end)
    db:set_memory_limit(1048576, "allkeys-lru")
    db:set("more", ("x"):rep(10000))
  end)
end

function tests.compression()
  with({ memory_limit_bytes = 1048576, compression = "lz4" }, function(db)
    for i = 1, 1000 do db:set(tostring(i), ("x"):rep(10000)) end
    equal(db:get("7"), ("x"):rep(10000))
  end)
  raises("INVALID", blitzdb.open, nil, { compression = "gzip" })
end

function tests.error_text()
  local problem = raises("IO", blitzdb.open, "/dev/null/db")
  equal(problem.status, -10)
  equal(problem.errno, 20)
  assert(tostring(problem):find("input/output error: ", 1, true))
  assert(problem.detail:find("/dev/null/db", 1, true))
end

function tests.library()
  assert(tostring(raises("INVALID", blitzdb.open, nil, { library = "/no/such.so" })):find("BLITZDB_LIBRARY", 1, true))
  assert(tostring(raises("INVALID", blitzdb.open, nil, { library = "libc.so.6" })):find("not the BlitzDB library"))
  local version = blitzdb.VERSION
  blitzdb.VERSION = "9.8"
  local problem = raises("INVALID", blitzdb.open)
  blitzdb.VERSION = "0.0"
  blitzdb.open():close()
  blitzdb.VERSION = version
  assert(tostring(problem):find("is made for 9.8", 1, true))
end

ffi.cdef [[
struct heap_state { size_t arena, ordblks, smblks, hblks, hblkhd, usmblks, fsmblks, uordblks, fordblks, keepcost; };
struct heap_state mallinfo2(void);
]]

-- Ten times as many calls leave neither objects of Lua nor bytes of the C library behind.
function tests.leaks()
  local function used()
    collectgarbage()
    collectgarbage()
    local heap = ffi.C.mallinfo2()
    return collectgarbage("count") * 1024, tonumber(heap.uordblks + heap.hblkhd)
  end
  with(nil, function(db)
    local function work(rounds)
      for i = 1, rounds do
        local key = tostring(i % 100)
        db:set(key, ("x"):rep(5000))
        db:get(key)
        db:swap(key, "y")
        db:mget { key, "none" }
        if i % 10 == 0 then
          db:scan()()
          db:as_list("list"):push(("x"):rep(500))
          db:as_list("list"):pop()
          pcall(db.increment, db, key)
          db:batch(function(batch) batch:set(key, "1") end)
          db:transaction({ key }, function(step) step:set(key, step:get(key)) end)
          db:section({ key }, function(inside) inside:delete(key) end)
        end
      end
    end
    work(2000)
    local lua_before, heap_before = used()
    work(20000)
    local lua_after, heap_after = used()
    assert(lua_after - lua_before < 200000, lua_after - lua_before)
    assert(heap_after - heap_before < 100000, heap_after - heap_before)
  end)
end

assert(loadfile(here .. "/test_collections.lua"))(tests, equal, raises, text, folder)
assert(loadfile(here .. "/test_operations.lua"))(tests, equal, raises, text)
assert(loadfile(here .. "/test_documents.lua"))(tests, equal, raises, text)
assert(loadfile(here .. "/test_read_view.lua"))(tests, equal, raises, text)
assert(loadfile(here .. "/test_lifetimes.lua"))(tests, equal, folder)
assert(loadfile(here .. "/test_arguments.lua"))(tests, equal, raises, text)

local failures = 0
for _, test in ipairs(order) do
  local is_fine, problem = xpcall(test[2], function(problem)
    return debug.traceback(tostring(problem), 2)
  end)
  if not is_fine then
    failures = failures + 1
    print("FAILED " .. test[1] .. ": " .. problem)
  end
end
print(("%d tests, %d failed"):format(#order, failures))
os.exit(failures == 0 and 0 or 1, true)
