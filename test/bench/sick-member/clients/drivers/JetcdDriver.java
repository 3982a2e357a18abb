import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.stub.StreamObserver;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Runs jetcd, with an instance for each command. ../protocol.ts describes the input and output. */
public final class JetcdDriver implements Runnable {
  private static final Map<String, Client> CLIENTS = new ConcurrentHashMap<>();
  private static final ByteSequence VALUE = ByteSequence.from("value", UTF_8);
  /** One for each member. With the default of two, a waiting call survives a rolling restart only by chance. */
  private static final int RETRIES = 3;

  private final JsonObject command;
  /** Completes when jetcd gives up the command's watch or lease. It may continue after an error. */
  private final CompletableFuture<Void> completed = new CompletableFuture<>();

  private JetcdDriver(String line) {
    command = new JsonObject(line);
  }

  public static void main(String[] args) {
    var threads = Executors.newCachedThreadPool();
    new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines().map(JetcdDriver::new).forEach(threads::execute);
    System.exit(0);
  }

  @Override
  public void run() {
    try {
      execute();
      reply("done", "");
    } catch (Exception error) {
      reply("failed", describe(error));
    }
  }

  private void execute() throws Exception {
    var client = CLIENTS.get(command.getString("connection"));
    var key = ByteSequence.from(command.getString("key"), UTF_8);
    switch (command.getString("operation")) {
      case "connect" -> {
        var urls = command.getJsonArray("endpoints").stream().map(endpoint -> "http://" + endpoint);
        var builder = Client.builder().endpoints(urls.toArray(String[]::new)).retryMaxAttempts(RETRIES);
        CLIENTS.put(command.getString("connection"), builder.build());
      }
      case "put" -> await(client.getKVClient().put(key, VALUE));
      case "get" -> await(client.getKVClient().get(key));
      case "serializable-get" -> await(client.getKVClient().get(key, GetOption.builder().withSerializable(true).build()));
      case "watch" -> {
        client.getWatchClient().watch(
            key,
            this::onWatchResponse,
            error -> reply("warning", describe(error)),
            () -> completed.complete(null));
        completed.get();
      }
      case "lease" -> {
        client.getKVClient().put(key, VALUE, PutOption.builder().withLeaseId(startLease(client)).build()).get();
        completed.get();
      }
      case "lock-service" -> client.getLockClient().lock(key, startLease(client)).get();
      case "election-service" -> client.getElectionClient().campaign(key, startLease(client), VALUE).get();
      default -> throw new IllegalArgumentException("unknown operation in " + command);
    }
  }

  private void onWatchResponse(WatchResponse response) {
    if (response.getEvents().isEmpty()) {
      reply("unrequested", "");
    }
    response.getEvents().forEach(event -> reply("event", event.getKeyValue().getValue().toString(UTF_8)));
  }

  private void await(CompletableFuture<?> call) throws Exception {
    call.get(command.getLong("deadlineMs"), TimeUnit.MILLISECONDS);
  }

  private long startLease(Client client) throws Exception {
    long id = client.getLeaseClient().grant(command.getLong("ttlSeconds")).get().getID();
    client.getLeaseClient().keepAlive(id, new StreamObserver<>() {
      @Override
      public void onNext(LeaseKeepAliveResponse response) {}

      @Override
      public void onError(Throwable error) {
        reply("warning", describe(error));
      }

      @Override
      public void onCompleted() {
        completed.complete(null);
      }
    });
    return id;
  }

  private void reply(String kind, String text) {
    System.out.println(new JsonObject().put("id", command.getLong("id")).put("kind", kind).put("text", text).encode());
  }

  private static String describe(Throwable error) {
    return error.getCause() == null ? error.getClass().getSimpleName() + ": " + error.getMessage() : describe(error.getCause());
  }
}
