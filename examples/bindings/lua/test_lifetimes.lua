-- Objects that outlive their owners. test_blitzdb.lua loads and runs these tests.
local tests, equal, folder = ...
local blitzdb = require "blitzdb"

-- Runs a program in its own process, where `path` names a new directory. Returns all of its output. A program that
-- crashes or hangs fails the test.
local function output_of(name, program, shell_setup)
  local path = folder .. "/" .. name
  local file = assert(io.open(path .. ".lua", "w"))
  file:write(("package.path = %q\nlocal blitzdb, path = require 'blitzdb', %q\n%s"):format(package.path, path, program))
  file:close()
  local command = ("%s timeout 20 %s %s.lua >%s.out 2>&1"):format(shell_setup or "", arg[-1], path, path)
  equal(os.execute(command), 0)
  file = assert(io.open(path .. ".out"))
  local output = file:read "*a"
  file:close()
  return output
end

tests["a finalizer at the end of the program finds the database closed"] = function()
  equal(output_of("late", [[
    db, late = blitzdb.open(path), newproxy(true)
    db:get "k"
    getmetatable(late).__gc = function() print(db:closed(), select(2, pcall(db.get, db, "k"))) end
  ]]), "true\tthe database is closed\n")
end

tests["a failed automatic close is reported"] = function()
  for name, ending in pairs { ended = "", exited = "os.exit(0)", collected = "db = nil collectgarbage() collectgarbage()" } do
    local program = "db = blitzdb.open(path) db:set('k', ('x'):rep(50000)) " .. ending
    local output = output_of("full_" .. name, program, "trap '' XFSZ; ulimit -f 16;")
    assert(output:find "^blitzdb: [^\n]*writes may be lost[^\n]*\n$", output)
  end
end

tests["a section ends the transaction or batch of a suspended coroutine"] = function()
  equal(output_of("suspended", [[
    local db = blitzdb.open()
    local function step(it) it:set("k", "v") coroutine.yield() pcall(it.set, it, "k", "w") end
    for _, begin in ipairs { function(s) s:transaction({ "k" }, step) end, function(s) s:batch(step) end } do
      local resume = coroutine.wrap(begin)
      db:section(nil, resume)
      print(select(2, pcall(resume)), db:get "k")
    end
    db:close()
  ]]), "the section ended before its transaction\tnil\nthe section ended before its batch\tnil\n")
end

tests["a resumed batch does not wait for a transaction of its own thread"] = function()
  equal(output_of("resumed", [[
    local db = blitzdb.open()
    local resume = coroutine.wrap(function() db:batch(function(batch) batch:set("k", "v") coroutine.yield() end) end)
    resume()
    db:transaction({ "k" }, function() print(select(2, pcall(resume)).name) end)
    print(db:get "k")
    db:close()
  ]]), "INVALID\nnil\n")
end

tests["a database is closed although a coroutine stays in a transaction"] = function()
  for name, ending in pairs { stays = "", dropped = "db = nil collectgarbage() collectgarbage()" } do
    equal(output_of(name, [[
      db = blitzdb.open(path)
      db:set("k", "old")
      coroutine.wrap(db.transaction)(db, { "k" }, function(step) step:set("k", "new") coroutine.yield() end)
    ]] .. ending), "")
    local db = blitzdb.open(folder .. "/" .. name)
    equal(db:get "k", "old")
    db:close()
  end
end
