package lyncpin.cucm;

/** A command that CUCM refuses: the exception that the library throws, and Cisco's error number. */
final class No extends Exception {
    /** Cisco's error numbers are this and a small number. */
    static final int BASE = 0x8CCC0000;
    private static final long serialVersionUID = 1;

    No(String exception, int code, String text) {
        super(exception + "\t" + code + "\t" + text);
    }
}
