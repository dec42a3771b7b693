import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import java.net.InetSocketAddress;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Serves HTTP, and puts a key through jetcd for each request. REMEDY=1 adds what the guide recommends. */
class ServeJetcd {
  static final boolean HAS_REMEDY = "1".equals(System.getenv("REMEDY"));
  static final ByteSequence KEY = ByteSequence.from("java", UTF_8);

  public static void main(String[] arguments) throws Exception {
    KV kv = Client.builder().endpoints(System.getenv("CLUSTERCTL_ENDPOINTS").split(",")).build().getKVClient();
    var address = new InetSocketAddress("127.0.0.1", Integer.parseInt(System.getenv("PORT")));
    var server = HttpServer.create(address, 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", exchange -> {
      try (exchange) {
        exchange.sendResponseHeaders(put(kv) ? 200 : 503, -1);
      }
    });
    server.start();
  }

  /** The client gives each attempt to the next member. */
  static boolean put(KV kv) {
    for (int attempt = 0; attempt < (HAS_REMEDY ? 3 : 1); attempt++) {
      try {
        var response = kv.put(KEY, KEY);
        if (HAS_REMEDY) response.get(300, TimeUnit.MILLISECONDS);
        else response.get();
        return true;
      } catch (ExecutionException | InterruptedException | TimeoutException error) {
        System.err.println(error);
      }
    }
    return false;
  }
}
