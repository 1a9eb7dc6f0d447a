--[[ The methods of streams, built with the helpers of collections.lua.

An id is a text such as "1700000000000-0"; an entry is { id = ..., fields = { name = value, ... } }.
]]
local ffi = require "ffi"
local terms = require "blitzdb.terms"
local bytes, in_range, option_names, structure = terms.bytes, terms.in_range, terms.option_names, terms.structure

local STREAM_FLAGS = { given_id = 2, max_length = 8, min_id = 16, again = 512, at_end = 1024, reverse = 32768, up_to = 65536 }
local APPEND_OPTIONS, TRIM_OPTIONS = option_names "id max_length min_id", option_names "max_length min_id"
local RANGE_OPTIONS, READ_OPTIONS = option_names "min max reverse limit", option_names "again limit"
local GROUP_OPTIONS = option_names "at_end"

local function text_of(id)
  return (("%s-%s"):format(tostring(id.ms), tostring(id.sequence)):gsub("ULL", ""))
end

local function id_of(text)
  local id, part = ffi.new("blitzdb_stream_id"), "ms"
  for sign in bytes(text or ""):gmatch "[%d-]" do
    if sign == "-" then part = "sequence" else id[part] = id[part] * 10 + tonumber(sign) end
  end
  return (not text or text_of(id) == text) and id or error(text .. ' is no id, such as "5-0"', 3)
end

-- Returns the flags that the options name, together with the flag `more`.
local function flags_of(options, more)
  local flags = more and STREAM_FLAGS[more] or 0
  for name, flag in pairs(STREAM_FLAGS) do flags = flags + (options[name] and flag or 0) end
  return flags
end

local function options_of(options)
  return structure("blitzdb_stream_options", {
    flags = flags_of(options, options.id and "given_id"), id = id_of(options.id), min_id = id_of(options.min_id),
    max_length = in_range("max_length", options.max_length or 0, "uint64_t"),
  })
end

-- Reads what blitzdb_pack_stream_entry() has packed, up to a limit.
local function entries_of(shown, limit)
  local found, id = {}, ffi.new("blitzdb_stream_id")
  while #found ~= limit do
    local head, _, count = shown()
    if not head then break end
    ffi.copy(id, head, #head)
    found[#found + 1] = { id = text_of(id), fields = {} }
    for _ = 1, count do
      local name, value = shown()
      found[#found].fields[name] = value
    end
  end
  return found
end

local function make_class(parts)
  local call, gather, checked, array_of = parts.call, parts.gather, terms.checked, terms.array_of
  local Stream = {}
  local new_elements, new_groups = array_of "blitzdb_element", array_of "blitzdb_stream_group"
  local new_readers = array_of "blitzdb_stream_reader"

  local function entries(self, limit, limited, run)
    if limit == 0 then return {} end -- to the library, 0 would mean all
    limited.limit = in_range("limit", limit or 0, "uint64_t")
    return entries_of(gather(self, run))
  end

  -- Adds an entry with its fields sorted by name, then trims, and returns the id. Options: id, max_length, min_id.
  function Stream:append(fields, options)
    local rows, done = {}, ffi.new("blitzdb_stream_outcome")
    for name, value in pairs(fields) do
      rows[#rows + 1] = { data = bytes(name), size = #name, value = bytes(value), value_size = #value }
    end
    table.sort(rows, function(one, other) return one.data < other.data end)
    terms.check(call(self, "stream_add", #rows, new_elements(rows), options_of(checked(options, APPEND_OPTIONS)), done))
    return text_of(done.id)
  end

  -- Returns a list of entries. Options: min and max (both inclusive), reverse, limit.
  function Stream:range(options)
    options = checked(options, RANGE_OPTIONS)
    local flags = flags_of(options, options.max and "up_to")
    local span = structure("blitzdb_stream_span", { flags = flags, min = id_of(options.min), max = id_of(options.max) })
    return entries(self, options.limit, span, function(see, user) return call(self, "stream_range", span, see, user, nil) end)
  end

  -- Removes the oldest entries, and returns their number. Options: max_length or min_id.
  function Stream:trim(options)
    local done = ffi.new("blitzdb_stream_outcome")
    terms.check(call(self, "stream_trim", options_of(checked(options, TRIM_OPTIONS)), done))
    return tonumber(done.removed)
  end

  -- Creates a group, and the stream if needed. Returns false if the group exists. With the option at_end, the group
  -- reads only future entries.
  function Stream:create_group(group, options)
    local made = new_groups { { name = bytes(group), name_size = #group, entries_read = -1 } }
    return terms.took_place(call(self, "stream_create_group", made, flags_of(checked(options, GROUP_OPTIONS))))
  end

  -- Returns the group's new entries and makes them pending. With the option again, it returns the consumer's pending
  -- entries instead. The option limit bounds their number.
  function Stream:read_group(group, consumer, options)
    options = checked(options, READ_OPTIONS)
    local reader = new_readers { { group = bytes(group), group_size = #group, consumer = bytes(consumer), consumer_size = #consumer } }
    local delivery = structure("blitzdb_stream_delivery", { flags = flags_of(options) })
    return entries(self, options.limit, delivery, function(see, user)
      return call(self, "stream_deliver", reader, delivery, see, user, nil)
    end)
  end

  -- Acknowledges a list of ids, and returns how many of them were pending.
  function Stream:acknowledge(group, ids)
    local array, done = ffi.new("blitzdb_stream_id[?]", #ids), ffi.new("blitzdb_stream_outcome")
    for i = 1, #ids do array[i - 1] = id_of(bytes(ids[i])) end
    terms.check(call(self, "stream_acknowledge", bytes(group), #group, #ids, array, 0, nil, done))
    return tonumber(done.settled)
  end

  return Stream
end

return { make_class = make_class, entries_of = entries_of, id_of = id_of }
