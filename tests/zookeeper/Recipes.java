// Curator's recipes and the Java client below them. Each client begins at its own server, and learns of the
// others from /zookeeper/config. The leader dies while the recipes are held or in use.
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.atomic.*;
import org.apache.curator.framework.recipes.barriers.*;
import org.apache.curator.framework.recipes.cache.*;
import org.apache.curator.framework.recipes.leader.*;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.framework.recipes.queue.*;
import org.apache.curator.framework.state.*;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.*;

public class Recipes {
  static final List<CuratorFramework> clients = new ArrayList<>();
  static final ExecutorService pool = Executors.newCachedThreadPool();

  static void check(boolean holds, String what) {
    if (!holds) throw new AssertionError(what);
  }

  static void await(String what, Callable<Boolean> condition) throws Exception {
    for (int tries = 0; !condition.call(); ++tries) {
      check(tries < 1200, "not within a minute: " + what);
      Thread.sleep(50);
    }
  }

  static ZooKeeper plain(CuratorFramework client) throws Exception {
    return client.getZookeeperClient().getZooKeeper();
  }

  static List<Long> sessions() throws Exception {
    var all = new ArrayList<Long>();
    for (var client : clients) {
      client.setData().forPath("/");  // waits for the connection, and for all earlier writes
      all.add(plain(client).getSessionId());
    }
    return all;
  }

  static void killLeader() throws Exception {
    var before = sessions();
    System.out.println("kill the leader");
    System.in.read();
    check(sessions().equals(before), "a new session instead of the old one");
  }

  static void mutexAndCache() throws Exception {
    clients.get(0).create().creatingParentContainersIfNeeded().forPath("/data/count", "0".getBytes());
    var caches = clients.stream().map(client -> CuratorCache.build(client, "/data")).toList();
    caches.forEach(CuratorCache::start);
    var rounds = new AtomicInteger();
    var last = new AtomicInteger(Integer.MAX_VALUE);
    var workers = clients.stream().map(client -> pool.submit(() -> {
      var mutex = new InterProcessMutex(client, "/mutex");
      while (rounds.get() < last.get()) {
        check(mutex.acquire(90, SECONDS), "the mutex is never free");
        int count = Integer.parseInt(new String(client.getData().forPath("/data/count")));
        check(count == rounds.getAndIncrement(), "an update under the mutex was lost");
        client.setData().forPath("/data/count", Integer.toString(count + 1).getBytes());
        mutex.release();
      }
      return null;
    })).toList();
    await("first rounds", () -> rounds.get() > 10);
    killLeader();
    last.set(rounds.get() + 20);
    for (var worker : workers) worker.get();
    for (var cache : caches)
      await("the cache", () -> new String(cache.get("/data/count").get().getData()).equals(rounds.toString()));
  }

  static void latchSemaphoreBarrierQueueAndCounter() throws Exception {
    var latches = new ArrayList<>(clients.stream().map(client -> new LeaderLatch(client, "/latch")).toList());
    for (var latch : latches) latch.start();
    var lease = new InterProcessSemaphoreV2(clients.get(0), "/leases", 1).acquire();
    new DistributedBarrier(clients.get(0), "/barrier").setBarrier();
    for (byte i = 0; i < 3; ++i) new SimpleDistributedQueue(clients.get(i), "/queue").offer(new byte[] {i});
    var waiting = clients.stream()
        .map(client -> pool.submit(() -> new DistributedBarrier(client, "/barrier").waitOnBarrier(200, SECONDS))).toList();
    killLeader();

    check(waiting.stream().noneMatch(Future::isDone), "the barrier let a client pass");
    new DistributedBarrier(clients.get(1), "/barrier").removeBarrier();
    for (var waiter : waiting) check(waiter.get(), "the barrier did not open");
    var semaphore = new InterProcessSemaphoreV2(clients.get(1), "/leases", 1);
    check(semaphore.acquire(1, SECONDS) == null, "two leases of one");
    lease.close();
    check(semaphore.acquire(60, SECONDS) != null, "the lease did not come back");
    for (int i = 0; i < 3; ++i) {
      check(new SimpleDistributedQueue(clients.get(i), "/queue").take()[0] == i, "the order of the queue");
      var counter = new DistributedAtomicLong(clients.get(i), "/counter", new RetryForever(10));
      check(counter.increment().postValue() == i + 1, "the counter");
      await("one leader", () -> latches.stream().filter(LeaderLatch::hasLeadership).count() == 1);
      var leader = latches.stream().filter(LeaderLatch::hasLeadership).findAny().get();
      leader.close();
      latches.remove(leader);
    }
  }

  static void plainClient() throws Exception {
    var fired = new CountDownLatch(clients.size());
    for (var client : clients) {
      plain(client).exists("/awaited", event -> {
        if (event.getType() == Watcher.Event.EventType.NodeCreated) fired.countDown();
      });
    }
    killLeader();
    var zk = plain(clients.get(0));
    zk.multi(List.of(Op.create("/awaited", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL),
                     Op.setData("/awaited", new byte[] {7}, 0)));
    check(fired.await(60, SECONDS), "a watch was lost");
    var read = zk.multi(List.of(Op.getData("/awaited"), Op.getChildren("/none")));
    check(((OpResult.GetDataResult) read.get(0)).getData()[0] == 7, "multiRead's data");
    check(read.get(1) instanceof OpResult.ErrorResult, "multiRead's error");
    check(zk.getEphemerals("/awaited").equals(List.of("/awaited")), "getEphemerals");
  }

  public static void main(String[] arguments) {
    try {
      for (String host : arguments[0].split(",")) {
        var client = CuratorFrameworkFactory.builder().connectString(host).retryPolicy(new RetryForever(50))
            .connectionStateErrorPolicy(new SessionConnectionStateErrorPolicy()).build();
        client.start();
        await("the list of servers", () -> client.getCurrentConfig().getVotingMembers().size() == 3);
        clients.add(client);
      }
      mutexAndCache();
      latchSemaphoreBarrierQueueAndCounter();
      plainClient();
      System.exit(0);
    } catch (Throwable failure) {
      failure.printStackTrace();
      System.exit(1);
    }
  }
}
