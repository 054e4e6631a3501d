import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;

/** The scenario that ../run describes, with jetcd. */
public class Failover {
  static final ByteSequence COUNT = bytes("java/count");

  static ByteSequence bytes(Object text) {
    return ByteSequence.from(text.toString(), UTF_8);
  }

  static long countUntilStopped(KV kv) throws InterruptedException {
    for (; ; Thread.sleep(50)) {
      try {
        long count = kv.get(COUNT).get(10, SECONDS).getKvs().get(0).getVersion();
        if (kv.get(bytes("java/stop")).get(10, SECONDS).getCount() > 0) return count;
        kv.txn()
            .If(new Cmp(COUNT, Cmp.Op.EQUAL, CmpTarget.version(count)))
            .Then(Op.put(COUNT, bytes(count + 1), PutOption.DEFAULT))
            .commit()
            .get(10, SECONDS);
      } catch (ExecutionException | TimeoutException error) {
        System.out.println("trying again after " + error);
      }
    }
  }

  public static void main(String[] args) throws Exception {
    String user = System.getenv("CLIENT_USER");
    var builder = Client.builder().target("ip:///" + args[0]);
    if (user != null) builder.user(bytes(user)).password(bytes(System.getenv("CLIENT_PASSWORD")));
    try (Client client = builder.build()) {
      KV kv = client.getKVClient();
      long lease = client.getLeaseClient().grant(15).get().getID();
      client.getLeaseClient().keepAlive(lease, Observers.observer(answer -> {}));
      kv.put(bytes("java/alive"), bytes(""), PutOption.builder().withLeaseId(lease).build()).get();
      long first = kv.put(COUNT, bytes(1)).get().getHeader().getRevision();
      var seen = new LinkedBlockingQueue<ByteSequence>();
      client.getWatchClient().watch(COUNT, WatchOption.builder().withRevision(first).build(),
          answer -> answer.getEvents().forEach(event -> seen.add(event.getKeyValue().getValue())));
      long count = countUntilStopped(kv);
      for (long next = 1; next <= count; next++) {
        if (!bytes(next).equals(seen.poll(30, SECONDS))) throw new AssertionError("the watch missed " + next);
      }
      String outcome = kv.put(bytes("foreign"), bytes("")).handle((answer, error) -> String.valueOf(error)).get();
      if (outcome.contains("permission denied") != (user != null)) throw new AssertionError(outcome);
      client.getLeaseClient().revoke(lease).get();
    }
  }
}
