/* A server ends with its scope or with its database, whichever comes first. Runs in an empty folder. */
#include <unistd.h>

#include "blitzdb_serve.hpp"
#include "expect.hpp"

int main() {
    using blitzdbpp::server;
    auto db = in_memory();
    EXPECT_STATUS(server::start(db, "port 0\ndir x").status(), BLITZDB_INVALID);
    {
        auto scoped = server::start(db, "unixsocket socket", BLITZDB_SERVE_READ_ONLY);
        EXPECT(scoped && access("socket", F_OK) == 0);
    }
    EXPECT(access("socket", F_OK) != 0);

    auto first = server::start(db, "port 0");
    auto moved = std::move(db);
    EXPECT(first && first->port() > 0);
    moved = in_memory();
    EXPECT(first->port() == 0);

    auto second = server::start(moved, "port 0");
    EXPECT(second && moved.close().ok() && second->port() == 0);
    second->stop();
}
