# ActiveRecord: ruby advised.rb CLIENT PLACE ADVICE. Writes once per line of stdin.
require "active_record"
require "yaml"

KEY, PLACE, ADVICE = ARGV
LOCK = Mutex.new
$stdout.sync = true

class Store < ActiveRecord::Base
  self.abstract_class = true
end

mysql = KEY.start_with?("m_")
INSERT = mysql ? "insert into writes () values ()" : "insert into writes default values"
if KEY.include?("_url")
  Store.establish_connection("#{mysql ? "mysql2" : "postgresql"}://#{KEY}@#{PLACE}/#{mysql ? "lab" : "postgres"}?#{ADVICE}")
else
  # as a section of database.yml, with one option per line
  given = YAML.safe_load(ADVICE.gsub(", ", "\n"))
  Store.establish_connection({ "adapter" => mysql ? "mysql2" : "postgresql", "host" => PLACE, "username" => KEY, "database" => mysql ? "lab" : "postgres" }.merge(given))
end

def write(number)
  error = ""
  begin
    Store.connection_pool.with_connection { |connection| connection.execute(INSERT) }
  rescue StandardError => caught
    error = "#{caught.class}: #{caught.message.lines.first.to_s.strip}".tr("\t", " ")
  end
  LOCK.synchronize { puts "#{number}\t#{error}" }
end

$stdin.each_line { |line| Thread.new { write(line.strip) } }
