import java.net.HttpURLConnection;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Scanner;

/** Reads "ID URL" lines, sends each request at once, and prints "ID SECONDS RESULT". */
public class Caller {
    public static void main(String[] arguments) throws Exception {
        String net = Files.readSymbolicLink(Path.of("/proc/self/ns/net")).toString();
        if (!net.equals(System.getenv("LAB_NET"))) throw new Error("not in the lab's namespace");
        System.setProperty("http.keepAlive", "false");
        if (arguments.length > 0) {
            java.security.Security.setProperty("networkaddress.cache.ttl", "0");
            java.security.Security.setProperty("networkaddress.cache.negative.ttl", "0");
        }
        for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
            String[] words = lines.nextLine().split(" ");
            new Thread(() -> send(words[0], words[1])).start();
        }
    }

    static void send(String id, String url) {
        long start = System.nanoTime();
        String result;
        try {
            var connection = (HttpURLConnection) new URL(url).openConnection();
            connection.setConnectTimeout(5000);
            connection.setReadTimeout(5000);
            try (var body = connection.getInputStream()) {
                result = new String(body.readAllBytes());
            }
        } catch (java.io.IOException error) {
            result = "error " + error;
        }
        System.out.println(id + " " + (System.nanoTime() - start) / 1e9 + " " + result);
    }
}
