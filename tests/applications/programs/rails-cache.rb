# Rails' cache store (Debian: ruby-activesupport ruby-redis): cache: values, counters, deletion by pattern
require "active_support"
require "active_support/cache"

cache = ActiveSupport::Cache.lookup_store(:redis_cache_store, url: "redis://127.0.0.1:#{ENV.fetch("PORT")}")
cache.write_multi({ "page/1" => [:a], "page/2" => [:b] }, expires_in: 600)
abort "not cached" unless cache.fetch("page/2") { :anew } == [:b]
abort "not counted" unless Array.new(3) { cache.increment("views", 1, expires_in: 600) } == [1, 2, 3]
cache.delete_matched("page/*")
abort "stale" unless cache.read_multi("page/1", "page/2").empty?
