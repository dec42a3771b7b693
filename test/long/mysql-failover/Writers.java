import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** The writers of writers.cjs, with HikariCP and Connector/J, whose TLS is optional. Usage: Writers.java PORT */
class Writers {
  static void repeat(String name, String port, String initSql) {
    var pool = new HikariDataSource();
    pool.setJdbcUrl("jdbc:mysql://app:pw@127.0.0.1:" + port + "/shop");
    pool.setMaximumPoolSize(1);
    pool.setConnectionInitSql(initSql);
    Runnable write = () -> {
      try (var connection = pool.getConnection()) {
        connection.createStatement().executeUpdate("insert into orders values (1)");
        System.out.println(name + " written");
      } catch (SQLException error) {
        System.out.println(name + " failed");
      }
    };
    Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(write, 0, 200, TimeUnit.MILLISECONDS);
  }

  public static void main(String[] args) throws InterruptedException {
    repeat("hikari-default", args[0], null);
    repeat("hikari-init", args[0], "select * from orders limit 1 for update");
    Thread.currentThread().join();
  }
}
