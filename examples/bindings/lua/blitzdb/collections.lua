--[[ Hashes, sets, sorted sets and lists, and the methods by which a database, transaction or batch returns them.

Indexes and ranks count from 1, and -1 is the last. The library never calls Lua, whose finalizers would run under the
lock of a key. It packs its results into a buffer, which is read after the call.
]]
local ffi = require "ffi"
local bit = require "bit"
require "blitzdb.declarations"
local terms = require "blitzdb.terms"
local bytes, in_range, number_of, exact = terms.bytes, terms.in_range, terms.number_of, terms.exact
local check, found, took_place, refuse = terms.check, terms.found, terms.took_place, terms.refuse
local checked, of_type, option_names, array_of = terms.checked, terms.of_type, terms.option_names, terms.array_of

local BUFFER_TOO_SMALL, OUT_OF_RANGE = -3, -7
local KEEP_EXPIRY, EXPIRE_FROM_NOW = 16, 16
local COPY_REPLACE, COPY_MOVE = 1, 2
local WALK_STEP = 256 -- elements for each step of an iteration
local FAR = 2 ^ 53 -- beyond the end of any collection

local TYPES = { hash = 2, set = 3, sorted_set = 4, list = 5, stream = 6 }
local ONLY = { new = 1, existing = 2, greater = 4, less = 8 }
local RANGE_KINDS = { rank = 1, score = 2, bytes = 3 }
local RANGE_FLAGS = { reverse = 1, without_min = 2, without_max = 4 }
local ENDS = { head = 0, tail = 1 }
local COMBINATIONS = { union = 0, intersection = 1, difference = 2 }
local AGGREGATES = { sum = 0, min = 1, max = 2, count = 3 }
local FIELD_RESULTS = { [-2] = "absent", [-1] = "no-expiry", [0] = "refused", "changed", "removed" }

local ONLY_OPTIONS = option_names "only"
local FIELD_OPTIONS = option_names "only expire_at_ms keep_ttl"
local RANK_OPTIONS = option_names "reverse"
local RANGE_OPTIONS = option_names "rank score bytes reverse without_min without_max offset limit"
local SCORING_OPTIONS = option_names "weights aggregate"
local FIND_OPTIONS = option_names "rank scan_max"
local COPY_OPTIONS = option_names "replace keyspace"

-- These functions convert arguments.

local new_elements, new_keys = array_of "blitzdb_element", array_of "blitzdb_key"
local new_ranges, new_combinations = array_of "blitzdb_range", array_of "blitzdb_combine_options"

local function slice(data, keyspace)
  return { data = bytes(data), size = #data, keyspace = keyspace }
end

-- Returns the count and the array of elements for a list of strings.
local function names(items)
  local rows = {}
  for i = 1, #terms.list_of(of_type("table", items)) do rows[i] = slice(items[i]) end
  return #rows, new_elements(rows)
end

-- Converts a Lua index to that of C. The index 0 is before the first element.
local function position(index)
  if in_range("index", index, "int64_t") == 0 then return -FAR end
  return index > 0 and index - 1 or index
end

-- Returns the flags for the option `only`, which is a name or a list of names.
local function conditions(options, allowed)
  local only, flags = checked(options, allowed or ONLY_OPTIONS).only, 0
  for _, name in ipairs(type(only) == "table" and terms.list_of(only) or { only }) do
    flags = bit.bor(flags, number_of(ONLY, name, "condition"))
  end
  return flags
end

local function range_ends(kind, min, max)
  if kind == "rank" then return { first = position(min or 1), last = position(max or -1) } end
  if kind == "score" then return { min_score = min or -math.huge, max_score = max or math.huge } end
  return { min = min and bytes(min), min_size = min and #min, max = max and bytes(max), max_size = max and #max }
end

-- Returns a blitzdb_range. Its limit of 0 would mean all, so an empty range uses the greatest offset.
local function range_of(which)
  which = checked(which, RANGE_OPTIONS)
  local row = {}
  for kind, number in pairs(RANGE_KINDS) do
    if which[kind] then
      if row.kind then error("a range has one of rank, score and bytes", 3) end
      local min, max = unpack(of_type("table", which[kind]), 1, 2)
      if min == nil and max == nil and next(which[kind]) and not which[kind].n then
        error(kind .. " is a list { min, max }, whose bounds have no names", 3)
      end
      row = range_ends(kind, min, max)
      row.kind = number
    end
  end
  row.struct_size, row.flags = ffi.sizeof("blitzdb_range"), terms.flags_of(RANGE_FLAGS, which)
  row.limit = in_range("limit", which.limit or FAR, "uint64_t")
  row.offset = row.limit == 0 and FAR or in_range("offset", which.offset or 0, "uint64_t")
  return new_ranges { row }
end

-- Returns the key of `other`, which is a key or a collection of the same keyspace.
local function key_of(self, other)
  if type(other) ~= "table" or other.holder == nil then return bytes(other) end
  local here, there = self.holder, other.holder
  if there.core ~= here.core or there.number ~= here.number or there.shared ~= here.shared then
    refuse(other.key .. " is of another database, keyspace or read view")
  end
  return other.key
end

-- Returns a count and an array of blitzdb_key, for a collection, a key, or a list of these.
local function keys_of(self, sources)
  local rows = {}
  local is_list = type(sources) == "table" and not sources.holder
  for i, source in ipairs(is_list and terms.list_of(sources) or { key_of(self, sources) }) do
    rows[i] = slice(key_of(self, source), self.holder.number)
  end
  return #rows, new_keys(rows), rows
end

-- These functions call the library.

-- Calls a function on this key, and returns the library and the status, which check() and similar functions take.
local function call(self, name, ...)
  local lib, handle = self.holder:enter()
  return lib, lib["blitzdb_" .. name](handle, self.key, #self.key, ...)
end

-- Works like call(), for a function whose arguments name all of its keys.
local function call_on_keys(self, name, ...)
  local lib, handle = self.holder:enter()
  return lib, lib["blitzdb_" .. name](handle, ...)
end

-- Makes the write in run(outcome), and returns a table with added, updated, removed and length.
local function write(run)
  local done = ffi.new("blitzdb_outcome")
  check(run(done))
  return {
    added = tonumber(done.added), updated = tonumber(done.updated), removed = tonumber(done.removed),
    length = tonumber(done.length),
  }
end

-- Returns an iterator over the elements that the call in run(see, user) reports.
local function gather(self, run)
  local lib, handle = self.holder:enter()
  if self.holder.what == "batch" then refuse(terms.BATCH_READS) end
  local is_stream = self.TYPE == TYPES.stream
  local pack = is_stream and lib.blitzdb_pack_stream_entry or lib.blitzdb_pack_element
  local status, shown = terms.shown_by(lib, handle, function(user) return select(2, run(pack, user)) end)
  if is_stream then check(lib, status) else found(lib, status) end
  return shown
end

-- Works like gather(), for the calls that take the type and one more argument.
local function show(self, name, argument)
  return gather(self, function(see, user) return call(self, name, self.TYPE, argument, see, user, nil) end)
end

-- Returns a list of fields, members or elements, and a second list of their values or scores if they have any.
local function listed(self, shown)
  local items, seconds = {}, {}
  for data, value, score in shown do
    items[#items + 1], seconds[#items + 1] = data, self.second(data, value, score)
  end
  if self.has_second then return items, seconds end
  return items
end

-- Looks up items, and returns the result of pick() for each at the same index, or nil if the item is absent.
local function find(self, items, pick)
  local count, named = names(items)
  local shown = gather(self, function(see, user) return call(self, "collection_find", self.TYPE, count, named, see, user) end)
  local results = {}
  for i = 1, count do
    local data, value, score, expire_at_ms = shown()
    results[i] = data and pick(data, value, score, expire_at_ms) or nil
  end
  return results
end

local function add(self, flags, count, elements)
  return write(function(done) return call(self, "collection_add", self.TYPE, count, elements, flags, done) end)
end

-- The methods of every collection.

local Any = {}

function Any.second() end

function Any:count()
  local length = ffi.new("uint64_t[1]")
  check(call(self, "collection_length", self.TYPE, length))
  return tonumber(length[0])
end

-- Deletes the key.
function Any:clear()
  if self.holder.what == "batch" or self:count() > 0 then self.holder:delete(self.key) end -- count() refuses another type
end

-- Returns up to `count` distinct random elements, in lists as range() does. A negative count returns that many, which
-- may repeat.
function Any:sample(count)
  return listed(self, show(self, "collection_sample", in_range("count", count, "int64_t")))
end

-- Reads the whole collection, or a range of a list or sorted set, atomically. Returns a list, and a second list of
-- values or scores. A range has one of rank, score and bytes, each as { min, max } with nil for an open end. It may
-- also have reverse, without_min, without_max, offset and limit.
function Any:range(which)
  return listed(self, show(self, "collection_range", range_of(which)))
end

-- The methods of hashes, sets and sorted sets.

local Named = {}

function Named:exists(name)
  return self:exists_many({ bytes(name) })[1] == true
end

-- Returns a table with true at the index of each item that exists.
function Named:exists_many(items)
  return find(self, items, function() return true end)
end

-- False if there was none.
function Named:delete(name)
  return self:delete_many { bytes(name) } > 0
end

-- Deletes several elements, and returns how many of them existed.
function Named:delete_many(items)
  local count, named = names(items)
  return write(function(done) return call(self, "collection_remove", self.TYPE, count, named, done) end).removed
end

-- Iterates: `for field, value in hash:pairs()` or `for member in set:pairs()`.
function Named:pairs()
  local cursor, shown, is_last = ffi.new("uint64_t[1]"), terms.unpacked "", false
  local function step(see, user) return call(self, "collection_walk", self.TYPE, cursor, WALK_STEP, see, user) end
  return function()
    while true do
      local data, value = shown()
      if data or is_last then return data, self.second(data, value) end
      shown = gather(self, step)
      is_last = cursor[0] == 0
    end
  end
end

-- The methods of hashes and sorted sets.

local Mapping = { has_second = true }

function Mapping:get(name)
  return self:mget({ bytes(name) })[1]
end

-- Reads several values atomically. Returns a table with the same indexes, with nil for absent names.
function Mapping:mget(items)
  return find(self, items, self.second)
end

-- Takes the options of mset(). Returns false if `only` did not hold, a score is unchanged, or the expiry is in the
-- past.
function Mapping:set(name, value, options)
  local done = self:mset({ [bytes(name)] = value or error("there is nothing to set: see delete()", 2) }, options)
  return done.added + done.updated > 0
end

-- The methods of sorted sets and lists.

local Ordered = {}

function Ordered:count(which)
  local count = ffi.new("uint64_t[1]")
  check(call(self, "collection_range", self.TYPE, range_of(which), nil, nil, count))
  return tonumber(count[0])
end

-- Removes a range, and returns it as range() does.
function Ordered:take(which)
  return listed(self, show(self, "collection_take", range_of(which)))
end

-- Removes a range, and returns its length.
function Ordered:delete_range(which)
  return write(function(done) return call(self, "collection_take", self.TYPE, range_of(which), nil, nil, done) end).removed
end

-- Iterates over a copy of a range: `for member, score in sorted_set:pairs(which)` or `for i, element in
-- list:pairs(which)`.
function Ordered:pairs(which)
  local shown, count = show(self, "collection_range", range_of(which)), 0
  return function()
    local data, _, score = shown()
    if self.has_second or not data then return data, score end
    count = count + 1
    return count, data
  end
end

-- The methods of sets and sorted sets. Sources are a collection of the same keyspace, a key, or a list of these. Sorted
-- sets have the options weights (one for each source; members of a set have the score 1) and aggregate ("sum", "min",
-- "max" or "count").

local Combined = {}

-- The collection itself is the target if there is an outcome, otherwise the first source.
local function combine(self, kind, sources, options, see, user, outcome)
  options = checked(options, SCORING_OPTIONS)
  local _, _, rows = keys_of(self, sources)
  table.insert(rows, outcome and #rows + 1 or 1, slice(self.key, self.holder.number))
  local count, keys, weights = outcome and #rows - 1 or #rows, new_keys(rows), options.weights
  if weights and #weights ~= count then error(("there are %d weights for %d sets"):format(#weights, count), 0) end
  local chosen = new_combinations { {
    struct_size = ffi.sizeof("blitzdb_combine_options"), type = self.TYPE, target = outcome and keys + count,
    kind = number_of(COMBINATIONS, kind, "combination"), aggregate = number_of(AGGREGATES, options.aggregate, "aggregate"),
    weights = weights and ffi.string(ffi.new("double[?]", count, weights), 8 * count),
  } }
  local lib, handle = self.holder:enter()
  return lib, lib.blitzdb_combine(handle, count, keys, chosen, see, user, outcome)
end

-- union(), intersection() and difference() return lists as range() does.
for kind in pairs(COMBINATIONS) do
  Combined[kind] = function(self, others, options)
    return listed(self, gather(self, function(see, user) return combine(self, kind, others, options, see, user) end))
  end
end

-- Stores the "union", "intersection" or "difference" of the sources here, and returns its length.
function Combined:store(kind, sources, options)
  return write(function(done) return combine(self, kind, sources, options, nil, nil, done) end).length
end

-- The methods that a database, a transaction and a batch share. Each of them has its core, the number of its keyspace,
-- and enter(), which returns the library and the handle if the handle may be used.
local Holder = {}

-- Creates a type with the methods of its parts, where later parts override earlier ones, and adds Holder:as_NAME(key).
local function class(name, ...)
  local made = { TYPE = TYPES[name] }
  made.__index = made
  for _, part in ipairs { Any, ... } do
    for method, body in pairs(part) do made[method] = body end
  end
  Holder["as_" .. name] = function(holder, key) return setmetatable({ holder = holder, key = bytes(key) }, made) end
  return made
end

local Hash = class("hash", Named, Mapping)

function Hash.second(_, value)
  return value
end

-- Unlike exists_many(), this does not copy the value.
function Hash:exists(field)
  local lib, status = call(self, "hash_get", bytes(field), #field, nil, 0, nil)
  return status == BUFFER_TOO_SMALL or found(lib, status)
end

-- Sets a table of fields, and returns a table with added, updated, removed and length. Options: only ("new",
-- "existing"), expire_at_ms, keep_ttl.
function Hash:mset(items, options)
  options = options or {}
  local flags, rows = conditions(options, FIELD_OPTIONS) + (options.keep_ttl and KEEP_EXPIRY or 0), {}
  local at_ms = in_range("expire_at_ms", options.expire_at_ms or 0, "int64_t")
  for field, value in pairs(items) do
    rows[#rows + 1] = { data = bytes(field), size = #field, value = bytes(value), value_size = #value, expire_at_ms = at_ms }
  end
  return add(self, flags, #rows, new_elements(rows))
end

-- Sets a table of fields with one time to live. Returns false, and sets none, unless the option `only` holds for all.
function Hash:set_and_expire(items, ttl_ms, options)
  local flags, rows = conditions(options), {}
  in_range("ttl_ms", ttl_ms, "int64_t")
  for field, value in pairs(items) do
    rows[#rows + 1] = { data = bytes(field), size = #field, value = bytes(value), value_size = #value }
  end
  return took_place(call(self, "hash_set_and_expire", #rows, new_elements(rows), flags, ttl_ms, EXPIRE_FROM_NOW, nil))
end

local function values_of(shown, count)
  local values = {}
  for i = 1, count do values[i] = select(2, shown()) end
  return values
end

-- Returns values as mget() does, and sets their time to live in the same step. false removes the expiry.
function Hash:get_and_expire(fields, ttl_ms)
  local time_ms, count, named = ttl_ms and in_range("ttl_ms", ttl_ms, "int64_t") or 0, names(fields)
  return values_of(gather(self, function(see, user)
    return call(self, "hash_get_and_expire", count, named, time_ms, ttl_ms and EXPIRE_FROM_NOW or 0, see, user, nil)
  end), count)
end

-- Returns values as mget() does, and removes the fields in the same step.
function Hash:get_and_delete(fields)
  local count, named = names(fields)
  return values_of(gather(self, function(see, user) return call(self, "hash_get_and_del", count, named, see, user, nil) end), count)
end

-- Adds to an integer, and returns the sum. An absent field counts as 0.
function Hash:increment(field, delta)
  local sum = ffi.new("int64_t[1]")
  check(call(self, "hash_increment", bytes(field), #field, in_range("delta", delta or 1, "int64_t"), sum))
  return exact(sum[0])
end

function Hash:increment_double(field, delta)
  local sum = ffi.new("double[1]")
  check(call(self, "hash_increment_double", bytes(field), #field, delta, sum))
  return sum[0]
end

-- Adds to a number with the precision and formatting of Redis's HINCRBYFLOAT, and returns the sum as a string.
function Hash:increment_decimal(field, delta)
  return terms.increment_decimal(delta, function(...) return call(self, "hash_increment_decimal", bytes(field), #field, ...) end)
end

local function expire(self, fields, time_ms, flags)
  local count, named = names(fields)
  local numbers, results = ffi.new("int32_t[?]", count), {}
  check(call(self, "hash_expire_at", count, named, in_range("the time", time_ms, "int64_t"), flags, numbers, nil))
  for i = 1, count do results[i] = FIELD_RESULTS[numbers[i - 1]] end
  return results
end

-- Makes a list of fields expire after some milliseconds, and returns one of FIELD_RESULTS for each. The option `only`
-- is a condition on the current expiry of each field.
function Hash:expire(fields, ttl_ms, options)
  return expire(self, fields, ttl_ms, conditions(options) + EXPIRE_FROM_NOW)
end

-- Works like expire(), with a Unix time. 0 without `only` removes the expiry.
function Hash:expire_at(fields, expire_at_ms, options)
  return expire(self, fields, expire_at_ms, conditions(options))
end

function Hash:persist(fields)
  return expire(self, fields, 0, 0)
end

-- Returns the expiry of each field as a Unix time: 0 if it has none, and nil if the field is absent.
function Hash:expire_times(fields)
  return find(self, fields, function(_, _, _, expire_at_ms) return expire_at_ms end)
end

local Set = class("set", Named, Combined)

-- Adds a member. Returns false if it already existed.
function Set:add(member)
  return self:add_many { bytes(member) } > 0
end

-- Adds members, and returns how many of them are new.
function Set:add_many(members)
  return add(self, 0, names(members)).added
end

-- Removes and returns a random member, or nil.
function Set:pop()
  return self:pop_many(1)[1]
end

function Set:pop_many(count)
  in_range("count", count, "uint64_t")
  return listed(self, gather(self, function(see, user) return call(self, "set_pop", count, see, user, nil) end))
end

-- Moves a member to another set. Returns false if this set does not contain it.
function Set:move(to, member)
  to = key_of(self, to)
  return found(call(self, "set_move", to, #to, bytes(member), #member, nil))
end

local SortedSet = class("sorted_set", Named, Mapping, Ordered, Combined)

function SortedSet.second(_, _, score)
  return score
end

-- Sets a table of members and scores, and returns what Hash:mset() does. The option `only` may also be "greater" or
-- "less".
function SortedSet:mset(items, options)
  local rows = {}
  for member, score in pairs(items) do
    rows[#rows + 1] = { data = bytes(member), size = #member, score = of_type("number", score) }
  end
  return add(self, conditions(options), #rows, new_elements(rows))
end

-- Adds to a score, and returns the sum, or nil if `only` did not hold.
function SortedSet:increment(member, delta, options)
  local sum = ffi.new("double[1]")
  return took_place(call(self, "sorted_set_increment", bytes(member), #member, delta or 1, conditions(options), sum, nil))
    and sum[0] or nil
end

-- Returns the rank of a member, or nil. Options: reverse.
function SortedSet:rank(member, options)
  local rank, flags = ffi.new("uint64_t[1]"), checked(options, RANK_OPTIONS).reverse and RANGE_FLAGS.reverse or 0
  return found(call(self, "sorted_set_rank", bytes(member), #member, flags, rank, nil)) and tonumber(rank[0]) + 1 or nil
end

-- Becomes a range of another sorted set, and returns its length.
function SortedSet:store_range(source, which)
  local keys, range = select(2, keys_of(self, { source, self })), range_of(which)
  return write(function(done) return call_on_keys(self, "sorted_set_store_range", keys, keys + 1, range, done) end).length
end

function SortedSet:pop_min(count)
  return self:take { limit = count or 1 }
end

function SortedSet:pop_max(count)
  return self:take { limit = count or 1, reverse = true }
end

-- An end of a list is "head" or "tail"; pushes and pops are at the tail unless it is named.
local List = class("list", Ordered)

function List:get(index)
  return self:range({ rank = { in_range("index", index, "int64_t"), index } })[1]
end

-- Replaces an element. Returns false if there is no such index.
function List:set(index, item)
  local lib, status = call(self, "list_set", position(index), bytes(item), #item)
  return status ~= OUT_OF_RANGE and found(lib, status)
end

-- Returns the indexes of an element. Options: rank (the first match to return; a negative one searches from the tail),
-- scan_max (the greatest number of elements to compare).
function List:find(item, options)
  options = checked(options, FIND_OPTIONS)
  local rank, scan_max = in_range("rank", options.rank or 1, "int64_t"), in_range("scan_max", options.scan_max or 0, "uint64_t")
  local indexes, pack = {}, self.holder.core.lib.blitzdb_pack_list_index
  for _, _, index in gather(self, function(_, user) return call(self, "list_find", bytes(item), #item, rank, scan_max, pack, user) end) do
    indexes[#indexes + 1] = index + 1
  end
  return indexes
end

function List:push(item, side, options)
  return self:push_many({ bytes(item) }, side, options)
end

-- Adds the items in order, and returns the length. With the option only = "existing", an absent key is not created.
function List:push_many(items, side, options)
  local at, flags, count, named = number_of(ENDS, side or "tail", "end"), conditions(options), names(items)
  return write(function(done) return call(self, "list_push_many", at, count, named, flags, done) end).length
end

function List:pop(side)
  return self:pop_many(1, side)[1]
end

function List:pop_many(count, side)
  local reverse = number_of(ENDS, side or "tail", "end") == ENDS.tail
  return self:take { limit = in_range("count", count, "uint64_t"), reverse = reverse }
end

-- Inserts before an index, or at the nearest end.
function List:insert(index, item)
  check(call(self, "list_splice", position(index), position(index), 1, new_elements { slice(item) }, nil))
end

-- Inserts next to the first element that equals the pivot, by default before it. Returns false if there is none.
function List:insert_beside(pivot, item, side)
  return took_place(call(self, "list_insert", number_of(ENDS, side, "end"), bytes(pivot), #pivot, bytes(item), #item, nil))
end

-- Removes equal elements and returns their number: all, the first `count`, or the last ones if `count` is negative.
function List:remove(item, count)
  count = in_range("count", count or 0, "int64_t")
  return write(function(done) return call(self, "list_remove", count, bytes(item), #item, done) end).removed
end

-- Keeps only the elements from `first` to `last`, inclusive.
function List:trim(first, last)
  check(call(self, "list_trim", position(first), position(last), nil))
end

-- Moves an element, by default from this head to the tail of `to`. Returns the element, or nil.
function List:move(to, side, to_side)
  to, side, to_side = key_of(self, to), number_of(ENDS, side, "end"), number_of(ENDS, to_side or "tail", "end")
  return (gather(self, function(see, user) return call(self, "list_move", side, to, #to, to_side, see, user, nil) end)())
end

-- The other types are made in their own files, from these parts.
local parts = {
  call = call, call_on_keys = call_on_keys, conditions = conditions, gather = gather, keys_of = keys_of, names = names,
  new_keys = new_keys, position = position, slice = slice, write = write,
}

local function add_class(name, made)
  made.__index, made.TYPE = made, TYPES[name]
  Holder["as_" .. name] = function(holder, key) return setmetatable({ holder = holder, key = bytes(key) }, made) end
  return made
end

add_class("stream", require("blitzdb.streams").make_class(parts)).count = Any.count
add_class("json", require("blitzdb.json").make_class(parts))
add_class("bitmap", require "blitzdb.bitmap"(parts))
add_class("hyperloglog", require "blitzdb.hyperloglog"(parts))

local Geo = add_class("geo", require "blitzdb.geo"(parts))
Geo.TYPE, Geo.count, Geo.clear, Geo.second = TYPES.sorted_set, Any.count, Any.clear, Any.second
for name, method in pairs(Named) do Geo[name] = method end

-- These methods work on keys of any type.

-- Returns the type of a key: "string", "hash", "set", "zset", "list", "stream" or "ReJSON-RL", or nil if it is absent.
function Holder:type_of(key)
  local number = ffi.new("uint32_t[1]")
  check(call({ holder = self, key = bytes(key) }, "type_of", number))
  return number[0] ~= 0 and ffi.string(self.core.lib.blitzdb_type_name(number[0])) or nil
end

-- copy() and rename() keep the expiry. They return false if the key is absent, or if `to` exists without the option
-- replace. The option keyspace selects the keyspace of `to`.
for name, flags in pairs { copy = 0, rename = COPY_MOVE } do
  Holder[name] = function(self, key, to, options)
    options = checked(options, COPY_OPTIONS)
    local source = new_keys { slice(key, self.number) }
    local target = new_keys { slice(to, in_range("keyspace", options.keyspace or self.number, "uint32_t")) }
    local lib, handle = self:enter()
    return took_place(lib, lib.blitzdb_copy(handle, source, target, flags + (options.replace and COPY_REPLACE or 0)))
  end
end

return Holder
