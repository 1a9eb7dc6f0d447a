--[[ BlitzDB in this process, for LuaJIT: strings to strings, through the FFI.

    local blitzdb = require "blitzdb"
    local db = blitzdb.open("data", { background = true })
    db:set("greeting", "hello")
    print(db:get("greeting"))
    db:close()

Strings hold any bytes. Times are milliseconds. What does not work raises an error object, a table with status, name,
text, detail and errno that prints as a sentence. docs/bindings.md of the source tree is the manual.
]]
local has_ffi, ffi = pcall(require, "ffi")
if not has_ffi then error("blitzdb.lua needs LuaJIT: run the program with luajit", 0) end
local bit = require "bit"
require "blitzdb.declarations"
local Holder = require "blitzdb.collections"
local Queries = require "blitzdb.queries"
local Values = require "blitzdb.values"
local Waits = require "blitzdb.waits"
local on_keys = require "blitzdb.keys"
local read_views = require "blitzdb.read_view"
local json = require "blitzdb.json"
local terms = require "blitzdb.terms"
local bytes, in_range, number_of, exact = terms.bytes, terms.in_range, terms.number_of, terms.exact
local check, found, refuse, fail = terms.check, terms.found, terms.refuse, terms.fail
local check_options, option_names = terms.check_options, terms.option_names
local DURABILITIES, fill_set_options, take = on_keys.DURABILITIES, on_keys.fill_set_options, terms.take
local pack, key_pack, value_pack = on_keys.pack, on_keys.key_pack, on_keys.value_pack

local OK, BUFFER_TOO_SMALL, FORKED = 0, -3, -16
local SCAN_KEYS_ONLY, SCAN_STRINGS_ONLY = 1, 2
local KEYSPACES = 16 -- the default number
local SCAN_BYTES = 65536

local NAME = "libblitzdb.so.0.1" -- the same in every version

local blitzdb = { VERSION = "0.1.2" } -- the oldest library that has everything this binding uses
blitzdb.null, blitzdb.array = json.null, json.array

-- Numbers for names.
local EVICTIONS = {
  none = 0, ["allkeys-lru"] = 1, ["volatile-lru"] = 2, ["allkeys-random"] = 3, ["volatile-random"] = 4,
  ["volatile-ttl"] = 5, ["allkeys-lfu"] = 6, ["volatile-lfu"] = 7,
}

local SECTION_OPTIONS = option_names "reads durability"
local FLUSH_OPTIONS, FLUSH_ALL, FLUSH_ASYNC = option_names "lazy", 1, 2
local SCAN_OPTIONS = option_names "keys_only"
local OPEN_OPTIONS = option_names [[library must_exist must_create no_log count_slots background durability eviction
  memory_limit_bytes sync_interval_ms snapshot_interval_s snapshot_min_changes snapshot_log_bytes shard_count
  log_segment_bytes log_buffer_bytes recovery_threads keyspaces compression]]

-- The library.

ffi.cdef "void *dlopen(const char *filename, int flags); void *dlsym(void *handle, const char *symbol); void *malloc(size_t size);"
local RTLD_LAZY = 1
local STEMMER_NAMES = { "libstemmer.so.0d", "libstemmer.so.0", "libstemmer.so" }
local STEMMER_SYMBOLS = { list = "list", create = "new", stem = "stem", length = "length", destroy = "delete" }

-- Returns a blitzdb_stemmer with the functions of libstemmer, or nil if that is not installed. It is never freed,
-- because a database may outlive this module.
local function find_stemmer()
  for _, name in ipairs(STEMMER_NAMES) do
    local found = ffi.C.dlopen(name, RTLD_LAZY)
    local stemmer = found ~= nil and ffi.cast("blitzdb_stemmer *", ffi.C.malloc(ffi.sizeof("blitzdb_stemmer"))) or nil
    if stemmer ~= nil then
      for member, symbol in pairs(STEMMER_SYMBOLS) do stemmer[member] = ffi.C.dlsym(found, "sb_stemmer_" .. symbol) end
      return stemmer
    end
  end
end

local stemmer = find_stemmer()

local function check_path(path)
  if type(path) == "string" and path:find("\0", 1, true) then refuse("a path must not contain a zero byte") end
end

local function check_version(lib, path)
  local has, number = pcall(function() return lib.blitzdb_version_number() end)
  if not has then refuse(path .. " is not the BlitzDB library") end
  local major, minor, patch = blitzdb.VERSION:match("(%d+)%.(%d+)%.?(%d*)")
  if number < major * 1000000 + minor * 1000 + (tonumber(patch) or 0) then
    refuse(("%s is version %s of BlitzDB, and this binding is made for %s or later; install that, or take the binding "
      .. "that came with the library"):format(path, ffi.string(lib.blitzdb_version()), blitzdb.VERSION))
  end
end

local function load(path)
  path = path or os.getenv("BLITZDB_LIBRARY") or NAME
  local is_loaded, lib = pcall(ffi.load, path)
  if not is_loaded then
    refuse(("cannot load %s (%s); install the library of BlitzDB and run ldconfig, or name the file with "
      .. "blitzdb.open(path, {library = ...}) or the environment variable BLITZDB_LIBRARY"):format(path, lib))
  end
  check_version(lib, path)
  -- The end of the program unloads libraries before it closes what is still open: keep this one for good.
  ffi.C.dlopen(path, RTLD_LAZY)
  return lib
end

-- Completes a class with the calls on keys. They are copied, because a chain of metatables would slow every call.
local function class(made, base)
  for _, part in ipairs { on_keys.Keys, Values, Waits } do
    for name, method in pairs(part) do made[name] = method end
  end
  made.__index = made
  return setmetatable(made, { __index = base })
end

-- The database. A core is shared by the handles of all keyspaces; `held` is the transaction or section that is open.

local Database = class({}, Queries)

local function new_handle(core, handle, keyspace, section)
  return setmetatable({ core = core, handle = handle, number = keyspace, scope = section }, Database)
end

-- Why a handle cannot be used now.
local function refuse_use(self)
  local core = self.core
  if core.pointer == nil then refuse("the database is closed") end
  if self.scope and self.scope.ended then refuse("the section is closed") end
  local what = core.held.what
  refuse(("the database is in a %s, whose end this call would wait for: call the %s instead"):format(what, what))
end

-- Every call begins here: the library and the handle, if it may be used.
local function enter(self)
  local core = self.core
  if core.held ~= self.scope or core.pointer == nil then refuse_use(self) end
  if core.has_collected_views and not core.held then
    core.has_collected_views = false
    read_views.release(core.lib, core.views, "collected")
  end
  return core.lib, self.handle, core
end
Database.enter = enter
Database.read_view = read_views.open

-- Returns the function that closes a database, after its read views. The finalizer calls it, so it must not hold the core.
local function closer(lib, views)
  return function(pointer)
    read_views.release(lib, views)
    return lib.blitzdb_close(pointer)
  end
end

-- Ends the transactions and sections that are open inside of `outer`, or all of them if it is nil.
local function abandon_inside(core, outer)
  while core.held ~= outer do
    core.held:abandon()
    core.held = core.held.outer
  end
end

-- Returns the function that closes a database which the program has left open. It is the finalizer, so it refers to the
-- core weakly. The core is still there at the end of the program, when other finalizers may use it later.
local function automatic_closer(weak, lib, close)
  setmetatable(weak, { __mode = "v" })
  return function(pointer)
    local core = weak.core
    if core then
      abandon_inside(core, nil)
      core.pointer = nil
    end
    local status = close(pointer)
    if status ~= OK and status ~= FORKED then
      io.stderr:write("blitzdb: the automatic close of a database failed, and writes may be lost: ",
        ffi.string(lib.blitzdb_status_text(status)), "\n")
    end
  end
end

local FLAGS = { must_exist = 1, must_create = 2, no_log = 4, count_slots = 128 }

-- os.exit() would end the program without closing the open databases, so it is wrapped.
local open_cores = setmetatable({}, { __mode = "k" })
local exit = os.exit
function os.exit(...)
  for core in pairs(open_cores) do
    if core.pointer ~= nil then core.close_automatically(ffi.gc(core.pointer, nil)) end
  end
  return exit(...)
end

-- Opens a directory, or a database in memory without a path.
function blitzdb.open(path, options)
  options = options or {}
  check_options(options, OPEN_OPTIONS)
  check_path(path)
  local lib = load(options.library)
  local detail = ffi.new("blitzdb_error")
  local chosen = ffi.new("blitzdb_options")
  chosen.struct_size = ffi.sizeof(chosen)
  chosen.error = detail
  if stemmer then chosen.stem, chosen.stem_user = lib.blitzdb_stemmer_stem, stemmer end
  for name, value in pairs(options) do
    if FLAGS[name] then
      chosen.flags = value and bit.bor(chosen.flags, FLAGS[name]) or chosen.flags
    elseif name == "background" then
      chosen.background = value and 1 or 0
    elseif name == "durability" then
      chosen.durability = number_of(DURABILITIES, value, name)
    elseif name == "eviction" then
      chosen.eviction = number_of(EVICTIONS, value, name)
    elseif name == "compression" then
      local codec = ffi.new("const blitzdb_codec *[1]")
      local status = lib.blitzdb_codec_find(tostring(value), codec, detail)
      if status ~= OK then fail(lib, status, detail) end
      chosen.codec = codec[0]
    elseif name ~= "library" then
      chosen[name] = in_range(name, value, type(chosen[name]) == "number" and "uint32_t" or "uint64_t")
    end
  end
  local out = ffi.new("blitzdb *[1]")
  local status = lib.blitzdb_open(path, chosen, out)
  if status ~= OK then fail(lib, status, detail) end
  local core = { lib = lib, batches = 0, count_max = 0, size = ffi.new("size_t[1]"), views = {} }
  core.close = closer(lib, core.views)
  core.close_automatically = automatic_closer({ core = core }, lib, core.close)
  core.pointer = ffi.gc(out[0], core.close_automatically)
  core.keyspaces = chosen.keyspaces > 0 and chosen.keyspaces or KEYSPACES
  on_keys.make_room(core, on_keys.SMALL)
  open_cores[core] = true
  return new_handle(core, out[0], 0)
end

-- Ends the database with all its keyspaces; what is written is on disk then.
function Database:close()
  local core = self.core
  if core.pointer == nil then return end
  if core.held then refuse(("the database is in a %s: end it first"):format(core.held.what)) end
  if core.batches > 0 then refuse("the database is in a batch: end it first") end
  local pointer = core.pointer
  core.pointer = nil
  check(core.lib, core.close(ffi.gc(pointer, nil)))
end

function Database:closed()
  return self.core.pointer == nil
end

-- mset() is atomic, because it uses a batch. blitzdb/keys.lua has the other calls on keys.

local function packed_batch(self, add)
  local lib, handle = enter(self)
  local out = ffi.new("blitzdb_batch *[1]")
  local status = lib.blitzdb_batch_create(handle, out)
  if status == OK then status = add(lib, out[0]) end
  if status == OK then status = lib.blitzdb_batch_commit(out[0], 0, nil) end
  lib.blitzdb_batch_destroy(out[0])
  check(lib, status)
end

-- Sets all of a table of keys and values, or none of them. Options as of set().
function Database:mset(items, options)
  local keys, values = {}, {}
  for key, value in pairs(items) do
    keys[#keys + 1], values[#values + 1] = bytes(key), bytes(value)
  end
  local packed_keys, key_sizes = pack(key_pack, keys)
  local packed_values, value_sizes = pack(value_pack, values)
  local chosen = options and fill_set_options(options)
  packed_batch(self, function(lib, batch)
    return lib.blitzdb_batch_set_packed(batch, #keys, packed_keys, key_sizes, packed_values, value_sizes, chosen)
  end)
end

-- Changes that take place together, in the order in which a function adds them.
local Batch = class({ what = "batch" }, Holder)

local function add(batch, status)
  if batch.pointer == nil then refuse("the batch is closed") end
  batch.count = batch.count + 1
  check(batch.lib, status(batch.lib, batch.pointer))
end

function Batch:enter()
  local out = ffi.new("blitzdb *[1]")
  add(self, function(lib, batch) return lib.blitzdb_batch_handle(batch, out) end)
  terms.scoped[self] = out[0]
  return self.lib, out[0], self.core
end

function Batch:set(key, value, options)
  key, value = bytes(key), bytes(value)
  local chosen = options and fill_set_options(options)
  add(self, function(lib, batch) return lib.blitzdb_batch_set(batch, key, #key, value, #value, chosen) end)
end

function Batch:delete(key, options)
  on_keys.Keys.delete(self, key, options)
end

function Batch:increment(key, delta)
  key, delta = bytes(key), in_range("delta", delta or 1, "int64_t")
  add(self, function(lib, batch) return lib.blitzdb_batch_increment(batch, key, #key, delta) end)
end

function Batch:append(key, data)
  key, data = bytes(key), bytes(data)
  add(self, function(lib, batch) return lib.blitzdb_batch_append(batch, key, #key, data, #data) end)
end

function Batch:set_range(key, offset, data)
  key, offset, data = bytes(key), in_range("offset", offset, "uint32_t"), bytes(data)
  add(self, function(lib, batch) return lib.blitzdb_batch_set_range(batch, key, #key, offset, data, #data) end)
end

-- Lets a key end at a Unix time, 0: never; an absent key fails the batch.
function Batch:expire_at(key, expire_at_ms)
  key, expire_at_ms = bytes(key), in_range("expire_at_ms", expire_at_ms, "int64_t")
  add(self, function(lib, batch) return lib.blitzdb_batch_expire_at(batch, key, #key, expire_at_ms) end)
end

function Batch:check_present(key)
  key = bytes(key)
  add(self, function(lib, batch) return lib.blitzdb_batch_check_present(batch, key, #key) end)
end

function Batch:check_absent(key)
  key = bytes(key)
  add(self, function(lib, batch) return lib.blitzdb_batch_check_absent(batch, key, #key) end)
end

local function destroy_batch(batch)
  batch.lib.blitzdb_batch_destroy(batch.pointer)
  batch.pointer, terms.scoped[batch] = nil, nil
  batch.core.batches = batch.core.batches - 1
end

-- Calls fill(batch), then applies what it added, or nothing. An error of fill() drops all of it.
function Database:batch(fill, durability)
  local lib, handle, core = enter(self)
  local chosen = number_of(DURABILITIES, durability, "durability") -- checked before anything is acquired
  local out = ffi.new("blitzdb_batch *[1]")
  check(lib, lib.blitzdb_batch_create(handle, out))
  local batch = setmetatable({ lib = lib, core = core, number = self.number, pointer = out[0], count = 0 }, Batch)
  core.batches = core.batches + 1
  local siblings = self.scope and self.scope.batches or {}
  siblings[batch] = true
  local is_filled, problem = pcall(fill, batch)
  siblings[batch] = nil
  -- If fill() has yielded, its section may have ended, or a transaction may have begun.
  if batch.pointer == nil then refuse("the section ended before its batch") end
  if is_filled then is_filled, problem = pcall(enter, self) end
  local status, failed = OK, ffi.new("size_t[1]")
  if is_filled and batch.count > 0 then
    status = lib.blitzdb_batch_commit(out[0], chosen, failed)
  end
  destroy_batch(batch)
  if not is_filled then error(problem, 0) end
  if status ~= OK then fail(lib, status, nil, { failed_index = tonumber(failed[0]) + 1 }) end
end

-- A list of keys for the library; the caller's table keeps the strings.
local function key_array(keys, keyspace)
  local array = ffi.new("blitzdb_key[?]", #keys)
  for i = 1, #keys do
    local key = bytes(keys[i])
    array[i - 1].data, array[i - 1].size, array[i - 1].keyspace = key, #key, keyspace
  end
  return array
end

-- Named keys that are read and changed as one step.
local Transaction = class({ what = "transaction" }, Holder)

local function index_of(self, key)
  if self.pointer == nil then refuse("the transaction is closed") end
  return self.indexes[bytes(key)] or refuse("not a key of this transaction: " .. key)
end

function Transaction:enter()
  if self.pointer == nil then refuse("the transaction is closed") end
  local out = ffi.new("blitzdb *[1]")
  check(self.lib, self.lib.blitzdb_txn_handle(self.pointer, self.number, out))
  terms.scoped[self] = out[0]
  return self.lib, out[0], self.core
end

function Transaction:abandon()
  self.lib.blitzdb_txn_abort(self.pointer)
  self.pointer, terms.scoped[self] = nil, nil
end

-- The third argument is a table of options as for a database, or a Unix time at which the key expires.
function Transaction:set(key, value, expire_at_ms)
  if type(expire_at_ms) == "table" then return on_keys.Keys.set(self, key, value, expire_at_ms) end
  value, expire_at_ms = bytes(value), in_range("expire_at_ms", expire_at_ms or 0, "int64_t")
  check(self.lib, self.lib.blitzdb_txn_set(self.pointer, index_of(self, key), value, #value, expire_at_ms))
  return true
end

-- Keeps all results of a call, some of which may be nil.
local function results_of(...) return { count = select("#", ...), ... } end

-- Locks the keys, calls step(transaction), and commits; gives what step() gave. An error of it drops the changes.
-- step() must be short, not use the database itself, and not yield.
function Database:transaction(keys, step, durability)
  local lib, handle, core = enter(self)
  local chosen = number_of(DURABILITIES, durability, "durability")
  local out, indexes = ffi.new("blitzdb_txn *[1]"), {}
  for i = 1, #keys do indexes[bytes(keys[i])] = i - 1 end
  check(lib, lib.blitzdb_txn_begin(handle, key_array(keys, self.number), #keys, out))
  local txn = setmetatable({ lib = lib, pointer = out[0], indexes = indexes, outer = core.held }, Transaction)
  txn.core, txn.number, core.held = core, self.number, txn
  local results = results_of(pcall(step, txn))
  if txn.pointer == nil then refuse("the section ended before its transaction") end -- step() has yielded
  txn.pointer, terms.scoped[txn] = nil, nil
  core.held = txn.outer
  if not results[1] then
    lib.blitzdb_txn_abort(out[0])
    error(results[2], 0)
  end
  check(lib, lib.blitzdb_txn_commit(out[0], chosen))
  return unpack(results, 2, results.count)
end

-- Any calls on a list of keys, or on all if it is nil, as one step: calls run(database), whose argument is good until
-- its end. What a call has done is not undone. Options: reads (nothing is changed), durability.
function Database:section(keys, run, options)
  local lib, handle, core = enter(self)
  options = options or {}
  check_options(options, SECTION_OPTIONS)
  local durability = number_of(DURABILITIES, options.durability, "durability")
  local array = keys and key_array(keys, self.number)
  local chosen = ffi.new("blitzdb_section_options")
  chosen.struct_size = ffi.sizeof(chosen)
  chosen.keys, chosen.key_count = array, keys and #keys or 0
  chosen.whole, chosen.kind = keys and 0 or 1, options.reads and 2 or 0
  local out, inside = ffi.new("blitzdb_section *[1]"), ffi.new("blitzdb *[1]")
  check(lib, lib.blitzdb_section_begin(handle, chosen, out))
  local section = { what = "section", lib = lib, core = core, ended = false, outer = core.held, batches = {} }
  function section.abandon()
    for batch in pairs(section.batches) do destroy_batch(batch) end
    section.ended, terms.scoped[section] = true, nil
    return lib.blitzdb_section_end(out[0], durability)
  end
  core.held = section
  local results = results_of(true)
  local status = lib.blitzdb_section_handle(out[0], self.number, inside)
  terms.scoped[section] = inside[0]
  if status == OK then results = results_of(pcall(run, new_handle(core, inside[0], self.number, section))) end
  if section.ended then refuse("the database is closed") end -- a finalizer has resumed run() at the end of the program
  abandon_inside(core, section) -- a suspended coroutine may have left a transaction open
  core.held = section.outer
  local ended = section.abandon()
  if not results[1] then error(results[2], 0) end
  check(lib, status)
  check(lib, ended)
  return unpack(results, 2, results.count)
end

-- Walking over the keys.

-- Iterates: `for key, value, expire_at_ms in db:scan("user:*")`. The database may change meanwhile. Keys that exist
-- throughout are returned, possibly twice. An abandoned iteration costs nothing. Collections are skipped unless the
-- option keys_only is set.
function Database:scan(pattern, options)
  local chosen = ffi.new("blitzdb_scan_options")
  chosen.struct_size = ffi.sizeof(chosen)
  if options then check_options(options, SCAN_OPTIONS) end
  chosen.flags = options and options.keys_only and SCAN_KEYS_ONLY or SCAN_STRINGS_ONLY
  pattern = pattern and bytes(pattern)
  local cursor, size = ffi.new("uint64_t[1]"), ffi.new("size_t[1]")
  local buffer, room, at, filled, is_begun = ffi.new("char[?]", SCAN_BYTES), SCAN_BYTES, 0, 0, false
  return function()
    while at == filled do
      if is_begun and cursor[0] == 0 then return nil end
      local lib, handle = enter(self)
      if pattern then chosen.pattern, chosen.pattern_size = pattern, #pattern end
      local status = lib.blitzdb_scan_packed(handle, cursor, chosen, buffer, room, size)
      if status == BUFFER_TOO_SMALL then
        room = tonumber(size[0])
        buffer = ffi.new("char[?]", room)
      elseif status ~= OK then
        fail(lib, status)
      else
        at, filled, is_begun = 0, tonumber(size[0]), true
      end
    end
    local head = ffi.cast("const blitzdb_packed_entry *", buffer + at)
    local key_at = at + ffi.sizeof("blitzdb_packed_entry")
    local value_at = key_at + head.key_size
    local last = value_at + head.value_size
    at = bit.band(last + 7, -8)
    return ffi.string(buffer + key_at, head.key_size), ffi.string(buffer + value_at, head.value_size),
      tonumber(head.expire_at_ms)
  end
end

-- Keys there are, expired ones that were not reclaimed yet included.
function Database:count()
  local lib, handle = enter(self)
  local count = ffi.new("uint64_t[1]")
  check(lib, lib.blitzdb_count(handle, count, nil))
  return tonumber(count[0])
end

-- Some key, or nil if there is none.
function Database:random_key()
  local lib, handle = enter(self)
  local memory, size = ffi.new("void *[1]"), ffi.new("size_t[1]")
  return found(lib, lib.blitzdb_random_key(handle, memory, size)) and take(lib, handle, memory, size) or nil
end

-- The database as a whole.

-- Returns another keyspace of the database: 0 to 15, unless it was opened with `keyspaces`.
function Database:keyspace(number)
  local lib, handle, core = enter(self)
  local out = ffi.new("blitzdb *[1]")
  if in_range("keyspace", number, "uint32_t") >= core.keyspaces then
    refuse(("there is no keyspace %s: they are 0 to %d"):format(number, core.keyspaces - 1))
  end
  check(lib, lib.blitzdb_keyspace(handle, number, out))
  return new_handle(core, out[0], number, self.scope)
end

-- The same keys; writes through what is given are as durable as asked.
function Database:with_durability(durability)
  local lib, handle, core = enter(self)
  local out = ffi.new("blitzdb *[1]")
  check(lib, lib.blitzdb_with_durability(handle, number_of(DURABILITIES, durability, "durability"), out))
  return new_handle(core, out[0], self.number, self.scope)
end

function Database:swap_keyspaces(first, second)
  local lib, handle = enter(self)
  first, second = in_range("keyspace", first, "uint32_t"), in_range("keyspace", second, "uint32_t")
  check(lib, lib.blitzdb_swap_keyspaces(handle, first, second))
end

-- Calls without arguments.
for _, name in ipairs { "sync", "write_out" } do
  Database[name] = function(self)
    local lib, handle = enter(self)
    check(lib, lib["blitzdb_" .. name](handle))
  end
end

-- Does what fell due with time; gives the milliseconds until the next call. Not needed with `background`.
function Database:pump()
  local lib, handle = enter(self)
  local next_ms = ffi.new("uint32_t[1]")
  check(lib, lib.blitzdb_pump(handle, next_ms))
  return next_ms[0]
end

-- Writes a snapshot and removes the log it replaces.
function Database:snapshot()
  local lib, handle = enter(self)
  local detail = ffi.new("blitzdb_error")
  local status = lib.blitzdb_snapshot(handle, detail)
  if status ~= OK then fail(lib, status, detail) end
end

-- Writes a copy of the whole database to another directory.
function Database:snapshot_to(path)
  check_path(path)
  local lib, handle = enter(self)
  local detail = ffi.new("blitzdb_error")
  local status = lib.blitzdb_snapshot_to(handle, path, detail)
  if status ~= OK then fail(lib, status, detail) end
end

-- clear() removes all keys of this keyspace, and clear_all() those of all keyspaces. With the option lazy, the background
-- thread or pump() frees their memory later.
for name, flags in pairs { clear = 0, clear_all = FLUSH_ALL } do
  Database[name] = function(self, options)
    local lib, handle = enter(self)
    check(lib, lib.blitzdb_flush(handle, flags + (terms.checked(options, FLUSH_OPTIONS).lazy and FLUSH_ASYNC or 0)))
  end
end

-- Returns the hash slot of a key, as Redis Cluster computes it.
function Database:slot_of(key)
  return self.core.lib.blitzdb_slot_of(bytes(key), #key)
end

-- Returns the number of keys in a hash slot. It needs the option count_slots of open().
function Database:count_slot(slot)
  local count, lib, handle = ffi.new("uint64_t[1]"), enter(self)
  check(lib, lib.blitzdb_count_slot(handle, in_range("slot", slot, "uint32_t"), count))
  return tonumber(count[0])
end

function Database:set_memory_limit(limit_bytes, eviction)
  local lib, handle = enter(self)
  limit_bytes = in_range("limit_bytes", limit_bytes, "uint64_t")
  check(lib, lib.blitzdb_set_memory_limit(handle, limit_bytes, number_of(EVICTIONS, eviction, "eviction")))
end

local STATS = [[keys keys_with_expiry memory_bytes entry_bytes arena_bytes table_bytes log_buffer_bytes writes expired
  evicted log_position written_position durable_position log_bytes syncs snapshots changes_since_snapshot
  last_snapshot_ms last_snapshot_status snapshot_running log_enabled log_status recovered_entries recovered_records
  truncated_bytes snapshot_took_ms snapshot_entries snapshot_entries_total snapshot_bytes snapshot_bytes_total
  last_snapshot_took_ms last_snapshot_bytes expired_fields watched_keys lazy_free_pending lazy_free_finished]]

-- Sizes and counters of the whole database.
function Database:stats()
  local lib, handle = enter(self)
  local info, result = ffi.new("blitzdb_stats_info"), {}
  info.struct_size = ffi.sizeof(info)
  check(lib, lib.blitzdb_stats(handle, info))
  for name in STATS:gmatch("%S+") do result[name] = exact(info[name]) end
  return result
end

-- The other methods of a database say why a transaction or a batch does not have them.
for _, source in ipairs { Database, Queries } do
  for name in pairs(source) do
    local function explain(self)
      refuse(("a %s only takes calls on keys, and %s() concerns the whole database: call it outside of the %s")
        :format(self.what, name, self.what))
    end
    Batch[name], Transaction[name] = Batch[name] or explain, Transaction[name] or explain
  end
end

return blitzdb
