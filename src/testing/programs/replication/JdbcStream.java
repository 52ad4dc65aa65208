import java.io.PrintStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.*;
import java.util.Properties;
import org.postgresql.PGConnection;
import org.postgresql.replication.*;

/** The replication API of pgJDBC. ../postgres/stream-readers.ts describes the steps. */
public class JdbcStream {
  /** What precedes the text in an Insert message with one column. */
  static final int INSERT_HEADER = 13;

  public static void main(String[] args) throws Exception {
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    URI url = new URI(System.getenv("DATABASE_URL"));
    Properties properties = new Properties();
    properties.put("user", url.getUserInfo().split(":")[0]);
    properties.put("password", url.getUserInfo().split(":")[1]);
    properties.put("replication", "database");
    properties.put("assumeMinServerVersion", "10");
    properties.put("preferQueryMode", "simple");
    Connection connection = DriverManager.getConnection(
        "jdbc:postgresql://" + url.getHost() + ":" + url.getPort() + url.getPath(), properties);
    PGReplicationConnection api = connection.unwrap(PGConnection.class).getReplicationAPI();
    api.createReplicationSlot().logical().withSlotName("reader").withOutputPlugin("pgoutput").make();
    PGReplicationStream stream = api.replicationStream().logical().withSlotName("reader")
        .withSlotOption("proto_version", 1).withSlotOption("publication_names", "notes").start();
    out.println("streaming");
    for (String note = ""; ; ) {
      ByteBuffer message = stream.read();
      byte type = message.get(0);
      if (type == 'I') out.println(note = StandardCharsets.UTF_8.decode(message.position(INSERT_HEADER)).toString());
      if (type != 'C') continue;
      stream.setFlushedLSN(stream.getLastReceiveLSN());
      stream.forceUpdateStatus();
      if (note.equals("last")) break;
    }
    stream.close();
    connection.createStatement().execute("SELECT 1");
    connection.close();
  }
}
