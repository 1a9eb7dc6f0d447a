-- The helpers of every call. They check arguments, and turn statuses into results or errors.
local ffi = require "ffi"

local OK, NOT_FOUND, CONDITION_FAILED, INVALID = 0, -1, -2, -4
local ABSENT = 0xffffffff -- the size of an element that is not there
local DECIMAL_BYTES = 5120 -- BLITZDB_DECIMAL_SIZE_MAX
-- The library's own words for INVALID are about arguments of C.
local INVALID_TEXT = "an argument is out of range, or the call is not possible here"
local BATCH_READS = "a batch runs at its commit, so it cannot return data: use a transaction or a section"

local function number_of(names, name, what)
  if name == nil then return 0 end
  return names[name] or error(("no such %s: %s"):format(what, tostring(name)), 3)
end

-- Options that a call does not have are refused: a misspelt ttl_ms that nobody reads would let a key stay for ever.

local function plain(name)
  return (name:lower():gsub("_", ""))
end

local function same_at_start(one, other)
  local same = 0
  while same < #one and one:byte(same + 1) == other:byte(same + 1) do same = same + 1 end
  return same
end

-- The name that begins most like this one, or nil.
local function nearest(name, names)
  local best, most = nil, 1
  for _, candidate in ipairs(names) do
    local same = same_at_start(plain(name), plain(candidate))
    if same > most then best, most = candidate, same end
  end
  return best
end

local function check_options(options, names)
  if type(options) ~= "table" then error("options are a table, not " .. type(options), 3) end
  for name in pairs(options) do
    name = tostring(name)
    if not names[name] then
      local meant = nearest(name, names)
      error(("there is no option %s%s (the options are %s)"):format(name,
        meant and (": did you mean %s?"):format(meant) or "", table.concat(names, ", ")), 3)
    end
  end
end

local function checked(options, names)
  if options ~= nil then check_options(options, names) end
  return options or {}
end

local function of_type(wanted, given)
  return type(given) == wanted and given or error(("a %s is needed, not %s"):format(wanted, type(given)), 3)
end

-- Returns a list. A table that has only names would otherwise count as an empty list. `n` is that of table.pack().
local function list_of(given)
  if #given == 0 and next(given) ~= nil and given.n ~= 0 then
    error("a list is needed, not a table with " .. tostring((next(given))), 3)
  end
  return given
end

local function flags_of(names, options)
  local flags = 0
  for name, flag in pairs(names) do flags = flags + (options[name] and flag or 0) end
  return flags
end

-- A list of names in which one can be looked up, too.
local function option_names(text)
  local names = {}
  for name in text:gmatch("%S+") do
    names[#names + 1] = name
    names[name] = true
  end
  return names
end

local function bytes(data)
  if type(data) == "string" then return data end
  error("keys and values are strings, not " .. type(data), 3)
end

-- The first integer of a type of C, and the one behind its last; both are exact.
local RANGES = {
  int32_t = { -2 ^ 31, 2 ^ 31 }, uint32_t = { 0, 2 ^ 32 }, int64_t = { -2 ^ 63, 2 ^ 63 }, uint64_t = { 0, 2 ^ 64 },
}

local function fits(number, type_name)
  if type(number) == "number" then
    local range = RANGES[type_name]
    return number >= range[1] and number < range[2] and number == math.floor(number)
  end
  if not ffi.istype("int64_t", number) and not ffi.istype("uint64_t", number) then return false end
  local converted = ffi.cast(type_name, number)
  return converted == number and (converted < 0) == (number < 0)
end

-- The number, which must be an integer of this type: the FFI would cut it off.
local function in_range(what, number, type_name)
  if fits(number, type_name) then return number end
  error(("%s is no integer, or out of range: %s"):format(what, tostring(number)), 3)
end

-- Errors.

local Error = {}
Error.__index = Error
function Error.__tostring(self)
  return self.detail ~= "" and self.text .. ": " .. self.detail or self.text
end

local function raise(fields)
  fields.detail = fields.detail or ""
  error(setmetatable(fields, Error), 0)
end

-- The handles of the transactions, batches and sections that are open, by their objects.
local scoped = {}

-- Returns the reason if one of these handles has just refused a call.
local function refusal()
  for scope, handle in pairs(scoped) do
    local reason = scope.lib.blitzdb_handle_error(handle)
    if reason ~= nil then return ffi.string(reason) end
  end
end

local function fail(lib, status, detail, more)
  local fields = more or {}
  fields.status = status
  fields.name = ffi.string(lib.blitzdb_status_name(status))
  fields.text = status == INVALID and INVALID_TEXT or ffi.string(lib.blitzdb_status_text(status))
  fields.detail = status == INVALID and refusal() or detail and ffi.string(detail.text)
  fields.errno = detail and detail.system_errno or 0
  raise(fields)
end

local function refuse(text)
  raise { status = INVALID, name = "INVALID", text = text, errno = 0 }
end

local function check(lib, status)
  if status ~= OK then fail(lib, status) end
end

-- Whether the call found its key.
local function found(lib, status)
  if status == OK then return true end
  if status == NOT_FOUND then return false end
  fail(lib, status)
end

-- Whether the call found its key, and its condition held.
local function took_place(lib, status)
  return status ~= CONDITION_FAILED and found(lib, status)
end

-- A number of Lua if it is exact, otherwise the int64_t.
local function exact(number)
  local converted = tonumber(number)
  return math.abs(converted) <= 2 ^ 53 and converted == number and converted or number
end

-- Returns a function that builds an array of structures from tables of their fields. Strings are copied to the end of
-- the array, so that they live as long as it does.
local function array_of(name)
  local array_type, size = ffi.typeof(name .. "[?]"), ffi.sizeof(name)
  return function(rows)
    local total = 0
    for _, row in ipairs(rows) do
      for _, value in pairs(row) do total = total + (type(value) == "string" and #value or 0) end
    end
    local array = array_type(#rows + math.ceil(total / size))
    local at = ffi.cast("char *", array + #rows)
    for i, row in ipairs(rows) do
      for field, value in pairs(row) do
        if type(value) == "string" then
          ffi.copy(at, value, #value)
          value, at = ffi.cast("void *", at), at + #value
        end
        array[i - 1][field] = value
      end
    end
    return array
  end
end

-- Returns a structure that begins with its size.
local function structure(name, fields)
  fields.struct_size = ffi.sizeof(name)
  return ffi.new(name, fields)
end

-- Copies what the library allocated, and gives it back.
local function take(lib, handle, memory, size)
  local copy = ffi.string(memory[0], size[0])
  lib.blitzdb_free(handle, memory[0])
  return copy
end

-- Returns the option ttl_ms, or 0 without it.
local function ttl_of(options)
  if options.ttl_ms and in_range("ttl_ms", options.ttl_ms, "int64_t") <= 0 then
    refuse(("ttl_ms is %s: it is 1 at least; without it the key stays"):format(tostring(options.ttl_ms)))
  end
  return options.ttl_ms or 0
end

local in_use = {} -- the garbage collector follows no C pointer

-- Returns the status of call(...), and keeps a table alive meanwhile because a structure points to what it holds.
local function holding(kept, call, ...)
  in_use[kept] = true
  local status = call(...)
  in_use[kept] = nil
  return status
end

-- Returns a number as text that keeps its value, and a string as it is.
local function number_as_text(given)
  if ffi.istype("int64_t", given) or ffi.istype("uint64_t", given) then return (tostring(given):gsub("U?LL", "")) end
  if type(given) ~= "number" then return bytes(given) end
  if given == math.floor(given) and math.abs(given) < 2 ^ 63 then return ("%.0f"):format(given) end
  local short = ("%.15g"):format(given)
  return tonumber(short) == given and short or ("%.17g"):format(given)
end

-- Makes one of the calls of decimal.h, which take and return numbers as text. run() gets its last four arguments.
local function increment_decimal(delta, run)
  local sum, size = ffi.new("char[?]", DECIMAL_BYTES), ffi.new("size_t[1]")
  delta = number_as_text(delta)
  check(run(delta, #delta, sum, size))
  return ffi.string(sum, size[0])
end

-- Returns an iterator over packed elements. It yields data, value, score and expiry, or false for an absent element.
local function unpacked(copy)
  local head, at = ffi.new("blitzdb_packed_element"), 0
  return function()
    if at >= #copy then return nil end
    ffi.copy(head, ffi.cast("const char *", copy) + at, ffi.sizeof(head))
    at = at + ffi.sizeof(head)
    if head.size == ABSENT then return false end
    local first, middle, last = at + 1, at + head.size, at + head.size + head.value_size
    at = last + -last % 8
    return copy:sub(first, middle), copy:sub(middle + 1, last), head.score, tonumber(head.expire_at_ms)
  end
end

-- Returns the status of the call in run(user), and an iterator over the elements that it packed.
local function shown_by(lib, handle, run)
  local packed = ffi.new("blitzdb_packed_elements", handle)
  local status = run(packed)
  local is_copied, copy = pcall(ffi.string, packed.data, packed.size)
  lib.blitzdb_free(handle, packed.data)
  if not is_copied then error(copy, 0) end
  return packed.status ~= OK and packed.status or status, unpacked(copy)
end

return {
  number_of = number_of, check_options = check_options, option_names = option_names, bytes = bytes, in_range = in_range,
  fail = fail, refuse = refuse, check = check, found = found, took_place = took_place, exact = exact,
  checked = checked, of_type = of_type, list_of = list_of, flags_of = flags_of, unpacked = unpacked, shown_by = shown_by,
  BATCH_READS = BATCH_READS, scoped = scoped, array_of = array_of, structure = structure,
  increment_decimal = increment_decimal, holding = holding, take = take, ttl_of = ttl_of, number_as_text = number_as_text,
}
