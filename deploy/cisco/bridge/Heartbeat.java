package lyncpin.cisco;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * Passes the gateway's heartbeat on to CTIManager, so that the link is silent when CTIManager is.
 *
 * <p>The library has no request for this purpose, and hides its own heartbeats until it gives up the connection. So this asks for the number of
 * calls at an open line, which changes nothing. A refusal is an answer, too.
 */
final class Heartbeat {
    /** A line may be silent because its own call manager has failed. So further lines are asked, one after each interval. */
    private static final int LINES_MAX = 4;
    private static final long NEXT_LINE_MS = 250;

    private final Lines lines;
    /** A heartbeat must not wait behind services. The library's request time-out frees these threads. */
    private final ExecutorService threads = Executors.newCachedThreadPool();

    Heartbeat(Lines lines) {
        this.lines = lines;
    }

    /** Runs {@code answer} when CTIManager has answered, or at once if no line is in service. */
    void send(Runnable answer) {
        List<Appearance> candidates = lines.allInService();
        if (candidates.isEmpty()) {
            answer.run();
            return;
        }
        Collections.shuffle(candidates);
        threads.execute(() -> {
            try {
                awaitAny(candidates.subList(0, Math.min(LINES_MAX, candidates.size())));
                answer.run();
            } catch (InterruptedException ended) {
                Thread.currentThread().interrupt();
            }
        });
    }

    private void awaitAny(List<Appearance> candidates) throws InterruptedException {
        CountDownLatch answered = new CountDownLatch(1);
        for (Appearance appearance : candidates) {
            threads.execute(() -> {
                appearance.countCalls();
                answered.countDown();
            });
            if (answered.await(NEXT_LINE_MS, TimeUnit.MILLISECONDS)) {
                return;
            }
        }
        answered.await();
    }
}
