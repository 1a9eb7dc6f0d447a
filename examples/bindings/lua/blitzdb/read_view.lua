--[[ A read view: the whole database as of one moment, while writers go on.

It has the methods of a database that read named keys, and returns collections as a database does. Once it has exceeded
its memory limit, every read raises MEMORY_LIMIT.
]]
local ffi = require "ffi"
local Holder = require "blitzdb.collections"
local Keys = require("blitzdb.keys").Keys
local Values = require "blitzdb.values"
local terms = require "blitzdb.terms"
local check, refuse, in_range = terms.check, terms.refuse, terms.in_range

local MEMORY_LIMIT, STRING = -9, 1
local SCAN_STEP = 256 -- keys for each step of an iteration
local OPTIONS = terms.option_names "memory_limit_bytes"
local EXCEEDED = "the read view has failed; open another one with a larger memory_limit_bytes, or close views sooner"

local View = setmetatable({ what = "read view" }, { __index = Holder })
View.__index = View
for _, part in ipairs { Keys, Values } do
  for name, method in pairs(part) do View[name] = method end
end

-- Frees the open views of a database: all of them, or those that were collected. `views` maps the table that the objects
-- of a view share to true, or to "collected".
local function release(lib, views, which)
  for shared, state in pairs(views) do
    if which == nil or which == state then
      local pointer = shared.pointer
      views[shared], shared.pointer = nil, nil
      lib.blitzdb_read_view_close(pointer)
    end
  end
end
-- If LuaJIT 2.1.0-beta3 has compiled this loop, it can spin forever when a finalizer runs it.
jit.off(release)

local function check_usable(self)
  local core = self.core
  if core.pointer == nil then refuse("the database is closed") end
  if self.shared.pointer == nil then refuse("the read view is closed") end
  if core.held then refuse(("the database is in a %s, whose end a read view would wait for"):format(core.held.what)) end
end

function View:enter()
  check_usable(self)
  local lib, shared = self.core.lib, self.shared
  if lib.blitzdb_read_view_describe(shared.pointer, shared.info) == MEMORY_LIMIT then
    terms.fail(lib, MEMORY_LIMIT, { text = EXCEEDED, system_errno = 0 })
  end
  return lib, lib.blitzdb_read_view_handle(shared.pointer, self.number), self.core
end

-- Returns another keyspace of the same view.
function View:keyspace(number)
  if in_range("keyspace", number, "uint32_t") >= self.core.keyspaces then
    refuse(("there is no keyspace %s: they are 0 to %d"):format(number, self.core.keyspaces - 1))
  end
  return setmetatable({ core = self.core, shared = self.shared, owner = self.owner, number = number }, View)
end

-- Iterates over the keys of all keyspaces, and returns each exactly once:
-- `for keyspace, key, type, value, expire_at_ms in view:scan_all()`. The value of a collection is nil.
function View:scan_all()
  local cursor, found = ffi.new("uint64_t[1]"), nil
  return function()
    while true do
      if found then
        local key, value, score, expire_at_ms = found()
        if key then
          local name = ffi.string(self.core.lib.blitzdb_type_name(score % 256))
          return math.floor(score / 256), key, name, score % 256 == STRING and value or nil, expire_at_ms
        end
        if cursor[0] == 0 then return nil end
      end
      local lib, handle = self:enter()
      local status, step = terms.shown_by(lib, handle, function(user)
        return lib.blitzdb_read_view_scan(self.shared.pointer, cursor, SCAN_STEP, lib.blitzdb_pack_read_view_entry, user)
      end)
      check(lib, status)
      found = step
    end
  end
end

-- Returns opened_at_ms, log_position, keys, memory_bytes and memory_limit. It raises an error if the view has failed.
function View:info()
  local lib, info, result = self:enter(), self.shared.info, {}
  check(lib, lib.blitzdb_read_view_describe(self.shared.pointer, info))
  for name in ("opened_at_ms log_position keys memory_bytes memory_limit"):gmatch("%S+") do
    result[name] = terms.exact(info[name])
  end
  return result
end

function View:closed()
  return self.shared.pointer == nil
end

-- Closes the view with all its keyspaces.
function View:close()
  if self:closed() then return end
  check_usable(self)
  self.core.views[self.shared] = "closed"
  release(self.core.lib, self.core.views, "closed")
end

-- Opens a read view of the whole database. Its option memory_limit_bytes is by default 64 MiB plus half the size of the data.
local function open(db, options)
  local limit = in_range("memory_limit_bytes", terms.checked(options, OPTIONS).memory_limit_bytes or 0, "uint64_t")
  local out, lib, handle, core = ffi.new("blitzdb_read_view *[1]"), db:enter()
  check(lib, lib.blitzdb_read_view_open(handle, terms.structure("blitzdb_read_view_options", { memory_limit = limit }), out))
  local shared = { pointer = out[0], info = terms.structure("blitzdb_read_view_info", {}) }
  core.views[shared] = true
  -- A finalizer may run inside a transaction, where closing would wait forever. The next call on the database closes the view.
  local owner = ffi.gc(out, function()
    if core.views[shared] then core.views[shared], core.has_collected_views = "collected", true end
  end)
  return setmetatable({ core = core, shared = shared, owner = owner, number = db.number }, View)
end

return { open = open, release = release }
