/**
 * @file
 * @brief Strings as arrays of bits, or of small integers, in the manner of blitzdb_collections.hpp.
 */
#ifndef BLITZDB_BITMAP_HPP
#define BLITZDB_BITMAP_HPP

#include "blitzdb_collections.hpp"

namespace blitzdbpp {

/** A part of a bitmap, by default all of it. `last` is included; negative positions count from the end. */
struct bit_range : blitzdb_bitmap_range {
    bit_range() noexcept : bit_range(0, std::nullopt, 0) {
    }
    static bit_range bytes(std::int64_t from, std::optional<std::int64_t> to = std::nullopt) noexcept {
        return {from, to, 0};
    }
    static bit_range bits(std::int64_t from, std::optional<std::int64_t> to = std::nullopt) noexcept {
        return {from, to, in_bits};
    }

  private:
    static constexpr std::uint32_t in_bits = BLITZDB_BITMAP_IN_BITS, open_end = BLITZDB_BITMAP_OPEN_END;

    bit_range(std::int64_t from, std::optional<std::int64_t> to, std::uint32_t unit) noexcept
        : blitzdb_bitmap_range{sizeof(blitzdb_bitmap_range), from, to.value_or(0),
                               to ? unit : unit | open_end, 0} {
    }
};

/** An operation on an integer in a bitmap. It reads the field, unless set() or increment() is added:
 * `bit_field::unsigned_at(8, 4).increment(1, BLITZDB_BITFIELD_SATURATE)`. */
class bit_field {
  public:
    /** `width` is 1 to 63 bits. */
    static bit_field unsigned_at(std::uint64_t offset, std::uint32_t width) noexcept {
        return bit_field({BLITZDB_BITFIELD_GET, BLITZDB_BITFIELD_WRAP, width, 0, offset, 0});
    }
    /** `width` is 1 to 64 bits. */
    static bit_field signed_at(std::uint64_t offset, std::uint32_t width) noexcept {
        return bit_field({BLITZDB_BITFIELD_GET, BLITZDB_BITFIELD_WRAP, width, 1, offset, 0});
    }
    /** The result is the previous value. */
    bit_field set(std::int64_t value,
                  blitzdb_bitfield_overflow overflow = BLITZDB_BITFIELD_WRAP) const noexcept {
        return with(BLITZDB_BITFIELD_SET, value, overflow);
    }
    /** The result is the sum. */
    bit_field increment(std::int64_t delta,
                        blitzdb_bitfield_overflow overflow = BLITZDB_BITFIELD_WRAP) const noexcept {
        return with(BLITZDB_BITFIELD_INCREMENT, delta, overflow);
    }

  private:
    friend class bitmap;
    explicit bit_field(const blitzdb_bitfield &field) noexcept : field_(field) {
    }
    bit_field with(std::uint32_t operation, std::int64_t value, std::uint32_t overflow) const noexcept {
        return bit_field({operation, overflow, field_.width, field_.is_signed, field_.offset, value});
    }
    blitzdb_bitfield field_;
};

/** Bit 0 is the highest bit of the first byte. Bits after the end, and those of an absent key, are 0. */
class bitmap : collection<BLITZDB_TYPE_STRING, std::string> {
  public:
    using collection::collection, collection::key;

    result<bool> get(std::uint64_t offset) const {
        const auto bit = ask_any<int>(blitzdb_bitmap_get, offset);
        return detail::given(bit.status(), bit.value_or(0) == 1);
    }
    /** Returns the previous value. */
    result<bool> set(std::uint64_t offset, bool bit = true) {
        int previous = 0;
        const status done = call(blitzdb_bitmap_set, offset, bit, &previous, nullptr);
        return detail::given(done, previous == 1);
    }
    /** Counts the bits that are set. */
    result<std::uint64_t> count(const bit_range &part = {}) const {
        return ask_any<std::uint64_t>(blitzdb_bitmap_count, &part);
    }
    /** Returns the offset of the first bit with this value, if there is one. */
    result<std::optional<std::uint64_t>> find(bool bit, const bit_range &part = {}) const {
        const auto offset = ask_any<std::int64_t>(blitzdb_bitmap_find, bit, &part);
        std::optional<std::uint64_t> found;
        if (offset && *offset >= 0)
            found = static_cast<std::uint64_t>(*offset);
        return detail::given(offset.status(), found);
    }
    /** Replaces the bitmap with a combination of the sources, and returns its size in bytes. */
    result<std::uint64_t> store(blitzdb_bitmap_operation operation, const strings &sources) {
        const blitzdb_key target = where().key(key());
        outcome did{};
        const status done = blitzdb_bitmap_combine(where().handle(), operation, sources.size(),
                                                   where().keys(sources).data(), &target, nullptr, &did);
        return detail::given(done, did.length);
    }
    /** Runs the operations atomically. An operation that BLITZDB_BITFIELD_FAIL has skipped has no result. */
    result<std::vector<std::optional<std::int64_t>>> fields(const std::vector<bit_field> &operations) {
        std::vector<blitzdb_bitfield> list;
        bool is_read = true;
        for (const bit_field &one : operations) {
            list.push_back(one.field_);
            is_read = is_read && one.field_.operation == BLITZDB_BITFIELD_GET;
        }
        std::vector<blitzdb_bitfield_result> results(list.size());
        const status done =
            is_read ? call(blitzdb_bitmap_get_fields, list.size(), list.data(), results.data())
                    : call(blitzdb_bitmap_update_fields, list.size(), list.data(), results.data(), nullptr);
        std::vector<std::optional<std::int64_t>> numbers;
        for (const blitzdb_bitfield_result &one : results)
            numbers.push_back(one.overflowed ? std::nullopt : std::optional(one.value));
        return detail::given(done == BLITZDB_NOT_FOUND ? status() : done, std::move(numbers));
    }
};

} // namespace blitzdbpp

#endif
