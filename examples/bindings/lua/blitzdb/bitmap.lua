--[[ Strings as arrays of bits, or of small integers, built with the helpers of collections.lua.

Offsets count from 0, as in Redis: bit 0 is the highest bit of the first byte. Bits after the end are 0. A range is a
table of first, last (which is included) and unit ("byte" or "bit"); negative positions count from the end.
]]
local ffi = require "ffi"
local terms = require "blitzdb.terms"
local in_range, number_of, checked, check, found = terms.in_range, terms.number_of, terms.checked, terms.check, terms.found

local BITMAP_FLAGS = { in_bits = 1, open_end = 2 }
local BITMAP_OPERATIONS = { ["and"] = 0, ["or"] = 1, xor = 2, ["not"] = 3, one = 4, diff = 5, diff1 = 6, andor = 7 }
local BITFIELD_OPERATIONS = { get = 0, set = 1, increment = 2 }
local OVERFLOWS = { wrap = 0, saturate = 1, fail = 2 }
local BITS = { [0] = 0, [1] = 1, [false] = 0, [true] = 1 }
local UNITS = { byte = 0, bit = BITMAP_FLAGS.in_bits }
local RANGE_OPTIONS = terms.option_names "first last unit"
local FIELD_OPTIONS = terms.option_names "type offset set increment overflow"

local function bit_of(bit)
  return BITS[bit] or error("a bit is 0, 1 or a boolean, not " .. tostring(bit), 3)
end

local function range_of(range)
  range = checked(range, RANGE_OPTIONS)
  return terms.structure("blitzdb_bitmap_range", {
    first = in_range("first", range.first or 0, "int64_t"), last = in_range("last", range.last or 0, "int64_t"),
    flags = number_of(UNITS, range.unit, "unit") + (range.last and 0 or BITMAP_FLAGS.open_end),
  })
end

local function field_of(it)
  local sign, digits = tostring(checked(it, FIELD_OPTIONS).type):match "^([iu])([1-9]%d?)$"
  if not sign or tonumber(digits) > (sign == "i" and 64 or 63) then
    error("the type of a bit field is i1 to i64 or u1 to u63, not " .. tostring(it.type), 3)
  end
  if it.set and it.increment then error("an operation has either set or increment, not both", 3) end
  return {
    operation = BITFIELD_OPERATIONS[it.set and "set" or it.increment and "increment" or "get"],
    overflow = number_of(OVERFLOWS, it.overflow, "overflow"), width = tonumber(digits), is_signed = sign == "i" and 1 or 0,
    offset = in_range("offset", it.offset, "uint64_t"), value = in_range("the value", it.set or it.increment or 0, "int64_t"),
  }
end

return function(parts)
  local Bitmap, call = {}, parts.call

  -- Returns true if the bit is set.
  function Bitmap:get(offset)
    local bit = ffi.new("int[1]")
    found(call(self, "bitmap_get", in_range("offset", offset, "uint64_t"), bit))
    return bit[0] == 1
  end

  -- Sets a bit, or clears it if `bit` is false or 0. Returns true if it was set before.
  function Bitmap:set(offset, bit)
    local previous = ffi.new("int[1]")
    check(call(self, "bitmap_set", in_range("offset", offset, "uint64_t"), bit_of(bit == nil or bit), previous, nil))
    return previous[0] == 1
  end

  -- Returns the number of bits that are set.
  function Bitmap:count(range)
    local count = ffi.new("uint64_t[1]")
    found(call(self, "bitmap_count", range_of(range), count))
    return tonumber(count[0])
  end

  -- Returns the offset of the first bit with this value, or nil.
  function Bitmap:find(bit, range)
    local offset = ffi.new("int64_t[1]")
    found(call(self, "bitmap_find", bit_of(bit), range_of(range), offset))
    return offset[0] >= 0 and tonumber(offset[0]) or nil
  end

  -- Replaces the bitmap with a combination of the sources, as Redis's BITOP does, and returns its size in bytes.
  function Bitmap:store(operation, sources)
    local number, count, keys = number_of(BITMAP_OPERATIONS, operation or false, "operation"), parts.keys_of(self, sources)
    local _, target = parts.keys_of(self, self)
    return parts.write(function(done)
      return parts.call_on_keys(self, "bitmap_combine", number, count, keys, target, nil, done)
    end).length
  end

  -- Reads and changes integers of any width atomically, and returns one result for each operation.
  -- { type = "u8", offset = 0 } returns the field. With `set` it returns the previous value, and with `increment` the sum.
  -- `overflow` is "wrap" (the default), "saturate", or "fail", which skips the operation and returns false.
  function Bitmap:fields(operations)
    local count, is_read, values = #operations, true, {}
    if count == 0 and next(operations) then error("fields() takes a list of operations", 2) end
    local fields, results = ffi.new("blitzdb_bitfield[?]", count), ffi.new("blitzdb_bitfield_result[?]", count)
    for i = 1, count do
      fields[i - 1] = field_of(operations[i])
      is_read = is_read and fields[i - 1].operation == BITFIELD_OPERATIONS.get
    end
    if is_read then
      found(call(self, "bitmap_get_fields", count, fields, results))
    else
      check(call(self, "bitmap_update_fields", count, fields, results, nil))
    end
    for i = 1, count do values[i] = results[i - 1].overflowed == 0 and terms.exact(results[i - 1].value) end
    return values
  end

  return Bitmap
end
