import com.sun.net.httpserver.HttpServer;
import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.SQLException;
import java.util.concurrent.Executors;

/** Writes a row with HikariCP for each request. Usage: Server.java [SOCKET_TIMEOUT VALIDATION_TIMEOUT] */
class Server {
  public static void main(String[] args) throws IOException, SQLException {
    var pool = new HikariDataSource();
    pool.setJdbcUrl("jdbc:" + System.getenv("DATABASE_URL") + (args.length == 0 ? "" : "&socketTimeout=" + args[0]));
    if (args.length > 0) pool.setValidationTimeout(Long.parseLong(args[1]));
    pool.getConnection().close();
    var server = HttpServer.create(new InetSocketAddress(Integer.parseInt(System.getenv("PORT"))), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext("/", exchange -> {
      var status = 200;
      try (var connection = pool.getConnection()) {
        connection.createStatement().executeUpdate("insert into writes values (1)");
      } catch (SQLException error) {
        status = 500;
      }
      exchange.sendResponseHeaders(status, -1);
      exchange.close();
    });
    server.start();
  }
}
