# The Sidekiq application of bench_jobs.py. It enqueues $JOBS jobs one by one, and exits when its workers have run them.
require "sidekiq"

Redis.silence_deprecations = true if Redis.respond_to?(:silence_deprecations=)
Sidekiq.logger.level = Logger::ERROR
FINISHED = Thread::Queue.new

class EmptyJob
  include Sidekiq::Worker

  def perform(_payload)
    FINISHED.push(true)
  end
end

def run_jobs(count)
  count.times { EmptyJob.perform_async("p" * 200) }
  count.times { FINISHED.pop }
  exit!(0)
end

Sidekiq.configure_server do |config|
  config.on(:startup) { Thread.new { run_jobs(Integer(ENV.fetch("JOBS"))) } }
end
