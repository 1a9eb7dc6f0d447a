--[[ Pops and stream reads that wait, which blocks the Lua state: the elements must come from another thread.

Each call has the options timeout_ms (unlimited by default; 0 does not wait) and cancel (a token). Without a result it
returns nil and "timeout" or "canceled". A signal handler also cancels the wait, so Ctrl-C works. In a transaction or
section these calls never wait.
]]
local ffi = require "ffi"
local streams = require "blitzdb.streams"
local terms = require "blitzdb.terms"
local bytes, in_range, number_of, checked = terms.bytes, terms.in_range, terms.number_of, terms.checked

local CANCELED, TIMED_OUT = -20, -23
local WAIT_FLAGS = { interruptible = 1 }
local LIST_ENDS = { head = 0, tail = 1 }
local SORTED_ENDS = { min = 0, max = 1 }
local STREAM_STARTS = { new = 0, after = 1, last = 2 }
local READ_FLAGS = { no_ack = 256 }
local FOREVER = -1ULL
local POP_OPTIONS = terms.option_names "side count timeout_ms cancel"
local MOVE_OPTIONS = terms.option_names "side to_side timeout_ms cancel"
local READ_OPTIONS = terms.option_names "group consumer limit no_ack timeout_ms cancel"

local new_slices, new_cursors = terms.array_of "blitzdb_bytes", terms.array_of "blitzdb_stream_cursor"
local new_readers = terms.array_of "blitzdb_stream_reader"

local Token = {}
Token.__index = Token

-- Ends all later waits with this token. Another thread passes `pointer` to blitzdb_cancel_token_cancel() instead.
function Token:cancel()
  self.lib.blitzdb_cancel_token_cancel(self.pointer)
end

-- Makes the call in run(lib, handle, wait, user). Returns an iterator over its elements, or nil and the reason.
local function wait_for(self, options, run)
  local token = options.cancel
  if token ~= nil and getmetatable(token) ~= Token then error("the option cancel is a token of cancel_token()", 3) end
  local wait = terms.structure("blitzdb_wait", {
    timeout_ms = in_range("timeout_ms", options.timeout_ms or FOREVER, "uint64_t"), token = token and token.pointer,
    flags = WAIT_FLAGS.interruptible,
  })
  local lib, handle = self:enter()
  if self.what == "batch" then terms.refuse(terms.BATCH_READS) end
  local status, shown = terms.shown_by(lib, handle, function(user) return terms.holding(options, run, lib, handle, wait, user) end)
  if status == TIMED_OUT then return nil, "timeout" end
  if status == CANCELED then return nil, "canceled" end
  terms.check(lib, status)
  return shown
end

local function pop(self, name, sides, keys, options)
  options = checked(options, POP_OPTIONS)
  local rows, popped = {}, ffi.new("blitzdb_pop_outcome")
  for i = 1, #terms.of_type("table", keys) do rows[i] = { data = bytes(keys[i]), size = #keys[i] } end
  local side, count = number_of(sides, options.side, "end"), in_range("count", options.count or 1, "uint64_t")
  local shown, reason = wait_for(self, options, function(lib, handle, wait, user)
    return lib[name](handle, #rows, new_slices(rows), side, count, wait, lib.blitzdb_pack_element, user, popped)
  end)
  if not shown then return nil, reason end
  local items, scores = {}, {}
  for data, _, score in shown do items[#items + 1], scores[#items + 1] = data, score end
  if sides == LIST_ENDS then return keys[tonumber(popped.key_index) + 1], items end
  return keys[tonumber(popped.key_index) + 1], items, scores
end

local Waits = {}

-- Takes elements from the first of the lists that has any. Returns its key and a list of them. Options: side ("head" by
-- default, or "tail"), count.
function Waits:wait_pop(keys, options)
  return pop(self, "blitzdb_list_pop_any", LIST_ENDS, keys, options)
end

-- Does the same for sorted sets, at the side "min" or "max". The third result is a list of the scores.
function Waits:wait_pop_sorted(keys, options)
  return pop(self, "blitzdb_sorted_set_pop_any", SORTED_ENDS, keys, options)
end

-- Moves an element from one list to another and returns it. Options: side ("head" by default), to_side ("tail").
function Waits:wait_move(key, to, options)
  key, to, options = bytes(key), bytes(to), checked(options, MOVE_OPTIONS)
  local side, to_side = number_of(LIST_ENDS, options.side, "end"), number_of(LIST_ENDS, options.to_side or "tail", "end")
  local shown, reason = wait_for(self, options, function(lib, handle, wait, user)
    return lib.blitzdb_list_move_wait(handle, key, #key, side, to, #to, to_side, wait, lib.blitzdb_pack_element, user, nil)
  end)
  if not shown then return nil, reason end
  return (shown())
end

local function cursor_of(key, start)
  if start == "new" or start == "last" then return { key = bytes(key), key_size = #key, start = STREAM_STARTS[start] } end
  return { key = bytes(key), key_size = #key, start = STREAM_STARTS.after, after = streams.id_of(bytes(start)) }
end

local function read_options_of(options)
  local group, consumer = options.group, options.consumer
  if not group ~= not consumer then error("group and consumer are given together", 3) end
  if options.limit == 0 then error("limit is at least 1; leave it out to get all entries", 3) end
  return {
    limit = in_range("limit", options.limit or 0, "uint64_t"), flags = terms.flags_of(READ_FLAGS, options),
    reader = group and new_readers { { group = bytes(group), group_size = #group, consumer = bytes(consumer), consumer_size = #consumer } },
  }
end

-- Returns a table with a list of entries for each stream that has any. `starts` has for each key the id after which to
-- read, "new" or "last". In a consumer group, "new" reads entries that were never delivered, and an id reads the
-- consumer's pending entries without waiting. Options: group, consumer, limit, no_ack.
function Waits:wait_read(starts, options)
  options = checked(options, READ_OPTIONS)
  local rows, read = {}, {}
  for key, start in pairs(starts) do rows[#rows + 1] = cursor_of(key, start) end
  local cursors, chosen = new_cursors(rows), read_options_of(options)
  local shown, reason = wait_for(self, options, function(lib, handle, wait, user)
    return terms.holding(chosen, lib.blitzdb_stream_read, handle, #rows, cursors,
      terms.structure("blitzdb_stream_read_options", chosen), wait, lib.blitzdb_pack_stream_read, user)
  end)
  if not shown then return nil, reason end
  for i, row in ipairs(rows) do
    local count = tonumber(cursors[i - 1].count)
    read[row.key] = count > 0 and streams.entries_of(shown, count) or nil
  end
  return read
end

-- Returns a token for the option `cancel`.
function Waits:cancel_token()
  local out, lib, handle = ffi.new("blitzdb_cancel_token *[1]"), self:enter()
  terms.check(lib, lib.blitzdb_cancel_token_create(handle, out))
  return setmetatable({ lib = lib, pointer = ffi.gc(out[0], lib.blitzdb_cancel_token_destroy) }, Token)
end

return Waits
