import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** HikariCP: java Advised CLIENT PLACE ADVICE. Writes once per line of stdin. */
public class Advised {
    static synchronized void answer(String number, String error) {
        System.out.println(number + "\t" + error.split("\n")[0].replace('\t', ' '));
        System.out.flush();
    }

    static void write(HikariDataSource pool, String insert, String number) {
        try (Connection connection = pool.getConnection(); Statement statement = connection.createStatement()) {
            statement.execute(insert);
            answer(number, "");
        } catch (SQLException caught) {
            answer(number, caught.getClass().getSimpleName() + ": " + caught.getMessage());
        }
    }

    public static void main(String[] arguments) throws IOException {
        HikariConfig config = new HikariConfig();
        boolean mysql = arguments[0].startsWith("m_");
        String driver = !mysql ? "postgresql" : arguments[0].startsWith("m_mysql") ? "mysql" : "mariadb";
        String url = "jdbc:" + driver + "://" + arguments[1] + (mysql ? "/lab" : "/postgres");
        String insert = mysql ? "insert into writes () values ()" : "insert into writes default values";
        config.setJdbcUrl(url + "?" + arguments[2]);
        config.setUsername(arguments[0]);
        HikariDataSource pool = new HikariDataSource(config);
        ExecutorService threads = Executors.newCachedThreadPool();
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String number = line;
            threads.submit(() -> write(pool, insert, number));
        }
    }
}
