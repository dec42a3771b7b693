import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Uses etcd through jetcd. */
class UseJetcd {
  static final BufferedReader ORDERS = new BufferedReader(new InputStreamReader(System.in));
  static final List<String> ENDPOINTS =
      Stream.of(System.getenv("ETCD_ENDPOINTS").split(",")).map(one -> "http://" + one).toList();
  static final Client CLIENT = connect(null, null);

  public static void main(String[] args) throws Exception {
    long first = keys();
    watches(first);
    large();
    leases();
    locksAndElections();
    users();
    loss();
    System.exit(0);
  }

  static Client connect(String name, String password) {
    return connect(ENDPOINTS, name, password);
  }

  static Client connect(List<String> endpoints, String name, String password) {
    var builder = Client.builder().endpoints(endpoints.toArray(String[]::new)).waitForReady(false);
    return name == null ? builder.build() : builder.user(bytes(name)).password(bytes(password)).build();
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  static void tell(String what, Object... seen) {
    System.out.println(what + ": " + List.of(seen));
  }

  static <T> T get(CompletableFuture<T> answer) throws Exception {
    return answer.get(20, TimeUnit.SECONDS);
  }

  static void tellError(String what, CompletableFuture<?> call) {
    try {
      tell(what, "no error", get(call));
    } catch (Exception error) {
      Throwable cause = error;
      while (cause.getCause() != null) cause = cause.getCause();
      tell(what, cause.getClass().getSimpleName(), String.valueOf(cause.getMessage()));
    }
  }

  /** Has something done to the cluster, and returns when it is done. */
  static void order(String what) throws Exception {
    System.out.println("> " + what);
    ORDERS.readLine();
  }

  static String text(KeyValue kv) {
    return kv == null ? "-" : kv.getKey() + "=" + kv.getValue();
  }

  static List<String> texts(List<KeyValue> kvs) {
    return kvs.stream().map(UseJetcd::text).toList();
  }

  static long keys() throws Exception {
    var kv = CLIENT.getKVClient();
    long first = get(kv.put(bytes("kv/a"), bytes("1"))).getHeader().getRevision();
    var before = get(kv.put(bytes("kv/a"), bytes("2"), PutOption.builder().withPrevKV().build()));
    tell("put with the previous value", text(before.getPrevKv()));
    get(kv.put(bytes("kv/b"), bytes("b")));
    var descending = GetOption.builder().isPrefix(true).withSortField(GetOption.SortTarget.KEY)
        .withSortOrder(GetOption.SortOrder.DESCEND).withLimit(1).build();
    var got = get(kv.get(bytes("kv/"), descending));
    tell("get", texts(got.getKvs()), got.getCount(), got.isMore());
    var deleted = get(kv.delete(bytes("kv/b"), DeleteOption.builder().withPrevKV(true).build()));
    tell("delete", deleted.getDeleted(), texts(deleted.getPrevKvs()));
    for (String what : List.of("transaction", "and again")) {
      var done = get(kv.txn().If(new Cmp(bytes("kv/a"), Cmp.Op.EQUAL, CmpTarget.value(bytes("2"))))
          .Then(Op.put(bytes("kv/c"), bytes("c"), PutOption.DEFAULT), Op.get(bytes("kv/a"), GetOption.DEFAULT),
              Op.delete(bytes("kv/a"), DeleteOption.DEFAULT))
          .Else(Op.get(bytes("kv/c"), GetOption.DEFAULT)).commit());
      tell(what, done.isSucceeded(), texts(done.getGetResponses().get(0).getKvs()));
    }
    tellError("no key", kv.put(bytes(""), bytes("x")));
    return first;
  }

  /** What a watch has seen so far. */
  static class Seen extends LinkedBlockingQueue<String> implements Watch.Listener {
    @Override
    public void onNext(io.etcd.jetcd.watch.WatchResponse answer) {
      for (var event : answer.getEvents())
        add(event.getEventType() + " " + text(event.getKeyValue()) + " " + text(event.getPrevKV()));
    }

    @Override
    public void onError(Throwable error) {
      add(error.getClass().getSimpleName() + " " + error.getMessage());
    }

    @Override
    public void onCompleted() {
      add("completed");
    }

    List<String> next(int count) throws Exception {
      var all = new ArrayList<String>();
      while (all.size() < count) all.add(UseJetcd.take(this));
      return all;
    }
  }

  static <T> T take(BlockingQueue<T> queue) throws Exception {
    T next = queue.poll(20, TimeUnit.SECONDS);
    if (next == null) throw new IllegalStateException("nothing within 20 s");
    return next;
  }

  static void watches(long first) throws Exception {
    var watch = CLIENT.getWatchClient();
    var seen = new Seen();
    var past = WatchOption.builder().isPrefix(true).withRevision(first).withPrevKV(true).build();
    try (var watcher = watch.watch(bytes("kv/"), past, seen)) {
      tell("watch from the past", seen.next(6));
      get(CLIENT.getKVClient().put(bytes("kv/d"), bytes("d")));
      tell("and on", seen.next(1));
    }
    // Other members compact a little later.
    try (var one = connect(ENDPOINTS.subList(0, 1), null, null)) {
      get(one.getKVClient().compact(first + 2));
      var compacted = new Seen();
      one.getWatchClient().watch(bytes("kv/a"), WatchOption.builder().withRevision(first).build(), compacted);
      tell("watch what is compacted", compacted.next(1));
    }
  }

  /** Writes large values, and then enough small ones for a long replay. */
  static void large() throws Exception {
    var kv = CLIENT.getKVClient();
    int[] largeSizes = {30_000, 300_000, 1_000_000};
    int count = 153;
    long start = get(kv.put(bytes("bulk"), bytes(""))).getHeader().getRevision() + 1;
    for (int i = 0; i < count; i++) {
      get(kv.put(bytes("bulk/" + i), bytes("x".repeat(i < largeSizes.length ? largeSizes[i] : 300))));
    }
    tell("a large value", get(kv.get(bytes("bulk/2"))).getKvs().get(0).getValue().size());
    var seen = new Seen();
    var past = WatchOption.builder().isPrefix(true).withRevision(start).build();
    try (var watcher = CLIENT.getWatchClient().watch(bytes("bulk/"), past, seen)) {
      tell("a long replay", seen.next(count).toString().length());
    }
  }

  static void leases() throws Exception {
    var leases = CLIENT.getLeaseClient();
    long lease = get(leases.grant(60)).getID();
    get(CLIENT.getKVClient().put(bytes("lease/a"), bytes("x"), PutOption.builder().withLeaseId(lease).build()));
    tell("keep alive", get(leases.keepAliveOnce(lease)).getTTL());
    var life = get(leases.timeToLive(lease, LeaseOption.builder().withAttachedKeys().build()));
    tell("lease", life.getGrantedTTL(), life.getKeys());
    get(leases.revoke(lease));
    tell("revoked", get(CLIENT.getKVClient().get(bytes("lease/a"))).getCount());
    tellError("revoke again", leases.revoke(lease));
    tellError("keep nothing alive", leases.keepAliveOnce(lease));
  }

  static void locksAndElections() throws Exception {
    long one = get(CLIENT.getLeaseClient().grant(60)).getID();
    long two = get(CLIENT.getLeaseClient().grant(60)).getID();
    var lock = CLIENT.getLockClient();
    var held = get(lock.lock(bytes("lock"), one)).getKey();
    var next = lock.lock(bytes("lock"), two);
    tell("waits", !next.isDone());
    get(lock.unlock(held));
    get(lock.unlock(get(next).getKey()));

    var election = CLIENT.getElectionClient();
    tellError("nobody leads", election.leader(bytes("election")));
    var observed = new LinkedBlockingQueue<String>();
    election.observe(bytes("election"), new Election.Listener() {
      @Override
      public void onNext(io.etcd.jetcd.election.LeaderResponse answer) {
        observed.add(answer.getKv().getValue().toString());
      }

      @Override
      public void onError(Throwable error) {
        observed.add(error.toString());
      }

      @Override
      public void onCompleted() {}
    });
    var leader = get(election.campaign(bytes("election"), one, bytes("a"))).getLeader();
    tell("elected", take(observed));
    get(election.proclaim(leader, bytes("still a")));
    tell("proclaimed", take(observed));
    var successor = election.campaign(bytes("election"), two, bytes("b"));
    get(election.resign(leader));
    get(successor);
    tell("the next leader", take(observed));
    tellError("not the leader", election.proclaim(leader, bytes("c")));
    get(CLIENT.getLeaseClient().revoke(one));
    get(CLIENT.getLeaseClient().revoke(two));
  }

  static void users() throws Exception {
    var auth = CLIENT.getAuthClient();
    get(auth.roleAdd(bytes("app")));
    get(auth.roleGrantPermission(bytes("app"), bytes("app/"), bytes("app0"), Permission.Type.READWRITE));
    get(auth.userAdd(bytes("root"), bytes("r")));
    get(auth.userAdd(bytes("ann"), bytes("a")));
    get(auth.userGrantRole(bytes("ann"), bytes("app")));
    get(auth.userGrantRole(bytes("root"), bytes("root")));
    get(auth.authEnable());
    tellError("nobody", CLIENT.getKVClient().put(bytes("app/a"), bytes("x")));
    try (var ann = connect("ann", "a"); var root = connect("root", "r"); var wrong = connect("ann", "b")) {
      tellError("a wrong password", wrong.getKVClient().get(bytes("app/a")));
      get(ann.getKVClient().put(bytes("app/a"), bytes("x")));
      tell("ann", texts(get(ann.getKVClient().get(bytes("app/a"))).getKvs()));
      tellError("not ann's", ann.getKVClient().get(bytes("b")));
      get(root.getAuthClient().authDisable());
    }
    get(auth.userDelete(bytes("root")));
    get(auth.userDelete(bytes("ann")));
    get(auth.roleDelete(bytes("app")));
  }

  static void loss() throws Exception {
    var seen = new Seen();
    CLIENT.getWatchClient().watch(bytes("loss/"), WatchOption.builder().isPrefix(true).build(), seen);
    var written = IntStream.range(0, 40).mapToObj(i -> String.format("loss/%02d", i)).toList();
    for (int i = 0; i < written.size(); i++) {
      if (i == 10) order("kill the leader");
      if (i == 30) order("start it again");
      var key = bytes(written.get(i));
      while (true) {
        try {
          // A write that was on its way to the lost leader is answered after 7 s.
          CLIENT.getKVClient().txn().If(new Cmp(key, Cmp.Op.EQUAL, CmpTarget.createRevision(0)))
              .Then(Op.put(key, bytes(""), PutOption.DEFAULT)).commit().get(2, TimeUnit.SECONDS);
          break;
        } catch (Exception error) {
          System.err.println("retries after " + error);
          Thread.sleep(50);
        }
      }
    }
    var expected = written.stream().map(key -> "PUT " + key + "= =").toList();
    var all = new ArrayList<String>();
    while (all.size() < written.size()) {
      String next = take(seen);
      // jetcd reports that it lost a connection, and continues through another.
      if (!next.startsWith("EtcdException")) all.add(next);
    }
    tell("seen while the leader was lost", all.equals(expected) ? "everything" : all);
  }
}
