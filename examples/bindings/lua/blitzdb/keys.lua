-- The calls on strings and on keys of any type, which a database, a transaction and a batch all have.
local ffi = require "ffi"
local terms = require "blitzdb.terms"
local bytes, in_range, number_of, exact = terms.bytes, terms.in_range, terms.number_of, terms.exact
local check, found, took_place, fail, take = terms.check, terms.found, terms.took_place, terms.fail, terms.take
local check_options, checked, option_names = terms.check_options, terms.checked, terms.option_names

local OK, NOT_FOUND, CONDITION_FAILED, BUFFER_TOO_SMALL = 0, -1, -2, -3
local ABSENT = 0xffffffff -- the size of a value that is not there
local SMALL, LARGE = 4096, 1048576

local CONDITIONS = { any = 0, absent = 1, present = 2, equal = 3, ["not-equal"] = 4 }
local DURABILITIES = { default = 0, none = 1, interval = 2, always = 3 }
local SET_OPTIONS = option_names "ttl_ms expire_at_ms keep_ttl condition expected unless durability"
local DELETE_OPTIONS, LCS_OPTIONS = option_names "expected unless", option_names "min_match_size max_work"

local Keys = {}

local function make_room(core, room)
  core.buffer = ffi.new("char[?]", room)
  core.room = room
end

-- Returns the condition and the value for the option `expected` or `unless`, or nothing without them.
local function comparison_of(options)
  if options.expected and options.unless then error("give either expected or unless, not both", 3) end
  if options.expected then return CONDITIONS.equal, bytes(options.expected) end
  if options.unless then return CONDITIONS["not-equal"], bytes(options.unless) end
end

-- One key.

-- The value of a key, or nil.
function Keys:get(key)
  local lib, handle, core = self:enter()
  key = bytes(key)
  while true do
    local status = lib.blitzdb_get(handle, key, #key, core.buffer, core.room, core.size)
    if status == OK then
      local value = ffi.string(core.buffer, core.size[0])
      if core.room > LARGE then make_room(core, SMALL) end -- or it would last as long as the database
      return value
    end
    if status == NOT_FOUND then return nil end
    if status ~= BUFFER_TOO_SMALL then fail(lib, status) end
    make_room(core, tonumber(core.size[0]))
  end
end

-- The structure points to `options.expected`, which the caller's table keeps.
local function fill_set_options(options)
  check_options(options, SET_OPTIONS)
  local chosen = ffi.new("blitzdb_set_options")
  chosen.struct_size = ffi.sizeof(chosen)
  chosen.condition = number_of(CONDITIONS, options.condition, "condition")
  chosen.durability = number_of(DURABILITIES, options.durability, "durability")
  chosen.ttl_ms = terms.ttl_of(options)
  chosen.expire_at_ms = in_range("expire_at_ms", options.expire_at_ms or 0, "int64_t")
  chosen.keep_ttl = options.keep_ttl and 1 or 0
  local condition, compared = comparison_of(options)
  if compared and (options.condition == "absent" or options.condition == "present" and options.unless) then
    error("give either condition or a value to compare with, not both", 3)
  end
  if compared then chosen.condition, chosen.expected, chosen.expected_size = condition, compared, #compared end
  return chosen
end

-- Sets a key; false if the condition did not hold. Options: ttl_ms, expire_at_ms, keep_ttl, condition ("absent",
-- "present"), expected (only if this is the value now), unless (only if it is not), durability.
function Keys:set(key, value, options)
  local lib, handle = self:enter()
  key, value = bytes(key), bytes(value)
  if options == nil then
    check(lib, lib.blitzdb_set(handle, key, #key, value, #value))
    return true
  end
  local chosen = fill_set_options(options)
  return took_place(lib, lib.blitzdb_set_with(handle, key, #key, value, #value, chosen))
end

-- Sets a key as set() does, and gives the value before, or nil.
function Keys:swap(key, value, options)
  local lib, handle = self:enter()
  key, value = bytes(key), bytes(value)
  local memory, size = ffi.new("void *[1]"), ffi.new("size_t[1]")
  local chosen = fill_set_options(options or {})
  chosen.old_value_out, chosen.old_size_out = memory, size
  local status = lib.blitzdb_set_with(handle, key, #key, value, #value, chosen)
  local old = memory[0] ~= nil and take(lib, handle, memory, size) or nil
  took_place(lib, status)
  return old
end

function Keys:exists(key)
  local lib, handle = self:enter()
  key = bytes(key)
  return found(lib, lib.blitzdb_exists(handle, key, #key))
end

-- Deletes a key; false if there was none. With the option `expected` it must have that value, with `unless` another one.
-- Options without either are refused, because { expected = nil } must not delete the key whatever its value.
function Keys:delete(key, options)
  local lib, handle = self:enter()
  key = bytes(key)
  if options then
    local condition, compared = comparison_of(checked(options, DELETE_OPTIONS))
    if not compared then error("the options of delete() need a string for expected or unless", 2) end
    return took_place(lib, lib.blitzdb_del_if(handle, key, #key, condition, compared, #compared))
  end
  return found(lib, lib.blitzdb_del(handle, key, #key))
end

-- Calls run(step) in a transaction on the key, unless `self` is already a transaction or a batch.
local function alone(self, key, run)
  if self.what then return run(self) end
  return self:transaction({ key }, run)
end

local function get_and(self, key, change)
  return alone(self, key, function(step)
    local value = step:get(key)
    change(step)
    return value
  end)
end

-- Sets a key as set() does if accepts() is true for the present value, or for nil if there is none. The function runs in
-- a transaction, so it must be short and must not use the database.
function Keys:set_when(key, value, accepts, options)
  return alone(self, key, function(step) return accepts(step:get(key)) and Keys.set(step, key, value, options) or false end)
end

-- Deletes a string if accepts() is true for its value.
function Keys:delete_when(key, accepts)
  return alone(self, key, function(step)
    local value = step:get(key)
    return value and accepts(value) and step:delete(key) or false
  end)
end

-- Deletes a string and returns it, or nil, in one step.
function Keys:get_and_delete(key)
  return get_and(self, key, function(step) step:delete(key) end)
end

-- Returns a string, or nil, and sets its time to live in the same step. Without a time it removes the expiry.
function Keys:get_and_expire(key, ttl_ms)
  return get_and(self, key, function(step)
    if ttl_ms then step:expire(key, ttl_ms) else step:persist(key) end
  end)
end

-- Adds to an integer, and gives the sum: a number, or an int64_t if a number is not exact enough.
function Keys:increment(key, delta)
  local lib, handle = self:enter()
  key = bytes(key)
  delta = in_range("delta", delta or 1, "int64_t")
  local result = ffi.new("int64_t[1]")
  check(lib, lib.blitzdb_increment(handle, key, #key, delta, result))
  return exact(result[0])
end

function Keys:increment_double(key, delta)
  local lib, handle = self:enter()
  key = bytes(key)
  local result = ffi.new("double[1]")
  check(lib, lib.blitzdb_increment_double(handle, key, #key, delta, result))
  return result[0]
end

-- Adds to a number with the precision and formatting of Redis's INCRBYFLOAT, and returns the sum as a string.
function Keys:increment_decimal(key, delta)
  local lib, handle = self:enter()
  return terms.increment_decimal(delta, function(...) return lib, lib.blitzdb_increment_decimal(handle, bytes(key), #key, ...) end)
end

-- Appends to a value, and gives its new size.
function Keys:append(key, data)
  local lib, handle, core = self:enter()
  key, data = bytes(key), bytes(data)
  check(lib, lib.blitzdb_append(handle, key, #key, data, #data, core.size))
  return tonumber(core.size[0])
end

-- Writes into a value at an offset that counts from 0, fills a gap with zeros, and returns the new size.
function Keys:set_range(key, offset, data)
  local lib, handle, core = self:enter()
  key, offset, data = bytes(key), in_range("offset", offset, "uint32_t"), bytes(data)
  check(lib, lib.blitzdb_set_range(handle, key, #key, offset, data, #data, core.size))
  return tonumber(core.size[0])
end

-- Returns at most `size` bytes of a value from an offset that counts from 0; nil if there is no such key.
function Keys:get_range(key, offset, size)
  local lib, handle, core = self:enter()
  key, offset = bytes(key), in_range("offset", offset, "uint32_t")
  size = tonumber(in_range("size", size, "uint32_t"))
  local buffer, room = core.buffer, math.min(size, core.room)
  while found(lib, lib.blitzdb_get_range(handle, key, #key, offset, buffer, room, core.size)) do
    if core.size[0] < room or room == size then return ffi.string(buffer, core.size[0]) end
    room = math.min(size, room * 8) -- the buffer grows with what is there, because `size` may be much larger
    buffer = ffi.new("char[?]", room)
  end
  return nil
end

-- Returns the longest common subsequence of two strings, and a list of { first, second, size }: where its parts are in
-- the strings, at offsets that count from 0. Options: min_match_size; max_work, which limits the product of the sizes.
function Keys:lcs(first, second, options)
  options = checked(options, LCS_OPTIONS)
  local chosen = terms.structure("blitzdb_lcs_options", {
    match_size_min = in_range("min_match_size", options.min_match_size or 0, "uint64_t"),
    work_max = in_range("max_work", options.max_work or 0, "uint64_t"),
  })
  local out, lib, handle = ffi.new("blitzdb_lcs_result *[1]"), self:enter()
  check(lib, lib.blitzdb_lcs(handle, bytes(first), #first, bytes(second), #second, chosen, nil, out))
  local text, matches = ffi.string(out[0].text, out[0].size), {}
  for i = tonumber(out[0].match_count) - 1, 0, -1 do
    local it = out[0].matches[i]
    matches[#matches + 1] = { first = tonumber(it.first_offset), second = tonumber(it.second_offset), size = tonumber(it.size) }
  end
  lib.blitzdb_free(handle, out[0])
  return text, matches
end

-- Lets a key end in some milliseconds; false if there is no such key.
function Keys:expire(key, ttl_ms)
  local lib, handle = self:enter()
  key = bytes(key)
  return found(lib, lib.blitzdb_expire(handle, key, #key, in_range("ttl_ms", ttl_ms, "int64_t")))
end

-- Lets a key end at a Unix time; false if there is no such key.
function Keys:expire_at(key, expire_at_ms)
  local lib, handle = self:enter()
  key = bytes(key)
  return found(lib, lib.blitzdb_expire_at(handle, key, #key, in_range("expire_at_ms", expire_at_ms, "int64_t"), 0))
end

-- Takes the expiry from a key; false if it has none, or does not exist.
function Keys:persist(key)
  local lib, handle = self:enter()
  key = bytes(key)
  return took_place(lib, lib.blitzdb_persist(handle, key, #key))
end

-- Milliseconds a key still has; -1: it does not expire; nil: there is none.
function Keys:ttl(key)
  local lib, handle = self:enter()
  key = bytes(key)
  local left = ffi.new("int64_t[1]")
  return found(lib, lib.blitzdb_ttl(handle, key, #key, left)) and tonumber(left[0]) or nil
end

local INFO = { "value_size", "memory_bytes", "expire_at_ms", "use" }

-- Size, memory, expiry and use of a key; nil if there is none.
function Keys:inspect(key)
  local lib, handle = self:enter()
  key = bytes(key)
  local info = ffi.new("blitzdb_key_info")
  info.struct_size = ffi.sizeof(info)
  if not found(lib, lib.blitzdb_inspect(handle, key, #key, info)) then return nil end
  local result = {}
  for _, name in ipairs(INFO) do result[name] = tonumber(info[name]) end
  return result
end

-- Many keys.

-- A place for packed strings, used again and again; one for keys and one for values.
local function new_pack()
  return { bytes = ffi.new("char[?]", SMALL), room = SMALL, sizes = ffi.new("uint32_t[?]", 64), count_max = 64 }
end

local key_pack, value_pack = new_pack(), new_pack()

-- Puts the bytes of all one behind the other, and their sizes beside.
local function pack(into, items)
  local count, total = #items, 0
  if count > into.count_max then
    into.sizes, into.count_max = ffi.new("uint32_t[?]", count), count
  end
  local sizes = into.sizes
  for i = 1, count do
    local size = #bytes(items[i])
    sizes[i - 1] = size
    total = total + size
  end
  if total > into.room then
    into.bytes, into.room = ffi.new("char[?]", total), total
  end
  local at = into.bytes + 0
  for i = 1, count do
    local item = items[i]
    ffi.copy(at, item, #item)
    at = at + #item
  end
  return into.bytes, sizes
end

-- The values of a list of keys, all of one moment: a table of the same indexes, nil where there is none.
function Keys:mget(keys)
  local lib, handle, core = self:enter()
  local count = #terms.list_of(keys)
  local packed, sizes = pack(key_pack, keys)
  if core.count_max < count then
    core.value_sizes, core.count_max = ffi.new("uint32_t[?]", count), count
  end
  local value_sizes = core.value_sizes
  local buffer, room = core.buffer, core.room
  while true do
    local status = lib.blitzdb_mget_packed(handle, count, packed, sizes, buffer, room, value_sizes, core.size)
    if status == OK then break end
    if status ~= BUFFER_TOO_SMALL then fail(lib, status) end
    room = tonumber(core.size[0])
    buffer = ffi.new("char[?]", room)
    if room <= LARGE then core.buffer, core.room = buffer, room end
  end
  local values, at = {}, 0
  for i = 1, count do
    local size = value_sizes[i - 1]
    if size ~= ABSENT then
      values[i] = ffi.string(buffer + at, size)
      at = at + size
    end
  end
  return values
end

-- A database replaces this method with a batch.
function Keys:mset(items, options)
  for key, value in pairs(items) do bytes(key) bytes(value) end -- bad input changes nothing
  for key, value in pairs(items) do
    if self:set(key, value, options) == false then fail(self.core.lib, CONDITION_FAILED) end
  end
end

local function key_array(keys, keyspace)
  local packed, sizes = pack(key_pack, keys)
  local array = ffi.new("blitzdb_key[?]", #keys)
  for i = 0, #keys - 1 do
    array[i].data, array[i].size, array[i].keyspace = packed, sizes[i], keyspace
    packed = packed + sizes[i]
  end
  return array
end

-- Sets all keys of a table or none, with the options of set(). Returns false unless the condition holds for all keys.
function Keys:set_many(items, options)
  local keys, rows = {}, {}
  for key, value in pairs(items) do
    keys[#keys + 1], rows[#rows + 1] = bytes(key), { data = bytes(value), size = #value }
  end
  if #keys == 0 then return true end
  local values, chosen = terms.array_of "blitzdb_element"(rows), options and fill_set_options(options)
  local lib, handle = self:enter()
  return took_place(lib, lib.blitzdb_set_many(handle, #keys, key_array(keys, self.number), values, chosen))
end

-- Deletes a list of keys atomically, and returns how many of them existed.
function Keys:delete_many(keys)
  if next(terms.of_type("table", keys)) == nil then return 0 end
  if #keys == 0 then error('delete_many() takes a list of keys, as in delete_many{ "a", "b" }', 2) end
  local count, lib, handle = ffi.new("uint64_t[1]"), self:enter()
  check(lib, lib.blitzdb_del_many(handle, #keys, key_array(keys, self.number), nil, count))
  return tonumber(count[0])
end

return {
  Keys = Keys, DURABILITIES = DURABILITIES, SMALL = SMALL, fill_set_options = fill_set_options, make_room = make_room,
  pack = pack, key_pack = key_pack, value_pack = value_pack,
}
