import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.*;
import java.util.*;

/** pgJDBC. drivers.ts describes the steps. */
public class JdbcUses {
  static Connection connection;

  public static void main(String[] args) throws Exception {
    URI url = new URI(System.getenv("DATABASE_URL"));
    String[] login = url.getUserInfo().split(":");
    connection = DriverManager.getConnection(
        "jdbc:postgresql://" + url.getHost() + ":" + url.getPort() + url.getPath(), login[0], login[1]);
    for (String statement : linesOf("schema.sql")) run(statement);
    int at = 0;
    for (String line : linesOf("values.tsv")) roundTrip("t" + at++, line.split("\t")[0], line.split("\t")[1]);
    for (String line : linesOf("errors.tsv")) expect(line.split("\t")[0], stateOf(() -> run(line.split("\t")[1])));
    batches();
    transactions();

    Statement sleep = connection.createStatement();
    sleep.setQueryTimeout(1);
    expect("57014", stateOf(() -> sleep.execute("SELECT pg_sleep(60)")));
    expect(true, connection.isValid(5));
    expect(15, connection.getMetaData().getDatabaseMajorVersion());
    ResultSet columns = connection.getMetaData().getColumns(null, "public", "people", "%");
    List<String> described = new ArrayList<>();
    while (columns.next()) described.add(columns.getString("COLUMN_NAME") + " " + columns.getString("TYPE_NAME"));
    expect(List.of("id serial", "email varchar", "age int4"), described);

    System.out.println("writing");
    PreparedStatement insert = connection.prepareStatement("INSERT INTO counted (n) VALUES (?)", new String[] {"id"});
    int count = 0;
    while (run("SELECT 1 FROM stop").isEmpty()) {
      insert.setInt(1, ++count);
      expect(1, insert.executeUpdate());
      expect(List.of("" + count), texts(insert.getGeneratedKeys()));
    }
    expect(List.of("" + count), run("SELECT count(*) FROM counted WHERE id = n"));
  }

  /** From the sixth run of a statement on, the driver reads in binary the types for which it can. */
  static void roundTrip(String table, String type, String text) throws SQLException {
    run("CREATE TABLE " + table + " (id serial PRIMARY KEY, v " + type + ")");
    PreparedStatement insert = connection.prepareStatement("INSERT INTO " + table + " (v) VALUES (?)");
    PreparedStatement select = connection.prepareStatement("SELECT v FROM " + table + " WHERE id = ?");
    insert.setObject(1, text, Types.OTHER);
    for (int id = 1; id <= 8; id++) {
      expect(1, insert.executeUpdate());
      select.setInt(1, id);
      ResultSet row = select.executeQuery();
      row.next();
      if (type.equals("mood")) insert.setObject(1, row.getString(1), Types.OTHER);
      else insert.setObject(1, row.getObject(1));
    }
    expect(Collections.nCopies(8, text), run("SELECT format('%s', v) FROM " + table));
  }

  /** A batch ends with one Sync, and so is one transaction. */
  static void batches() throws SQLException {
    PreparedStatement insert = connection.prepareStatement("INSERT INTO people (email, age) VALUES (?, ?)");
    for (int n = 0; n < 22; n++) {
      insert.setString(1, "p" + n % 21);
      insert.setLong(2, n);
      insert.addBatch();
      if (n == 19) expect(20, Arrays.stream(insert.executeBatch()).sum());
    }
    expect("23505", stateOf(insert::executeBatch));
    expect(List.of("21"), run("SELECT count(*) FROM people"));
  }

  /** With a fetch size, a result is a portal that stays open while other statements run. */
  static void transactions() throws SQLException {
    connection.setAutoCommit(false);
    Statement select = connection.createStatement();
    select.setFetchSize(4);
    ResultSet people = select.executeQuery("SELECT id FROM people");
    int count = 0;
    for (; people.next(); count++) {
      run("INSERT INTO people (email) VALUES ('copy " + people.getInt(1) + "')");
      Savepoint savepoint = connection.setSavepoint();
      expect("22012", stateOf(() -> run("SELECT 1 / 0")));
      connection.rollback(savepoint);
    }
    connection.commit();
    run("DELETE FROM people");
    connection.rollback();
    connection.setAutoCommit(true);
    expect(List.of("21", "42"), List.of("" + count, run("SELECT count(*) FROM people").get(0)));
  }

  static List<String> linesOf(String name) throws Exception {
    return Files.readAllLines(Path.of("postgres", name));
  }

  static List<String> run(String text) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return statement.execute(text) ? texts(statement.getResultSet()) : List.of();
    }
  }

  static List<String> texts(ResultSet rows) throws SQLException {
    List<String> texts = new ArrayList<>();
    while (rows.next()) texts.add(rows.getString(1));
    return texts;
  }

  interface Action {
    void run() throws SQLException;
  }

  static String stateOf(Action action) {
    try {
      action.run();
      return "00000";
    } catch (SQLException error) {
      return error.getSQLState();
    }
  }

  static void expect(Object expected, Object found) {
    if (!expected.equals(found)) throw new AssertionError("expected " + expected + ", but found " + found);
  }
}
