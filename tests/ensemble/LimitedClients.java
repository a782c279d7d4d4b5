// ZooKeeper's Java client and Curator at a node's limits. Run by java_limits.py as: LimitedClients SCENARIO HOST...
// A line "do ACTION" asks the test for that action, and waits for an empty line. The last line of a success is "passed".

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.TreeCache;
import org.apache.curator.framework.recipes.cache.TreeCacheEvent;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

public class LimitedClients {
  static final int TIMEOUT_S = 120;
  static final int LONG_SESSION_MS = 40_000;

  static class Client {
    final AtomicInteger connects = new AtomicInteger();
    final AtomicInteger events = new AtomicInteger();
    final AtomicInteger replies = new AtomicInteger();
    final AtomicInteger errors = new AtomicInteger();
    final ZooKeeper zk;

    Client(String hosts, String user, int sessionMs) throws Exception {
      zk = new ZooKeeper(hosts, sessionMs, event -> {
        if (event.getType() != EventType.None) events.incrementAndGet();
        else if (event.getState() == KeeperState.SyncConnected) connects.incrementAndGet();
      });
      zk.addAuthInfo("digest", (user + ":x").getBytes());
      await("the client connects", () -> connects.get() > 0);
    }

    void create(String path, int bytes, CreateMode mode) throws Exception {
      zk.create(path, new byte[bytes], Ids.OPEN_ACL_UNSAFE, mode);
    }

    void readAsync(String path) {
      zk.getData(path, false, (code, p, context, data, stat) -> (code == 0 ? replies : errors).incrementAndGet(), null);
    }

    void awaitReplies(int count) throws Exception {
      await("all reads end", () -> replies.get() + errors.get() == count);
      check(errors.get() == 0, errors + " reads failed");
    }
  }

  static void check(boolean holds, String failure) {
    if (!holds) throw new AssertionError(failure);
  }

  static void await(String what, Callable<Boolean> holds) throws Exception {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_S);
    while (!holds.call()) {
      check(System.nanoTime() < end, "timed out waiting until " + what);
      Thread.sleep(5);
    }
  }

  static void ask(String action) throws Exception {
    System.out.println("do " + action);
    System.in.read();
  }

  static void pipeline(String host) throws Exception {
    Client flooder = new Client(host, "pipeline", LONG_SESSION_MS);
    Client other = new Client(host, "pipeline", LONG_SESSION_MS);
    flooder.create("/large", 100_000, CreateMode.PERSISTENT);
    // After small replies, the gateway reads many requests at once.
    for (int i = 0; i < 500; i++) flooder.zk.exists("/", false);
    ask("pause");
    flooder.zk.setData("/", null, -1, (code, path, context, stat) -> {}, null);
    for (int i = 0; i < 300; i++) flooder.readAsync("/large");
    ask("resume");
    await("the first reply arrives", () -> flooder.replies.get() > 0);
    other.zk.exists("/", false);
    check(flooder.replies.get() < 200, "the other client waited for " + flooder.replies + " large reads");
    ask("unlimit");
    flooder.awaitReplies(300);
  }

  static void neverPings(String host) throws Exception {
    Client client = new Client(host, "neverPings", 6_000);
    client.create("/costly", 100_000, CreateMode.PERSISTENT);
    int reads = 12;
    for (int i = 0; i < reads; i++) {
      client.readAsync("/costly");
      Thread.sleep(500);  // This pace is the scenario: the client pings only after a second without a request.
    }
    check(client.replies.get() == 0, "the client was not throttled");
    ask("unlimit");
    client.awaitReplies(reads);
  }

  static void failover(String survivor, String stopped) throws Exception {
    Client staying = new Client(survivor, "failover", LONG_SESSION_MS);
    Client moving = new Client(stopped + "," + survivor, "failover", LONG_SESSION_MS);
    while (!moving.zk.toString().contains(stopped + " lastZxid")) {
      moving.zk.close();
      moving = new Client(stopped + "," + survivor, "failover", LONG_SESSION_MS);
    }
    moveWatches(staying, moving);
  }

  static void moveWatches(Client staying, Client moving) throws Exception {
    moving.create("/lock", 0, CreateMode.EPHEMERAL);
    for (int i = 0; i < 500; i++) {
      staying.zk.exists("/staying-" + i, true);
      moving.zk.exists("/moving-" + i, true);
    }
    ask("kill");
    await("the client moves", () -> moving.connects.get() > 1);
    moving.zk.delete("/lock", -1);
    staying.create("/moving-499", 0, CreateMode.PERSISTENT);
    await("a restored watch fires", () -> moving.events.get() == 1);
    moving.zk.exists("/moving-499", true);
    try {
      moving.zk.exists("/one-more", true);
      check(false, "a new watch passed the limit");
    } catch (KeeperException.SystemErrorException expected) {
      moving.zk.delete("/moving-499", -1);
    }
    await("the renewed watch fires", () -> moving.events.get() == 2);
    check(moving.connects.get() == 2, "the client connected " + moving.connects + " times");
  }

  static void treeCache(String host) throws Exception {
    Client writer = new Client(host, "writer", LONG_SESSION_MS);
    writer.create("/tree", 0, CreateMode.PERSISTENT);
    for (int parent = 0; parent < 140; parent++) {
      List<Op> creates = new ArrayList<>();
      for (int child = 0; child < 1_000; child++) {
        String path = "/tree/" + parent + (child == 0 ? "" : "/" + child);
        creates.add(Op.create(path, new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
      }
      writer.zk.multi(creates);
    }
    CuratorFramework curator = CuratorFrameworkFactory.newClient(host, new RetryNTimes(0, 0));
    curator.start();
    AtomicInteger initialized = new AtomicInteger();
    AtomicInteger suspended = new AtomicInteger();
    TreeCache cache = new TreeCache(curator, "/tree");
    cache.getListenable().addListener((client, event) -> {
      if (event.getType() == TreeCacheEvent.Type.INITIALIZED) initialized.incrementAndGet();
      if (event.getType() == TreeCacheEvent.Type.CONNECTION_SUSPENDED) suspended.incrementAndGet();
    });
    cache.start();
    await("the cache is loaded", () -> initialized.get() + suspended.get() > 0);
    check(suspended.get() == 0, "the cache was disconnected");
    ask("count");
    writer.zk.setData("/tree/139/999", new byte[1], -1);
    await("the cache sees a change", () -> cache.getCurrentData("/tree/139/999").getData().length == 1);
  }

  public static void main(String[] arguments) {
    try {
      switch (arguments[0]) {
        case "pipeline" -> pipeline(arguments[1]);
        case "neverPings" -> neverPings(arguments[1]);
        case "failover" -> failover(arguments[1], arguments[2]);
        case "treeCache" -> treeCache(arguments[1]);
        default -> check(false, "unknown scenario " + arguments[0]);
      }
      System.out.println("passed");
    } catch (Throwable failure) {
      failure.printStackTrace();
    }
    System.exit(0);
  }
}
