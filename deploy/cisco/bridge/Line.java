package lyncpin.cisco;

import java.util.Set;
import java.util.TreeSet;

/** A line that the gateway has named, and the appearance that the name means now. Guarded by {@link Lines}. */
final class Line {
    /** Exactly as the gateway wrote it: it looks its user up by this text. */
    final String text;
    final LineName name;
    /** Held while the line is opened, moved or closed, which waits for CUCM. Taken before the lock of {@link Lines}. */
    final Object binding = new Object();
    private volatile Appearance appearance = Appearance.NONE;
    private String numberKey = "";
    private String phoneKey = "";
    final Set<String> monitors = new TreeSet<>();
    /** It has been looked up and observed. */
    boolean isOpen;
    /** Monitors of this line were informed that it is out of service. */
    boolean isOut;
    /** The library has dropped calls that may go on. Until the line is in service again, no snapshot is true. */
    boolean hasLostCalls;
    /** The name means another appearance now, but the present one has a call. */
    boolean isMoveDue;
    boolean isReviewQueued;
    /** Its number is being opened again. Its monitors are not informed that it is out of service meanwhile. */
    boolean isRenewing;
    /** System.nanoTime() of the last event of its calls, or of its coming into service. */
    long newsAt = System.nanoTime();
    /** The wait for the calls that it had when it was opened is over. */
    boolean isSettled;
    /** At the last count, CUCM had more calls here than the library had reported. */
    boolean hasUnreportedCalls;
    /** System.nanoTime() of the last service. */
    long usedAt = System.nanoTime();

    Line(String text) {
        this.text = text;
        name = LineName.read(text);
    }

    void bind(Appearance to) {
        appearance = to;
        numberKey = Appearance.key(to.address());
        phoneKey = to.key();
        unsettle();
    }

    /** The library is about to report the line's calls. */
    void unsettle() {
        isSettled = false;
        newsAt = System.nanoTime();
    }

    Appearance appearance() {
        return appearance;
    }

    /** Empty while there is no number. */
    String numberKey() {
        return numberKey;
    }

    /** Empty while there is no number or no phone. */
    String phoneKey() {
        return phoneKey;
    }
}
