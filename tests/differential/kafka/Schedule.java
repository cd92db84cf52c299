import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;

/**
 * One random schedule of a producer and two consumers, on a topic and a group of its own. The
 * result is a log for group.model. One thread makes all calls, so the log has their real order.
 *
 * <p>With `changesLog`, transactions leave gaps, records are deleted, and consumers seek.
 */
final class Schedule implements Callable<List<String>> {
  private static final int STEPS = 60;
  private static final int MOST_RECORDS = 10;
  private static final int MOST_TIMEOUTS = 2;
  private static final int MAX_POLL_INTERVAL_MS = 1000;
  private static final Duration PATIENT = Duration.ofSeconds(60);

  /** A consumer, and the records of its batch that the application has not looked at yet. */
  private static final class Member {
    final String name;
    final Queue<ConsumerRecord<Integer, Integer>> batch = new ArrayDeque<>();
    KafkaConsumer<Integer, Integer> consumer;

    Member(String name) {
      this.name = name;
    }
  }

  private final String broker;
  private final Admin admin;
  private final boolean automatic;
  private final boolean changesLog;
  private final int seed;
  private final String name;
  private final Random random;
  private final List<Member> members = List.of(new Member("C1"), new Member("C2"));
  private final List<String> lines = new ArrayList<>();
  private final int[] logStarts = new int[2];
  private final int[] logEnds = new int[2];
  private int records;
  private int timeouts;

  Schedule(String broker, Admin admin, boolean automatic, boolean changesLog, int seed) {
    this.broker = broker;
    this.admin = admin;
    this.automatic = automatic;
    this.changesLog = changesLog;
    this.seed = seed;
    this.name = (automatic ? "automatic-" : "manual-") + seed;
    this.random = new Random(new Random(seed).nextLong());
  }

  @Override
  public List<String> call() throws Exception {
    admin.createTopics(List.of(new NewTopic(name, 2, (short) 1))).all().get();
    Map<String, Object> settings = Map.of("bootstrap.servers", broker);
    var serializer = new IntegerSerializer();
    try (var producer = new KafkaProducer<>(settings, serializer, serializer)) {
      send(producer); // a group that starts at the latest offset skips this record
      members.forEach(this::open);
      for (int step = 0; step < STEPS; step++) {
        step(producer, members.get(random.nextInt(members.size())));
      }
    } finally {
      members.forEach(member -> member.consumer.close());
    }
    return lines;
  }

  private void step(KafkaProducer<Integer, Integer> producer, Member member) throws Exception {
    int choice = random.nextInt(100);
    if (changesLog && random.nextInt(100) < 18) {
      changeLog(member, new TopicPartition(name, random.nextInt(2)));
    } else if (choice < 14) {
      send(producer);
    } else if (choice < 80) {
      poll(member);
    } else if (choice < 89) {
      commit(member, null);
    } else if (choice < 96) {
      int partition = random.nextInt(2);
      commit(member, Map.entry(partition, random.nextInt(logEnds[partition] + 1)));
    } else if (choice < 98) {
      restart(member);
    } else {
      stall(member);
    }
    look(member);
  }

  private void changeLog(Member member, TopicPartition partition) throws Exception {
    int choice = random.nextInt(100);
    if (choice < 40) {
      transact(partition, random.nextBoolean());
    } else if (choice < 60) {
      deleteRecords(partition);
    } else {
      seek(member, partition);
    }
  }

  /** Writes a record in a transaction. Its marker is a gap, and so is an aborted record. */
  private void transact(TopicPartition partition, boolean commits) throws Exception {
    int p = partition.partition();
    int value = random.nextInt(10);
    Map<String, Object> settings = Map.of("bootstrap.servers", broker, "transactional.id", name);
    var serializer = new IntegerSerializer();
    try (var producer = new KafkaProducer<>(settings, serializer, serializer)) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(name, p, null, value)).get();
      if (commits) {
        producer.commitTransaction();
        log("'step': 'send', 'args': {'p': 'P%d', 'v': %d}", p, value);
      } else {
        producer.abortTransaction();
        log("'step': 'kafka.gap', 'args': {'p': 'P%d'}", p);
      }
    }
    log("'step': 'kafka.gap', 'args': {'p': 'P%d'}", p);
    logEnds[p] += 2;
    // The marker is written after the producer has got its response.
    var latest = Map.of(partition, OffsetSpec.latest());
    while (admin.listOffsets(latest).partitionResult(partition).get().offset() < logEnds[p]) {
      Thread.sleep(10);
    }
  }

  /**
   * Moves the start of a log, as retention does. The consumers restart around it, because they
   * would otherwise go on returning what they have fetched beyond their batches.
   */
  private void deleteRecords(TopicPartition partition) throws Exception {
    int p = partition.partition();
    if (logStarts[p] == logEnds[p]) {
      return;
    }
    for (var member : members) {
      restart(member);
      look(member);
    }
    logStarts[p] = random.nextInt(logStarts[p], logEnds[p]) + 1;
    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(logStarts[p]))).all().get();
    log("'step': 'kafka.retention', 'args': {'p': 'P%d', 'offset': %d}", p, logStarts[p]);
  }

  /** The offset may have been deleted, or be one that the log never reaches. */
  private void seek(Member member, TopicPartition partition) {
    if (!member.consumer.assignment().contains(partition)) {
      return;
    }
    int p = partition.partition();
    int offset = random.nextInt(4) == 0 ? 99 : random.nextInt(logEnds[p] + 1);
    member.consumer.seek(partition, offset);
    member.batch.removeIf(record -> record.partition() == p);
    log("'step': 'seek', 'args': {'c': '%s', 'p': 'P%d', 'offset': %d}", member.name, p, offset);
  }

  private void open(Member member) {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", broker);
    settings.put("group.id", name);
    settings.put("isolation.level", "read_committed");
    settings.put("max.poll.records", 3);
    settings.put("max.poll.interval.ms", MAX_POLL_INTERVAL_MS);
    settings.put("heartbeat.interval.ms", 50);
    settings.put("fetch.max.wait.ms", 20);
    settings.put("auto.commit.interval.ms", 200);
    if (!automatic) {
      settings.put("enable.auto.commit", false);
      settings.put("auto.offset.reset", "earliest");
    }
    var deserializer = new IntegerDeserializer();
    member.consumer = new KafkaConsumer<>(settings, deserializer, deserializer);
    member.consumer.subscribe(List.of(name));
  }

  private void send(KafkaProducer<Integer, Integer> producer) throws Exception {
    if (records == MOST_RECORDS) {
      return;
    }
    records++;
    int partition = random.nextInt(2);
    int value = random.nextInt(10);
    var future = producer.send(new ProducerRecord<>(name, partition, null, value));
    boolean succeeded = true;
    try {
      future.get(deadline().toMillis(), TimeUnit.MILLISECONDS);
    } catch (java.util.concurrent.TimeoutException error) {
      logTimeout();
      succeeded = false;
    }
    log(
        "'step': 'send', 'args': {'p': 'P%d', 'v': %d}, 'after': {'seen.succeeded': %b}",
        partition, value, succeeded);
    logEnds[partition] = (int) future.get().offset() + 1;
    if (!succeeded) {
      log(
          "'step': 'kafka.arrive_late',"
              + " 'args': {'request': {'Produce': {'partition': 'P%d', 'value': %d}}}",
          partition, value);
    }
  }

  /** A delayed request may arrive at once or never, so this covers all that can happen to it. */
  private void logTimeout() {
    log("'step': 'kafka.time_out', 'args': {'loss': 'RequestDelayed'}");
  }

  /** Sometimes a caller gives up at once, while its request is still on its way. */
  private Duration deadline() {
    if (timeouts == MOST_TIMEOUTS || random.nextInt(10) > 0) {
      return PATIENT;
    }
    timeouts++;
    return Duration.ZERO;
  }

  /** Takes the next record of the batch, and polls if there is none. */
  private void poll(Member member) {
    if (!member.batch.isEmpty()) {
      log("%s", takeRecord(member, ""));
      return;
    }
    member.consumer.poll(Duration.ofMillis(60)).forEach(member.batch::add);
    // A poll can commit and rebalance before it fetches, as two polls of the module do.
    log("'step': 'poll_empty', 'args': {'c': '%s'}", member.name);
    if (!member.batch.isEmpty()) {
      var prefetches = new StringBuilder();
      for (var record : member.batch.stream().skip(1).toList()) {
        prefetches.append(
            "{'step': 'kafka.prefetch', 'args': {'p': 'P%d'}}, ".formatted(record.partition()));
      }
      log("%s", takeRecord(member, prefetches.toString()));
    }
    Object[] positions = partitions().stream().map(each -> position(member, each)).toArray();
    log("'after': {'" + member.name + ".position': {'P0': %s, 'P1': %s}}", positions);
  }

  /** Removes a record from the batch, and returns its event, which begins with these steps. */
  private String takeRecord(Member member, String steps) {
    var record = member.batch.remove();
    return ("'steps': [%s{'step': 'poll', 'args': {'c': '%s', 'p': 'P%d'}}],"
            + " 'after': {'seen.offset': %d, 'seen.value': %d}")
        .formatted(steps, member.name, record.partition(), record.offset(), record.value());
  }

  private Long position(Member member, TopicPartition partition) {
    var consumer = member.consumer;
    return consumer.assignment().contains(partition) ? consumer.position(partition) : null;
  }

  private List<TopicPartition> partitions() {
    return List.of(new TopicPartition(name, 0), new TopicPartition(name, 1));
  }

  /** Commits the offset of one partition, or the consumer's positions if that is null. */
  private void commit(Member member, Map.Entry<Integer, Integer> offset) {
    boolean succeeded = false;
    try {
      if (offset == null) {
        member.consumer.commitSync(deadline());
      } else {
        var partition = new TopicPartition(name, offset.getKey());
        var offsets = Map.of(partition, new OffsetAndMetadata(offset.getValue()));
        member.consumer.commitSync(offsets, deadline());
      }
      succeeded = true;
    } catch (TimeoutException error) {
      logTimeout();
    } catch (CommitFailedException | RebalanceInProgressException error) {
      // The consumer may have lost nothing, but be in the middle of joining the group.
      log("'steps': [{'step': 'kafka.time_out', 'args': {'loss': 'RequestLost'}, 'mode': 'may'}]");
    }
    String step = offset == null ? "commit" : "commit_offset";
    String arguments =
        offset == null
            ? ""
            : ", 'p': 'P%d', 'offset': %d".formatted(offset.getKey(), offset.getValue());
    log(
        "'step': '%s', 'args': {'c': '%s'%s}, 'after': {'seen.succeeded': %b}",
        step, member.name, arguments, succeeded);
  }

  /** With automatic commits, `close` tries to commit the whole batch. */
  private void restart(Member member) {
    member.consumer.close();
    if (automatic) {
      log("'steps': [{'step': 'commit', 'args': {'c': '%s'}, 'mode': 'may'}]", member.name);
    }
    log("'step': 'close', 'args': {'c': '%s'}", member.name);
    member.batch.clear();
    open(member);
  }

  /** The other consumer makes no call until the group has given up on it. */
  private void stall(Member active) throws Exception {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(MAX_POLL_INTERVAL_MS * 3 / 2);
    for (int polls = 0; polls < 40 && System.nanoTime() < end; polls++) {
      poll(active);
      look(active);
    }
  }

  /**
   * Logs the committed offsets. Call this after everything that may commit: if the log shows a
   * commit only many events later, `conform` has to try all unlogged steps in between.
   *
   * <p>An automatic commit is asynchronous, so only the consumer itself can read the offsets after
   * it. A consumer without partitions has nothing to commit, and may be waiting to join.
   */
  private void look(Member member) throws Exception {
    var partitions = partitions();
    Map<TopicPartition, OffsetAndMetadata> offsets;
    if (automatic && !member.consumer.assignment().isEmpty()) {
      offsets = member.consumer.committed(Set.copyOf(partitions));
    } else {
      offsets = admin.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata().get();
    }
    var numbers = partitions.stream().map(offsets::get).map(o -> o == null ? 0 : o.offset());
    log("'after': {'kafka.committed': {'P0': %d, 'P1': %d}}", numbers.toArray());
  }

  /** Adds a line of JSON, in which the format has single quotes for double ones. */
  private void log(String format, Object... values) {
    lines.add(("{'key': " + seed + ", " + format.formatted(values) + "}").replace('\'', '"'));
  }
}
