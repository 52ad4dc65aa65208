# Sidekiq in Sentinel mode, configured as docs/guides/sentinel.md shows. It follows the protocol of sentinel-failover.ts.
# Run by ruby, it queues jobs and starts the sidekiq program, which loads this file too. SENTINELS lists the ports.
require 'sidekiq'

Redis.sadd_returns_boolean = false
REDIS = {
  url: 'redis://mymaster', role: :master, timeout: 2, reconnect_attempts: 3,
  sentinels: ENV.fetch('SENTINELS').split(',').map { |port| { host: '127.0.0.1', port: port.to_i } }
}.freeze
Sidekiq.configure_server { |config| config.redis = REDIS }
Sidekiq.configure_client { |config| config.redis = REDIS }

# Records that it has run.
class Note
  include Sidekiq::Worker

  def perform(number)
    Sidekiq.redis { |redis| redis.sadd('sidekiq', number) }
  end
end

unless Sidekiq.server?
  $stdout.sync = true
  server = spawn('sidekiq', '-r', File.expand_path(__FILE__), '-c', '5', %i[in out err] => File::NULL)
  at_exit { Process.kill('KILL', server) }
  (1..).each do |number|
    begin
      Note.perform_async(number)
      puts number
    rescue Redis::BaseError => e
      puts e.inspect
    end
    break if IO.select([$stdin], nil, nil, 0.01)
  end
  $stdin.read
end
