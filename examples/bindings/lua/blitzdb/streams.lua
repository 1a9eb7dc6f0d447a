--[[ The methods of streams, built with the helpers of collections.lua.

An id is a text such as "1700000000000-0"; an entry is { id = ..., fields = { name = value, ... } }.
]]
local ffi = require "ffi"
local terms = require "blitzdb.terms"
local bytes, in_range, option_names, structure = terms.bytes, terms.in_range, terms.option_names, terms.structure

local STREAM_FLAGS = {
  existing = 1, given_id = 2, max_length = 8, min_id = 16, again = 512, at_end = 1024, reverse = 32768, up_to = 65536,
  keep_counters = 131072,
}
local APPEND_OPTIONS, TRIM_OPTIONS = option_names "id max_length min_id", option_names "max_length min_id"
local RANGE_OPTIONS, READ_OPTIONS = option_names "min max reverse limit", option_names "again limit"
local GROUP_OPTIONS, PENDING_OPTIONS = option_names "at_end", option_names "consumer min limit min_idle_ms"
local CLAIM_OPTIONS, AUTO_CLAIM_OPTIONS = option_names "min_idle_ms", option_names "min_idle_ms start limit"
local CONDITION_FAILED = -2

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

local function ids_of(ids)
  local array = ffi.new("blitzdb_stream_id[?]", #terms.list_of(ids))
  for i = 1, #ids do array[i - 1] = id_of(bytes(ids[i])) end
  return array
end

local function idle_of(options)
  return in_range("min_idle_ms", options.min_idle_ms or 0, "int64_t")
end

-- Returns a table of the 64-bit numbers that a string holds. A name that ends in "id" takes two of them.
local function numbers_of(packed, names)
  local words, fields, at = ffi.new("int64_t[?]", #packed / 8), {}, 0
  ffi.copy(words, packed, #packed)
  for name in names:gmatch "%S+" do
    local is_id = name:find "id$"
    fields[name] = is_id and text_of(ffi.new("blitzdb_stream_id", words[at], words[at + 1])) or terms.exact(words[at])
    at = at + (is_id and 2 or 1)
  end
  return fields
end

-- Unlike terms.took_place(), this raises an error for a missing group.
local function condition_held(lib, status)
  if status ~= CONDITION_FAILED then terms.check(lib, status) end
  return status ~= CONDITION_FAILED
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

  local function reader_of(group, consumer)
    return new_readers { { group = bytes(group), group_size = #group, consumer = consumer and bytes(consumer), consumer_size = consumer and #consumer } }
  end

  -- Returns a list of the groups, consumers or pending entries that a call shows. The field `label` gets their names.
  local function list(self, name, pack, label, numbers, ...)
    local found, count, arguments = {}, select("#", ...), { ... }
    for data, value in gather(self, function(_, user)
      arguments[count + 1], arguments[count + 2] = self.holder.core.lib[pack], user
      return call(self, name, unpack(arguments, 1, count + 3))
    end) do
      found[#found + 1] = numbers_of(value, numbers)
      found[#found][label] = data
    end
    return found
  end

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
    local reader = reader_of(group, bytes(consumer))
    local delivery = structure("blitzdb_stream_delivery", { flags = flags_of(options) })
    return entries(self, options.limit, delivery, function(see, user)
      return call(self, "stream_deliver", reader, delivery, see, user, nil)
    end)
  end

  -- Acknowledges a list of ids, and returns how many of them were pending.
  function Stream:acknowledge(group, ids)
    local done = ffi.new("blitzdb_stream_outcome")
    terms.check(call(self, "stream_acknowledge", bytes(group), #group, #ids, ids_of(ids), 0, nil, done))
    return tonumber(done.settled)
  end

  -- Removes a list of entries, and returns how many of them existed.
  function Stream:delete(ids)
    local done = ffi.new("blitzdb_stream_outcome")
    terms.check(call(self, "stream_remove", #ids, ids_of(ids), 0, nil, done))
    return tonumber(done.removed)
  end

  -- Returns a table with length, added, groups, first_id, last_id and max_removed_id, or nil if there is no stream.
  function Stream:info()
    local info = ffi.new("blitzdb_stream_info")
    if not terms.found(call(self, "stream_describe", info)) then return nil end
    return numbers_of(ffi.string(info, ffi.sizeof(info)), "length added groups first_id last_id max_removed_id")
  end

  -- Sets the id that new entries must exceed. Returns false if an entry has or had a greater id.
  function Stream:set_last_id(id)
    local info = ffi.new("blitzdb_stream_info", { added = -1ULL, last_id = id_of(bytes(id)) })
    return condition_held(call(self, "stream_set_ids", info, flags_of { existing = true, keep_counters = true }))
  end

  -- Sets the id after which a group continues to read. nil is the end of the stream.
  function Stream:set_group(group, last_id)
    local made = new_groups { { name = bytes(group), name_size = #group, last_id = id_of(last_id), entries_read = -1 } }
    terms.check(call(self, "stream_set_group", made, flags_of { at_end = not last_id }))
  end

  -- Returns false if the group does not exist.
  function Stream:delete_group(group)
    return terms.found(call(self, "stream_remove_group", bytes(group), #group))
  end

  -- Returns false if the consumer exists.
  function Stream:create_consumer(group, consumer)
    local made = array_of "blitzdb_stream_consumer" { { name = bytes(consumer), name_size = #consumer } }
    return condition_held(call(self, "stream_create_consumer", bytes(group), #group, made))
  end

  -- Removes a consumer, whose entries are then no longer pending. Returns false if it does not exist.
  function Stream:delete_consumer(group, consumer)
    return condition_held(call(self, "stream_remove_consumer", reader_of(group, bytes(consumer)), nil))
  end

  -- Returns a list of tables with name, last_id, entries_read, lag, consumers and pending. -1 means unknown.
  function Stream:groups()
    return list(self, "stream_list_groups", "blitzdb_pack_stream_group", "name", "last_id entries_read lag consumers pending", nil, 0)
  end

  -- Returns a list of tables with name, seen_ms, active_ms and pending.
  function Stream:consumers(group)
    return list(self, "stream_list_consumers", "blitzdb_pack_stream_consumer", "name", "seen_ms active_ms pending", reader_of(group))
  end

  -- Returns the unacknowledged entries as tables with id, consumer, delivered_ms and deliveries. Options: consumer, min,
  -- limit, min_idle_ms.
  function Stream:pending(group, options)
    options = checked(options, PENDING_OPTIONS)
    if options.limit == 0 then return {} end
    local limit, reader = in_range("limit", options.limit or 0, "uint64_t"), reader_of(group, options.consumer)
    local span = structure("blitzdb_stream_span", { min = id_of(options.min), limit = limit, min_idle_ms = idle_of(options) })
    return list(self, "stream_list_pending", "blitzdb_pack_stream_pending", "consumer", "id delivered_ms deliveries", reader, span)
  end

  -- Transfers a list of pending entries to a consumer, and returns them. A removed entry has no fields. Options: min_idle_ms.
  function Stream:claim(group, consumer, ids, options)
    local reader, array = reader_of(group, bytes(consumer)), ids_of(ids)
    local delivery = structure("blitzdb_stream_delivery", { min_idle_ms = idle_of(checked(options, CLAIM_OPTIONS)) })
    return entries(self, #ids, delivery, function(see, user) return call(self, "stream_claim", reader, #ids, array, delivery, see, user, nil) end)
  end

  -- Claims idle entries. Returns them and the next start, which is "0-0" at the end. Options: min_idle_ms, start, limit (100).
  function Stream:auto_claim(group, consumer, options)
    options = checked(options, AUTO_CLAIM_OPTIONS)
    if options.limit == 0 then error("the limit is at least 1", 2) end
    local reader, done = reader_of(group, bytes(consumer)), ffi.new("blitzdb_stream_outcome")
    local delivery = structure("blitzdb_stream_delivery", { start = id_of(options.start), min_idle_ms = idle_of(options) })
    local claimed = entries(self, options.limit or 100, delivery, function(see, user)
      return call(self, "stream_claim", reader, 0, nil, delivery, see, user, done)
    end)
    return claimed, text_of(done.id)
  end

  return Stream
end

return { make_class = make_class, entries_of = entries_of, id_of = id_of }
