/**
 * @file
 * @brief Serves an open database to Redis clients. Link with libblitzdb-serve; docs/serve.md is the manual.
 */
#ifndef BLITZDB_SERVE_HPP
#define BLITZDB_SERVE_HPP

#include <blitzdb/serve.h>

#include "blitzdb.hpp"

namespace blitzdbpp {

/** A server that runs until it goes out of scope, is stopped, or its database is closed. Only one thread at a
 * time may start and stop the servers of a database. */
class server {
  public:
    /** `settings` are lines of a configuration file, `flags` are ::blitzdb_serve_flags. */
    static result<server> start(database &db, const char *settings, std::uint64_t flags = 0,
                                blitzdb_error *error = nullptr) {
        const blitzdb_serve_options how = {sizeof how, flags, error, nullptr, nullptr};
        blitzdb_server *started = nullptr;
        status done = blitzdb_serve(db.owner_.get(), settings, &how, &started);
        if (!done.ok())
            return done;
        auto shared = std::make_shared<running>(running(started, blitzdb_serve_stop));
        auto end = [shared](running *) { shared->reset(); }; // run by whichever ends first
        db.servers_.emplace_back(shared.get(), end);
        return server({shared.get(), end});
    }
    server(server &&) = default;
    server &operator=(server &&) = default;

    /** Returns the TCP port, or 0 if there is none or the server has stopped. */
    int port() const noexcept {
        return running_ ? blitzdb_serve_port(running_->get()) : 0;
    }
    void stop() noexcept {
        running_.reset();
    }

  private:
    using running = std::unique_ptr<blitzdb_server, void (*)(blitzdb_server *)>;
    explicit server(std::shared_ptr<running> started) noexcept : running_(std::move(started)) {
    }
    std::shared_ptr<running> running_;
};

} // namespace blitzdbpp

#endif
