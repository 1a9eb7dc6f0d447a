/**
 * @file
 * @brief Estimates of the number of distinct elements, in the manner of blitzdb_collections.hpp.
 */
#ifndef BLITZDB_HYPERLOGLOG_HPP
#define BLITZDB_HYPERLOGLOG_HPP

#include "blitzdb_collections.hpp"

namespace blitzdbpp {

/** A string of at most 12 KiB in the format of Redis. Its estimates have a standard error of 0.81 %. */
class hyperloglog : collection<BLITZDB_TYPE_STRING, std::string> {
  public:
    using collection::collection, collection::key;

    /** Returns true if the estimate may have changed. */
    result<bool> add(std::string_view element) {
        return add_many({element});
    }
    result<bool> add_many(const strings &elements) {
        const auto changed =
            ask<int>(blitzdb_hyperloglog_add, elements.size(), detail::elements_of(elements).data(), nullptr);
        return detail::given(changed.status(), changed.value_or(0) == 1);
    }
    result<std::uint64_t> count() const {
        return ask_any<std::uint64_t>(blitzdb_hyperloglog_count);
    }
    /** Estimates the size of the union with other HyperLogLogs. */
    result<std::uint64_t> count(strings others) const {
        others.push_back(key());
        std::uint64_t estimate = 0;
        const status done = blitzdb_hyperloglog_count_union(where().handle(), others.size(),
                                                            where().keys(others).data(), nullptr, &estimate);
        return detail::given(done, estimate);
    }
    /** Adds the elements of other HyperLogLogs. */
    status merge(const strings &sources) {
        const blitzdb_key target = where().key(key());
        return blitzdb_hyperloglog_merge(where().handle(), sources.size(), where().keys(sources).data(),
                                         &target, nullptr, nullptr);
    }
};

} // namespace blitzdbpp

#endif
