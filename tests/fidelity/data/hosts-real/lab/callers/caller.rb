# Reads "ID URL" lines, sends each request at once, and prints "ID SECONDS RESULT".
require "net/http"
abort "not in the lab's namespace" if File.readlink("/proc/self/ns/net") != ENV["LAB_NET"]
$stdout.sync = true
def now = Process.clock_gettime(Process::CLOCK_MONOTONIC)
$stdin.each_line do |line|
  Thread.new(*line.split) do |id, url|
    start = now
    result = begin
      Net::HTTP.start(URI(url).host, 80, open_timeout: Integer(ARGV.fetch(0, 5)), read_timeout: 5) { |http| http.get("/").body }
    rescue StandardError => error
      "error #{error.class}"
    end
    $stdout.write(format("%s %.4f %s\n", id, now - start, result))
  end
end
