/**
 * @file
 * @brief Members that have a position on the earth, in the manner of blitzdb_collections.hpp.
 */
#ifndef BLITZDB_GEO_HPP
#define BLITZDB_GEO_HPP

#include <cmath>

#include "blitzdb_collections.hpp"

namespace blitzdbpp {

/** Longitude and latitude, in degrees. */
using point = blitzdb_geo_point;

/** The fields of blitzdb_geo_query: `area({7.45, 46.95}).circle(5000).at_most(3)`. Sizes are in metres unless
 * `unit_m` is set. The nearest member comes first. */
struct area : blitzdb_geo_query {
    explicit area(point middle) noexcept : blitzdb_geo_query() {
        struct_size = sizeof(blitzdb_geo_query);
        center = middle;
        flags = BLITZDB_GEO_NEAREST_FIRST;
    }
    /** The center is a member, whose name must live until the call. */
    static area around(std::string_view name) noexcept {
        area made(point{});
        made.member = name.empty() ? "" : name.data();
        made.member_size = name.size();
        return made;
    }
    area &circle(double distance) noexcept {
        radius = distance;
        return *this;
    }
    area &box(double west_to_east, double south_to_north) noexcept {
        width = west_to_east;
        height = south_to_north;
        flags |= BLITZDB_GEO_BOX;
        return *this;
    }
    /** 0 means no limit. */
    area &at_most(std::uint64_t count) noexcept {
        limit = count;
        return *this;
    }
    area &farthest_first() noexcept {
        flags = (flags & ~std::uint32_t{BLITZDB_GEO_NEAREST_FIRST}) | BLITZDB_GEO_FARTHEST_FIRST;
        return *this;
    }
};

/** The key is a sorted set. A position is stored to about 0.6 metres. */
class geo : collection<BLITZDB_TYPE_SORTED_SET, std::string> {
  public:
    struct member {
        std::string name;
        point position;
        double distance; /**< from the center, in the unit of the search */
    };
    using collection::collection, collection::key, collection::size, collection::exists, collection::del,
        collection::del_many;

    result<outcome> set(std::string_view name, point position, unsigned flags = 0) {
        return mset({{name, position}}, flags);
    }
    /** Adds or moves several members, given as any container of pairs. */
    template <typename Pairs = std::initializer_list<std::pair<std::string_view, point>>>
    result<outcome> mset(const Pairs &pairs, unsigned flags = 0) {
        std::vector<blitzdb_geo_member> members;
        const auto &kept = detail::stable(pairs);
        for (const auto &[name, position] : kept)
            members.push_back({name.data(), name.size(), position, 0, 0});
        return ask<outcome>(blitzdb_geo_add, members.size(), members.data(), flags);
    }
    result<point> get(std::string_view name) const {
        return detail::first_of<point>(mget({name}));
    }
    result<std::vector<std::optional<point>>> mget(const strings &names) const {
        std::vector<point> points(names.size());
        const status done =
            call(blitzdb_geo_positions, names.size(), detail::elements_of(names).data(), points.data());
        std::vector<std::optional<point>> found;
        for (const point &one : points)
            found.push_back(std::isnan(one.longitude) ? std::nullopt : std::optional(one));
        return detail::given(done, std::move(found));
    }
    /** Returns the distance in metres, or NOT_FOUND if a member is absent. */
    result<double> distance(std::string_view first, std::string_view second) const {
        return ask<double>(blitzdb_geo_distance, first.data(), first.size(), second.data(), second.size());
    }
    result<std::string> geohash(std::string_view name) const {
        const auto position = get(name);
        char text[BLITZDB_GEO_HASH_SIZE] = "";
        const status done = position ? blitzdb_geo_hash(&*position, text) : position.status();
        return detail::given(done, std::string(text));
    }
    result<std::vector<member>> search(const area &query) const {
        detail::gathered all(reader());
        const auto shown = all.as<detail::shown>(
            call(blitzdb_geo_search, &query, blitzdb_pack_geo_member, &all, nullptr).code());
        if (!shown)
            return shown.status();
        std::vector<member> found;
        for (const detail::shown &one : *shown) {
            found.push_back({{one.data, one.size}, {}, one.score});
            std::memcpy(&found.back().position, one.data + one.size, sizeof(point));
        }
        return found;
    }
    /** Replaces this key with the results of a search in `source`, and returns their number. */
    result<std::uint64_t> store(std::string_view source, const area &query) {
        const blitzdb_key from = where().key(source), target = where().key(key());
        outcome did{};
        const status done = blitzdb_geo_store(where().handle(), &from, &target, &query, &did);
        return detail::given(done, did.length);
    }
};

} // namespace blitzdbpp

#endif
