-- HyperLogLogs, which estimate the number of distinct elements. They use the helpers of collections.lua.
local ffi = require "ffi"
local terms = require "blitzdb.terms"

return function(parts)
  local HyperLogLog = {}

  -- Returns true if the estimate may have changed.
  function HyperLogLog:add(element)
    return self:add_many { terms.bytes(element) }
  end

  function HyperLogLog:add_many(elements)
    local changed, count, named = ffi.new("int[1]"), parts.names(elements)
    terms.check(parts.call(self, "hyperloglog_add", count, named, nil, changed))
    return changed[0] == 1
  end

  -- Estimates the number of distinct elements in this HyperLogLog, or in its union with others.
  function HyperLogLog:count(others)
    local estimate = ffi.new("uint64_t[1]")
    if others then
      local count, _, rows = parts.keys_of(self, others)
      rows[count + 1] = parts.slice(self.key, self.holder.number)
      terms.check(parts.call_on_keys(self, "hyperloglog_count_union", #rows, parts.new_keys(rows), nil, estimate))
    else
      terms.found(parts.call(self, "hyperloglog_count", estimate))
    end
    return tonumber(estimate[0])
  end

  -- Adds the elements of other HyperLogLogs.
  function HyperLogLog:merge(sources)
    local count, keys = parts.keys_of(self, sources)
    local _, target = parts.keys_of(self, self)
    terms.check(parts.call_on_keys(self, "hyperloglog_merge", count, keys, target, nil, nil))
  end

  return HyperLogLog
end
