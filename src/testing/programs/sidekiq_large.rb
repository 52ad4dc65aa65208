# Sidekiq's operations on a whole queue, with JOBS jobs in it. REDIS_URL names the server.
require 'minitest/autorun'
require 'sidekiq/api'
require_relative 'sidekiq_jobs'

JOBS = Integer(ENV.fetch('JOBS', 50_000))

# One command pushes all jobs, which can take longer than the default timeout.
Sidekiq.configure_client { |config| config.redis = { network_timeout: 60 } }

def push_all(options = {})
  Sidekiq::Client.push_bulk({ 'class' => Note, 'args' => Array.new(JOBS) { |i| ['many', i] } }.merge(options))
end

class Large < Minitest::Test
  def test_a_queue
    ids = push_all
    queue = Sidekiq::Queue.new
    assert_equal JOBS, queue.size
    assert queue.find_job(ids.first).delete
    assert_equal JOBS - 1, queue.size
    queue.clear
    assert_equal 0, queue.size
  end

  def test_scheduled_jobs
    ids = push_all('at' => Time.now.to_f + 3600)
    scheduled = Sidekiq::ScheduledSet.new
    assert scheduled.find_job(ids.last).delete
    assert_equal JOBS - 1, scheduled.size
    scheduled.clear
    assert_equal 0, scheduled.size
  end

  def test_the_dead_set_is_trimmed
    Sidekiq.redis { |redis| redis.zadd('dead', Array.new(JOBS) { |i| [Time.now.to_f, %({"jid":"#{i}"})] }) }
    Sidekiq::DeadSet.new.kill('{"jid":"last"}', notify_failure: false)
    assert_operator Sidekiq::DeadSet.new.size, :<=, Sidekiq::DeadSet.max_jobs
  end
end
