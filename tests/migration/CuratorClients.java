// Curator clients, one for each connect string. Each holds a lock of its own and a watch on /finish from its start. Until that watch
// fires, it increments /curator/counter under a shared lock. The exit code is 1 if a session, a lock or an increment was lost.

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.data.Stat;

public class CuratorClients {
  static final String COUNTER = "/curator/counter";

  static void fail(Object why) {
    System.out.println(why);
    Runtime.getRuntime().halt(1);
  }

  // Without Curator's retries, which would turn a lost reply into a wrong version.
  static void increment(CuratorFramework client) throws Exception {
    Stat stat = new Stat();
    int value = Integer.parseInt(new String(client.getData().storingStatIn(stat).forPath(COUNTER)));
    try {
      client.getZookeeperClient().getZooKeeper().setData(COUNTER, Integer.toString(value + 1).getBytes(), stat.getVersion());
    } catch (KeeperException.ConnectionLossException e) {
      // The history checker finds out whether it took effect.
    }
  }

  static void work(String connect, int number) throws Exception {
    // The ensemble tracker would connect to the servers' own addresses, past the recorder.
    try (CuratorFramework client = CuratorFrameworkFactory.builder().connectString(connect).sessionTimeoutMs(120000)
        .connectionTimeoutMs(120000).retryPolicy(new RetryForever(100)).ensembleTracker(false).defaultData(new byte[0]).build()) {
      client.getConnectionStateListenable().addListener((ignored, state) -> {
        if (state == ConnectionState.LOST) fail("client " + number + " has lost its session");
      });
      client.start();
      CountDownLatch finished = new CountDownLatch(1);
      client.checkExists().usingWatcher((Watcher) event -> {
        if (event.getType() == Watcher.Event.EventType.NodeCreated) finished.countDown();
      }).forPath("/finish");
      InterProcessMutex own = new InterProcessMutex(client, "/curator/held-" + number);
      own.acquire();
      InterProcessMutex shared = new InterProcessMutex(client, "/curator/lock");
      while (!finished.await(40, TimeUnit.MILLISECONDS)) {
        shared.acquire();
        increment(client);
        shared.release();
      }
      if (own.getParticipantNodes().size() != 1) fail("client " + number + " has lost the lock that it held");
    }
  }

  public static void main(String[] args) throws Exception {
    List<Thread> threads = new ArrayList<>();
    for (String connect : args) {
      int number = threads.size();
      threads.add(new Thread(() -> {
        try {
          work(connect, number);
        } catch (Exception e) {
          e.printStackTrace();
          fail("client " + number + " has failed");
        }
      }));
    }
    threads.forEach(Thread::start);
    for (Thread thread : threads) thread.join();
    System.exit(0);
  }
}
