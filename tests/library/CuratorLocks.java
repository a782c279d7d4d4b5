// Curator's locks, with the commands and replies of lock_driver.cpp.

import java.util.*;
import java.util.concurrent.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.retry.RetryOneTime;

public class CuratorLocks {
  /** Returns what releases the lock, or null after the timeout. */
  static AutoCloseable acquire(CuratorFramework zk, String kind, String path, int waitMs) throws Exception {
    if (kind.equals("semaphore")) return new InterProcessSemaphoreV2(zk, path, 2).acquire(waitMs, TimeUnit.MILLISECONDS);
    if (kind.equals("latch")) {
      LeaderLatch latch = new LeaderLatch(zk, path);
      latch.start();
      return latch.await(waitMs, TimeUnit.MILLISECONDS) ? latch : null;
    }
    InterProcessReadWriteLock pair = new InterProcessReadWriteLock(zk, path);
    InterProcessMutex lock = kind.equals("read") ? pair.readLock() : kind.equals("write") ? pair.writeLock() : new InterProcessMutex(zk, path);
    return lock.acquire(waitMs, TimeUnit.MILLISECONDS) ? lock::release : null;
  }

  public static void main(String[] arguments) throws Exception {
    CuratorFramework zk = CuratorFrameworkFactory.newClient(arguments[0], new RetryOneTime(100));
    zk.start();
    Map<String, CountDownLatch> releases = new HashMap<>();
    for (Scanner in = new Scanner(System.in); in.hasNextLine();) {
      String[] words = in.nextLine().split(" ");
      CountDownLatch release = releases.computeIfAbsent(words[1], id -> new CountDownLatch(1));
      if (words[0].equals("release")) {
        release.countDown();
        continue;
      }
      // Only the thread that acquired a lock may release it.
      new Thread(() -> {
        String result = "ok";
        try (AutoCloseable held = acquire(zk, words[2], words[3], Integer.parseInt(words[4]))) {
          System.out.println(words[1] + (held != null ? " ok" : " OPERATIONTIMEOUT"));
          release.await();
        } catch (Exception e) {
          result = e.toString();
        }
        System.out.println(words[1] + " " + result);
      }).start();
    }
    System.exit(0);
  }
}
