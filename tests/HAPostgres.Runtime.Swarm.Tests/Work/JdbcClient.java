import java.io.StringWriter;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.postgresql.PGConnection;

/** Prints the outcomes of ordinary work with JDBC. The arguments are the URL and the role, and PGPASSWORD has the password. */
public class JdbcClient {
  public static void main(String[] arguments) throws Exception {
    try (Connection connection = DriverManager.getConnection(arguments[0], arguments[1], System.getenv("PGPASSWORD"))) {
      System.out.printf(
          "query: %d, copy: %d, cursor: %d, slow statement: %s, afterward: %d%n",
          lastValue(connection, "SELECT 42"),
          copy(connection),
          cursor(connection),
          slowStatement(connection),
          lastValue(connection, "SELECT 1"));
    }
  }

  private static int lastValue(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.setFetchSize(100);
      ResultSet rows = statement.executeQuery(sql);
      int value = 0;
      while (rows.next()) {
        value = rows.getInt(1);
      }
      return value;
    }
  }

  private static long copy(Connection connection) throws Exception {
    StringWriter rows = new StringWriter();
    connection.unwrap(PGConnection.class).getCopyAPI().copyOut("COPY (SELECT generate_series(1, 1000)) TO STDOUT", rows);
    return rows.toString().lines().count();
  }

  /** The driver uses a cursor only in a transaction. */
  private static int cursor(Connection connection) throws SQLException {
    connection.setAutoCommit(false);
    int value = lastValue(connection, "SELECT generate_series(1, 1000)");
    connection.setAutoCommit(true);
    return value;
  }

  private static String slowStatement(Connection connection) {
    try (Statement statement = connection.createStatement()) {
      statement.setQueryTimeout(1);
      statement.execute("SELECT pg_sleep(20)");
      return "completed";
    } catch (SQLException error) {
      return error.getSQLState();
    }
  }
}
