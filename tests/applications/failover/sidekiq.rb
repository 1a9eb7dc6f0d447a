# Sidekiq (Debian: ruby-sidekiq): job queue: one process of five threads
require "sidekiq"

$stdout.sync = true
sentinels = ENV.fetch("SENTINELS", "").split(",").map { |port| { host: "127.0.0.1", port: port.to_i } }
place = if sentinels.empty?
          { url: "redis://127.0.0.1:#{ENV.fetch("PORT")}/#{ENV.fetch("DB")}" }
        else
          { url: "redis://mymaster/#{ENV.fetch("DB")}", sentinels: sentinels }
        end
Sidekiq.configure_server { |config| config.redis = place }
Sidekiq.configure_client { |config| config.redis = place }
Sidekiq.logger.level = :warn

class Job
  include Sidekiq::Worker

  def perform(number)
    $stdout.write("done #{number}\n")
  end
end

unless Sidekiq.server?
  spawn({ "RUBYOPT" => "-W0" }, "sidekiq", "--concurrency", "5", "--require", __FILE__)
  (0..).each do |number|
    Job.perform_async(number)
    $stdout.write("sent #{number}\n")
  rescue StandardError => error
    $stdout.write("request failed: #{error.inspect}\n")
  ensure
    sleep 0.05
  end
end
