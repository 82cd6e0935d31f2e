# The same as writer.py, for ActiveRecord: ruby writer.rb one|many
require "active_record"

MANY = ARGV[0] == "many"
PERIOD = ENV["PERIOD"].to_f
LOCK = Mutex.new
$stdout.sync = true

def log(*fields) = LOCK.synchronize { puts fields.join("\t") }
def now = format("%.3f", Time.now.to_f)

class Postgres < ActiveRecord::Base
  self.abstract_class = true
end

def write(key, number)
  log("S", key, number, now)
  error = ""
  begin
    # like a Rails request: check out a connection, and release it afterwards
    Postgres.connection_pool.with_connection { |connection| connection.execute("insert into writes default values") }
  rescue StandardError => caught
    error = "#{caught.class}: #{caught.message.lines.first.to_s.strip[0, 90]}".tr("\t", " ")
  end
  log("E", key, number, now, error)
end

key = "c_activerecord"
log("N", key, "ActiveRecord #{ActiveRecord.version}", "default")
Postgres.establish_connection("postgresql://#{key}@10.99.0.9/postgres")
(0..).each do |number|
  started = Process.clock_gettime(Process::CLOCK_MONOTONIC)
  MANY ? Thread.new { write(key, number) } : write(key, number)
  sleep([0, started + PERIOD - Process.clock_gettime(Process::CLOCK_MONOTONIC)].max)
end
