// A Curator client and a plain Java client with the given session timeout, or with "default" settings. Each holds a lock, and writes all the
// time. For each line of input, both write once more and check their locks; the program then prints their sessions.

import java.util.Scanner;
import java.util.concurrent.Callable;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

public class LockHolders {
  static void fail(Object why) {
    System.out.println(why);
    Runtime.getRuntime().halt(1);
  }

  static <T> T retried(Callable<T> request) throws Exception {
    while (true) {
      try {
        return request.call();
      } catch (KeeperException.ConnectionLossException e) {
        Thread.sleep(50);
      }
    }
  }

  static void keepWriting(Callable<?> write) {
    Thread writer = new Thread(() -> {
      try {
        while (true) {
          retried(write);
          Thread.sleep(100);
        }
      } catch (Exception e) {
        fail(e);
      }
    });
    writer.setDaemon(true);
    writer.start();
  }

  public static void main(String[] args) throws Exception {
    // The plain client has no default timeout, so it takes that of zkCli. Curator has no default retry policy.
    boolean isDefault = args[1].equals("default");
    int timeoutMs = isDefault ? 30_000 : Integer.parseInt(args[1]);
    CuratorFramework curator = isDefault
        ? CuratorFrameworkFactory.newClient(args[0], new ExponentialBackoffRetry(1000, 3))
        : CuratorFrameworkFactory.newClient(args[0], timeoutMs, timeoutMs, new RetryForever(100));
    curator.getConnectionStateListenable().addListener((ignored, state) -> {
      if (state == ConnectionState.LOST) fail("Curator has lost its session");
    });
    curator.start();
    InterProcessMutex mutex = new InterProcessMutex(curator, "/curator-lock");
    mutex.acquire();
    String held = mutex.getParticipantNodes().iterator().next();
    ZooKeeper plain = new ZooKeeper(args[0], timeoutMs, event -> {});
    retried(() -> plain.create("/java-lock", new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL));

    Callable<Long> curatorWrite = () -> curator.setData().forPath(held, new byte[0]).getEphemeralOwner();
    Callable<Long> plainWrite = () -> plain.setData("/java-lock", new byte[0], -1).getEphemeralOwner();
    // So that the ensemble tracker's read stands behind a write, as it does in a busy client.
    ZooKeeper below = curator.getZookeeperClient().getZooKeeper();
    below.addWatch("/zookeeper/migrate-back", event -> {
      if (event.getPath() != null) below.setData(held, new byte[0], -1, null, null);
    }, AddWatchMode.PERSISTENT);
    keepWriting(curatorWrite);
    keepWriting(plainWrite);
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); input.nextLine()) {
      System.out.println(retried(curatorWrite) + " " + retried(plainWrite));
    }
  }
}
