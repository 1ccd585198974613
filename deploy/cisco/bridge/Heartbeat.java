package lyncpin.cisco;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import javax.telephony.Provider;
import javax.telephony.ResourceUnavailableException;
import javax.telephony.Terminal;

/**
 * Passes the gateway's heartbeat on to CTIManager, so that the link is silent when CTIManager is.
 *
 * <p>The library has no request for this purpose, and hides its own heartbeats until it gives up the connection. So this asks a question that
 * changes nothing. A refusal is an answer, too.
 *
 * <pre>
 * a line is in service              the number of its calls
 * a listed phone is registered      the same at its first line, which stays open for this
 * neither                           a phone that does not exist
 * </pre>
 *
 * <p>Without the role for all devices, the library itself refuses the last question. This CTIManager then has no phone that it could serve.
 */
final class Heartbeat {
    /** A line may be silent because its own call manager has failed. So further lines are asked, one after each interval. */
    private static final int LINES_MAX = 4;
    private static final long NEXT_LINE_MS = 250;
    /** Below the library's request time-out, after which a question returns without an answer. */
    private static final long ANSWERS_WITHIN_MS = 15_000;
    private static final String NO_PHONE = "SEP000000000000";

    private final Lines lines;
    /** A heartbeat must not wait behind services. The library's request time-out frees these threads. */
    private final ExecutorService threads = Executors.newCachedThreadPool();
    /** The line that was last opened for a heartbeat. Null: none. */
    private volatile Line own;

    Heartbeat(Lines lines) {
        this.lines = lines;
    }

    /** Runs {@code answer} when CTIManager has answered, or at once if the library reports it as out of service. */
    void send(Runnable answer) {
        threads.execute(() -> {
            try {
                if (isAnyAnswered(questions(lines.provider()))) {
                    answer.run();
                }
            } catch (Refused | ResourceUnavailableException outOfService) {
                answer.run();
            } catch (InterruptedException ended) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /** Each waits for CTIManager, and returns false if it could not be asked. */
    private List<BooleanSupplier> questions(Provider provider) throws ResourceUnavailableException {
        List<Appearance> inService = lines.allInService();
        Line kept = own;
        if (kept != null && inService.equals(List.of(kept.appearance()))) {
            // This also keeps it open.
            return List.of(() -> askAtPhone(kept.text));
        }
        List<BooleanSupplier> questions = new ArrayList<>();
        inService.forEach(appearance -> questions.add(() -> askAt(appearance)));
        Terminal[] listed = inService.isEmpty() ? provider.getTerminals() : null;
        if (listed != null) {
            Arrays.stream(listed).filter(Heartbeat::canBeOpened).forEach(phone -> questions.add(() -> askAtPhone(phone.getName())));
        }
        Collections.shuffle(questions);
        return questions.isEmpty() ? List.of(() -> askForNoPhone(provider)) : questions.subList(0, Math.min(LINES_MAX, questions.size()));
    }

    private static boolean canBeOpened(Terminal phone) {
        Appearance any = new Appearance(Appearances.lines(phone.getAddresses()).findAny().orElse(null), phone);
        return any.address() != null && any.isRegistered() && !any.isRestricted();
    }

    private static boolean askAt(Appearance appearance) {
        appearance.countCalls();
        return true;
    }

    private boolean askAtPhone(String phone) {
        try {
            Line line = lines.ready(phone);
            own = line;
            return askAt(line.appearance());
        } catch (Exception notInService) {
            return false;
        }
    }

    private static boolean askForNoPhone(Provider provider) {
        Cisco.get(provider, "CiscoProvider.createTerminal", NO_PHONE);
        return true;
    }

    private boolean isAnyAnswered(List<BooleanSupplier> questions) throws InterruptedException {
        CountDownLatch answered = new CountDownLatch(1);
        for (BooleanSupplier question : questions) {
            threads.execute(() -> {
                if (question.getAsBoolean()) {
                    answered.countDown();
                }
            });
            if (answered.await(NEXT_LINE_MS, TimeUnit.MILLISECONDS)) {
                return true;
            }
        }
        return answered.await(ANSWERS_WITHIN_MS, TimeUnit.MILLISECONDS);
    }
}
