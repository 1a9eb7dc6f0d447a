# Sidekiq (Debian: ruby-sidekiq): job queue: two processes of five threads, scheduled jobs
require "sidekiq"

ENV["REDIS_URL"] = "redis://127.0.0.1:#{ENV.fetch("PORT")}"
Sidekiq.options[:poll_interval_average] = 0.1

class Report
  include Sidekiq::Worker

  def perform(number)
    Sidekiq.redis { |redis| redis.rpush("done", number) }
  end
end

unless Sidekiq.server?
  2.times { spawn("sidekiq", "--concurrency", "5", "--require", __FILE__) }
  200.times { |n| n % 10 == 0 ? Report.perform_in(0.1, n) : Report.perform_async(n) }
  done = Sidekiq.redis { |redis| Array.new(200) { redis.blpop("done").last.to_i } }
  abort "not every job once: #{done}" unless done.sort == [*0...200]
end
