/* What the tests of the C++ binding share. */
#ifndef BLITZDB_EXPECT_HPP
#define BLITZDB_EXPECT_HPP

#include <cstdio>
#include <cstdlib>

#include "blitzdb.hpp"

inline void expect_at(int line, bool is_true, const char *what) {
    if (is_true)
        return;
    std::fprintf(stderr, "line %d: failed: %s\n", line, what);
    std::exit(1);
}
#define EXPECT(fact) expect_at(__LINE__, static_cast<bool>(fact), #fact)
#define EXPECT_STATUS(status, expected) EXPECT((status).code() == (expected))

inline blitzdbpp::database in_memory() {
    auto opened = blitzdbpp::database::open(nullptr);
    EXPECT(opened);
    return std::move(*opened);
}

#endif
