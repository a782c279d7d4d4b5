// A Curator client with its ensemble tracker, which holds the ephemeral znode /tracking. For each line of input it waits until the
// tracker has read /zookeeper/config, and prints its session and its connect string. A line that is not empty is a new connect string.

import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import org.apache.curator.ensemble.fixed.FixedEnsembleProvider;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.CreateMode;

public class TrackingCurator {
  static void awaitTracker(CuratorFramework client) throws Exception {
    client.getConfig().forEnsemble();
    // Callbacks run in order, so the tracker's has returned before this one.
    CountDownLatch called = new CountDownLatch(1);
    client.checkExists().inBackground((ignored, event) -> called.countDown()).forPath("/");
    called.await();
  }

  public static void main(String[] args) throws Exception {
    FixedEnsembleProvider servers = new FixedEnsembleProvider(args[0]);
    try (CuratorFramework client = CuratorFrameworkFactory.builder().ensembleProvider(servers).sessionTimeoutMs(120000)
        .connectionTimeoutMs(120000).retryPolicy(new RetryForever(100)).defaultData(new byte[0]).build()) {
      Semaphore connections = new Semaphore(0);
      client.getConnectionStateListenable().addListener((ignored, state) -> {
        if (state.isConnected()) connections.release();
      });
      client.start();
      connections.acquire();
      client.create().withMode(CreateMode.EPHEMERAL).forPath("/tracking");
      for (Scanner input = new Scanner(System.in); input.hasNextLine();) {
        String line = input.nextLine();
        if (!line.isEmpty()) {
          servers.setConnectionString(line);
          client.getZookeeperClient().getZooKeeper().updateServerList(line);
          connections.acquire();
        }
        awaitTracker(client);
        System.out.println(client.getZookeeperClient().getZooKeeper().getSessionId() + " " + servers.getConnectionString());
      }
    }
  }
}
