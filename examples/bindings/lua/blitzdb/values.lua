-- Calls on the whole value of a key: sort, dump and restore.
local ffi = require "ffi"
local terms = require "blitzdb.terms"
local bytes, in_range, checked, check = terms.bytes, terms.in_range, terms.checked, terms.check

local FAR = 2 ^ 53 -- beyond the end of any collection
local SORT_FLAGS = { descending = 1, alpha = 2 }
local SORT_OPTIONS = terms.option_names "by get reverse alpha offset limit"
local RESTORE_OPTIONS = terms.option_names "replace ttl_ms expire_at_ms"

local new_elements, new_keys = terms.array_of "blitzdb_element", terms.array_of "blitzdb_key"

-- Calls blitzdb_sort(), and returns the status.
local function sort(lib, handle, key, options, target, see, user, outcome)
  local rows, limit = {}, in_range("limit", options.limit or FAR, "uint64_t")
  for i, pattern in ipairs(terms.of_type("table", options.get or {})) do rows[i] = { data = bytes(pattern), size = #pattern } end
  local fields = {
    flags = terms.flags_of(SORT_FLAGS, { descending = options.reverse, alpha = options.alpha }), target = target,
    by = options.by and bytes(options.by), by_size = options.by and #options.by, get = new_elements(rows), get_count = #rows,
    offset = limit == 0 and FAR or in_range("offset", options.offset or 0, "uint64_t"), limit = limit, -- 0 would mean all
  }
  return terms.holding(fields, lib.blitzdb_sort, handle, bytes(key), #key, terms.structure("blitzdb_sort_options", fields),
    see, user, outcome)
end

local Values = {}

-- Returns the elements of a list, set or sorted set, sorted as numbers or, with the option `alpha`, as bytes. `by` is a
-- pattern for the weight of each element, such as "weight:*" or "user:*->age". `get` is a list of patterns for what is
-- returned, where "#" is the element; a pattern that finds nothing gives false. Other options: reverse, offset, limit.
function Values:sort(key, options)
  options = checked(options, SORT_OPTIONS)
  local items, lib, handle = {}, self:enter()
  local status, shown = terms.shown_by(lib, handle, function(user)
    return sort(lib, handle, key, options, nil, lib.blitzdb_pack_element, user, nil)
  end)
  check(lib, status)
  for item in shown do items[#items + 1] = item end
  return items
end

-- Stores the result of sort() as a list under the key `to`, and returns its length.
function Values:sort_into(key, to, options)
  local target, done = new_keys { { data = bytes(to), size = #to, keyspace = self.number } }, ffi.new("blitzdb_outcome")
  local lib, handle = self:enter()
  check(lib, sort(lib, handle, key, checked(options, SORT_OPTIONS), target, nil, nil, done))
  return tonumber(done.length)
end

-- Returns the value of a key in the format of Redis's DUMP, without its expiry, or nil.
function Values:dump(key)
  local memory, size, lib, handle = ffi.new("void *[1]"), ffi.new("size_t[1]"), self:enter()
  return terms.found(lib, lib.blitzdb_dump(handle, bytes(key), #key, nil, memory, size, nil))
    and terms.take(lib, handle, memory, size) or nil
end

-- Gives a key the value of a dump; false if the key exists. Options: replace, ttl_ms, expire_at_ms.
function Values:restore(key, payload, options)
  options = checked(options, RESTORE_OPTIONS)
  local chosen = terms.structure("blitzdb_restore_options", {
    replace = options.replace and 1 or 0, ttl_ms = terms.ttl_of(options),
    expire_at_ms = in_range("expire_at_ms", options.expire_at_ms or 0, "int64_t"),
  })
  local lib, handle = self:enter()
  return terms.took_place(lib, lib.blitzdb_restore(handle, bytes(key), #key, bytes(payload), #payload, chosen, nil))
end

return Values
