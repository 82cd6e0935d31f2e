import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisException;
import io.lettuce.core.api.sync.RedisCommands;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Lettuce with one shared connection, as in Spring: java Lettuce CLIENT PLACE ADVICE. Writes once per line of stdin. */
public class Lettuce {
    static void write(RedisCommands<String, String> redis, String key, String number) {
        try {
            redis.set(key, "value");
            Advised.answer(number, "");
        } catch (RedisException caught) {
            Advised.answer(number, caught.getClass().getSimpleName() + ": " + caught.getMessage());
        }
    }

    public static void main(String[] arguments) throws IOException {
        String url = "redis://" + arguments[0] + ":x@" + arguments[1] + "/0";
        RedisCommands<String, String> redis = RedisClient.create(url).connect().sync();
        ExecutorService threads = Executors.newCachedThreadPool();
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String number = line;
            threads.submit(() -> write(redis, arguments[0], number));
        }
    }
}
