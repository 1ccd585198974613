package lyncpin.cisco;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.telephony.Address;
import javax.telephony.Call;
import javax.telephony.events.CallActiveEv;
import javax.telephony.events.CallEv;
import javax.telephony.events.CallInvalidEv;
import javax.telephony.events.CallObservationEndedEv;
import javax.telephony.events.ConnEv;
import javax.telephony.events.Ev;
import javax.telephony.events.TermConnEv;
import javax.telephony.callcontrol.events.CallCtlCallEv;
import javax.telephony.callcontrol.events.CallCtlConnAlertingEv;
import javax.telephony.callcontrol.events.CallCtlConnDialingEv;
import javax.telephony.callcontrol.events.CallCtlConnDisconnectedEv;
import javax.telephony.callcontrol.events.CallCtlConnEstablishedEv;
import javax.telephony.callcontrol.events.CallCtlConnFailedEv;
import javax.telephony.callcontrol.events.CallCtlConnInitiatedEv;
import javax.telephony.callcontrol.events.CallCtlConnNetworkAlertingEv;
import javax.telephony.callcontrol.events.CallCtlConnNetworkReachedEv;
import javax.telephony.callcontrol.events.CallCtlConnOfferedEv;
import javax.telephony.callcontrol.events.CallCtlConnQueuedEv;
import javax.telephony.callcontrol.events.CallCtlConnUnknownEv;
import javax.telephony.callcontrol.events.CallCtlTermConnBridgedEv;
import javax.telephony.callcontrol.events.CallCtlTermConnDroppedEv;
import javax.telephony.callcontrol.events.CallCtlTermConnHeldEv;
import javax.telephony.callcontrol.events.CallCtlTermConnInUseEv;
import javax.telephony.callcontrol.events.CallCtlTermConnRingingEv;
import javax.telephony.callcontrol.events.CallCtlTermConnTalkingEv;

/**
 * The calls of the watched lines. Events change what is known of a call; then each line's monitors receive what is new for them. So they
 * learn the same whatever the order in which CUCM reports the parties.
 */
final class Calls {
    private static final long QUIET_MS = 200;
    private static final long SETTLED_WITHIN_MS = 2_000;
    /** A call leaves the phone within this time after CUCM has accepted its transfer or deflection. */
    private static final long DEPARTED_WITHIN_MS = 5_000;
    private static final long BEGUN_WITHIN_MS = 30_000;
    /** The library delivers all events of a merge within this time. */
    private static final long MERGED_WITHIN_MS = 1_000;
    private final Lines lines;
    private final ScheduledExecutorService timer;
    private final Reports reports;
    private final Map<Call, Known> byCall = new HashMap<>();
    /** Placed by a service, which may not have returned yet. */
    private final Map<Call, Begun> begun = new HashMap<>();

    /** A service's data about the call it places. */
    record Begun(String by, String number, String dialled, String correlator) {}

    Calls(Lines lines, ScheduledExecutorService timer) {
        this.lines = lines;
        this.timer = timer;
        this.reports = new Reports(lines);
    }

    /** Must be called before the call is placed. */
    void begins(Call call, Begun how) {
        synchronized (lines) {
            begun.put(call, how);
        }
    }

    /** Its service has returned or failed. Its events may follow in both cases, and must show who has begun it. */
    void forgetSoon(Call call) {
        timer.schedule(() -> {
            synchronized (lines) {
                begun.remove(call);
            }
        }, BEGUN_WITHIN_MS, TimeUnit.MILLISECONDS);
    }

    Known find(String id, Line line) throws Refused {
        synchronized (lines) {
            return withId(id, line).orElseThrow(() -> Refused.operation("invalidCallID"));
        }
    }

    /** If the library has two objects with this id, returns the one that the line is in. */
    private Optional<Known> withId(String id, Line line) {
        return byCall.values().stream().filter(known -> !known.hasEnded && known.id.equals(id))
            .max(Comparator.comparing(known -> known.view(line).own() != State.NULL));
    }

    /** The line's own connection of that call. */
    Known.Phone phone(String id, Line line) throws Refused {
        synchronized (lines) {
            Known known = find(id, line);
            if (known.view(line).own() == State.NULL) {
                throw Refused.operation("invalidCallID");
            }
            return known.phones.get(line.phoneKey());
        }
    }

    State state(String id, Line line) {
        synchronized (lines) {
            return withId(id, line).map(known -> known.view(line).own()).orElse(State.NULL);
        }
    }

    /** Runs a command that sends this call away from the line. Its departure is reported as that service, whatever reason CUCM gives. */
    void sendAway(String id, Line line, Known.Departure how, String to, Services.Command command) throws Exception {
        Known known;
        Known.Phone phone;
        synchronized (lines) {
            known = find(id, line);
            phone = phone(id, line);
            phone.departure = how;
            known.divertedTo = to;
        }
        try {
            command.run();
        } catch (Exception why) {
            stays(known, phone);
            throw why;
        }
        timer.schedule(() -> stays(known, phone), DEPARTED_WITHIN_MS, TimeUnit.MILLISECONDS);
    }

    /** If the call has not left, reports what the other parties have done meanwhile. */
    private void stays(Known known, Known.Phone phone) {
        synchronized (lines) {
            phone.departure = null;
            known.divertedTo = null;
            reportIfOpen(known);
        }
    }

    private void reportIfOpen(Known known) {
        if (byCall.containsValue(known) && known.join == null && known.deferred == null) {
            lines.with(known.parties.keySet()).forEach(line -> reports.news(known, line, null));
        }
    }

    boolean hasCall(Line line) {
        return byCall.values().stream().anyMatch(known -> known.view(line).own() != State.NULL);
    }

    boolean isJoining(Call call) {
        return byCall.containsKey(call) && byCall.get(call).join != null;
    }

    boolean isAt(Call call, Appearance appearance) {
        return byCall.containsKey(call) && byCall.get(call).phones.containsKey(appearance.key());
    }

    /**
     * After a line was opened the library reports its calls one by one, and no event marks the end. So this waits for as many as CUCM counts, then
     * for a pause in the events. Refused if the line is out of service.
     */
    void settle(Line line) throws InterruptedException, Refused {
        synchronized (lines) {
            requireControl(line);
            if (line.isSettled && !line.hasUnreportedCalls) {
                return;
            }
        }
        int expected = line.appearance().countCalls();
        synchronized (lines) {
            long until = System.nanoTime() + SETTLED_WITHIN_MS * 1_000_000;
            while (!line.isSettled && System.nanoTime() < until) {
                long quietMs = (System.nanoTime() - line.newsAt) / 1_000_000;
                if (quietMs >= QUIET_MS && countAt(line) >= expected) {
                    break;
                }
                lines.wait(quietMs < QUIET_MS ? QUIET_MS - quietMs : QUIET_MS);
            }
            line.isSettled = true;
            line.hasUnreportedCalls = countAt(line) < expected;
            requireControl(line);
        }
    }

    private long countAt(Line line) {
        return byCall.values().stream().filter(known -> known.phones.containsKey(line.phoneKey())).count();
    }

    /**
     * The library has no calls of a phone that is out of service, although people may talk on it. The phone's return stops its monitors, so the
     * gateway then asks again. A number that is at no phone has no calls.
     */
    private void requireControl(Line line) throws Refused {
        boolean isPhoneOut = !line.phoneKey().isEmpty() && !lines.isInService(line);
        if (isPhoneOut || line.hasLostCalls || !lines.isProviderInService()) {
            throw Refused.resource("deviceOutOfService");
        }
    }

    /** Ends the calls of a line that the library no longer has, unless their events still arrive. */
    void endMissingSoon(Line line) {
        List<Known> missing = missingAt(line);
        if (!missing.isEmpty()) {
            timer.schedule(() -> missingAt(line).stream().filter(missing::contains).forEach(known -> end(known, line)), SETTLED_WITHIN_MS,
                TimeUnit.MILLISECONDS);
        }
    }

    private List<Known> missingAt(Line line) {
        List<String> present = line.appearance().callIds();
        synchronized (lines) {
            return byCall.entrySet().stream().filter(one -> one.getValue().view(line).own() != State.NULL && !present.contains(Known.id(one.getKey())))
                .map(Map.Entry::getValue).toList();
        }
    }

    private void end(Known known, Line line) {
        synchronized (lines) {
            // Out of service, the library has no calls, although the people talk on.
            if (line.isOut || line.hasLostCalls || !lines.isProviderInService() || known.view(line).own() == State.NULL) {
                return;
            }
            known.phones.get(line.phoneKey()).state = State.NULL;
            reports.news(known, line, null);
            if (known.phones.values().stream().allMatch(phone -> phone.state == State.NULL && !phone.looksOn)) {
                byCall.values().remove(known);
            }
        }
    }

    /** The calls at a line, as SnapshotDevice lists them. Refused if one may be missing. */
    String ofLine(Line line) throws Refused {
        StringBuilder all = new StringBuilder();
        synchronized (lines) {
            requireControl(line);
            if (!line.isSettled || line.hasUnreportedCalls) {
                // The gateway repeats the request soon after this refusal.
                throw Refused.resource("resourceBusy");
            }
            for (Known known : byCall.values()) {
                // In the middle of a join, the line may be in neither call.
                Known.View view = known.join == null && known.deferred == null ? known.view(line) : known.shownAt(line);
                known.shown.put(line, view);
                if (view.own() != State.NULL) {
                    StringBuilder states = new StringBuilder(Xml.text("localConnectionState", view.own().word()));
                    view.parties().values().forEach(state -> states.append(Xml.text("localConnectionState", state.word())));
                    all.append(Xml.element("snapshotDeviceResponseInfo", reports.connection("connectionIdentifier", known, line, line.numberKey()),
                        Xml.element("localCallState", Xml.element("compoundCallState", states.toString()))));
                }
            }
        }
        return all.toString();
    }

    /** The parties of a call as a line sees them, for SnapshotCall. */
    String parties(String id, Line line) throws Refused {
        synchronized (lines) {
            requireControl(line);
            Known known = find(id, line);
            Known.View view = known.view(line);
            Map<String, State> all = new LinkedHashMap<>();
            if (view.own() != State.NULL) {
                all.put(line.numberKey(), view.own());
            }
            all.putAll(view.parties());
            StringBuilder parties = new StringBuilder();
            all.forEach((party, state) -> parties.append(Xml.element("snapshotCallResponseInfo",
                reports.party("deviceOnCall", known, line, party), reports.connection("callIdentifier", known, line, party),
                Xml.text("localConnectionInfo", state.word()))));
            return Xml.element("crossRefIDorSnapshotData", Xml.element("snapshotData", parties.toString()))
                + reports.calling(known, line) + reports.called(known, line)
                + (known.correlator == null ? "" : Xml.element("correlatorData", Xml.text("string", known.correlator)));
        }
    }

    private Known known(Call call) {
        return byCall.computeIfAbsent(call, fresh -> {
            Known known = new Known(fresh);
            Begun how = begun.get(fresh);
            if (how != null) {
                known.begunBy = how.by();
                known.dialledBy = how.number();
                known.dialled = how.dialled();
                known.correlator = how.correlator();
            }
            return known;
        });
    }

    /** Whether the event changes another call beside its own. */
    static boolean isOfTwoCalls(CallEv event) {
        return Cisco.is(event, "CiscoTransferStartEv") || Cisco.is(event, "CiscoConferenceStartEv") || Cisco.is(event, "CiscoCallChangedEv");
    }

    /** An ending that only means that the library has lost control. No monitor receives it, and the party stays in the call for the others. */
    void lost(CallEv event) {
        Known known = byCall.get(event.getCall());
        if (known == null || event instanceof ConnEv) {
            return;
        }
        learn(known, event);
        lines.with(known.parties.keySet()).forEach(line -> loseQuietly(known, line));
        if (known.hasEnded) {
            byCall.remove(event.getCall());
        }
    }

    private void loseQuietly(Known known, Line line) {
        if (known.view(line).own() == State.NULL && known.shownAt(line).own() != State.NULL) {
            known.shown.remove(line);
            lines.callLost(line);
        }
    }

    /** Called by {@link Endings}. */
    void happened(CallEv event) {
        Call call = event.getCall();
        if (event instanceof CallObservationEndedEv) {
            // No line of it is watched any more: it goes on unseen.
            if (!isJoining(call)) {
                byCall.remove(call);
            }
            return;
        }
        if (Cisco.is(event, "CiscoCallChangedEv")) {
            mergeBegins(event);
            return;
        }
        for (String feature : new String[] {"Transfer", "Conference"}) {
            if (Cisco.is(event, "Cisco" + feature + "StartEv")) {
                joinBegins(event, feature);
                return;
            } else if (Cisco.is(event, "Cisco" + feature + "EndEv")) {
                Known surviving = byCall.get(Cisco.<Call>get(event, "Cisco" + feature + "EndEv.getFinalCall"));
                if (surviving != null && surviving.join != null) {
                    endJoin(surviving.join, Boolean.TRUE.equals(Cisco.get(event, "Cisco" + feature + "EndEv.isSuccess")));
                }
                return;
            }
        }
        if (call == null || (Endings.isEnding(event) && !byCall.containsKey(call))) {
            return;
        }
        Known known = known(call);
        deferOrResume(known, event);
        learn(known, event);
        boolean isSnapshot = isSnapshot(event);
        for (Line line : lines.with(known.parties.keySet())) {
            line.newsAt = System.nanoTime();
            if (isSnapshot && !line.isSettled) {
                // SnapshotDevice reports it. Later changes are events.
                known.shown.put(line, known.view(line));
            } else if (line.isOut) {
                loseQuietly(known, line);
            } else if (known.join == null && known.deferred == null) {
                reports.news(known, line, event);
            }
            if (line.isMoveDue) {
                lines.review(line);
            }
        }
        if (known.join != null && !known.join.hasEndEvent() && known.join.isComplete()) {
            endJoin(known.join, true);
        } else if (known.hasEnded && known.join == null) {
            byCall.remove(call);
        }
    }

    /**
     * A merge has no start or end event, and the transferring phone may leave before CiscoCallChangedEv. So such a departure waits for the call's
     * next event. An event of the surviving call that has no feature as its reason ends a merge whose original call is gone.
     */
    private void deferOrResume(Known known, CallEv event) {
        Join join = known.join;
        if (join != null) {
            boolean isPartyEvent = event instanceof CallCtlCallEv && (event instanceof ConnEv || Endings.isEnding(event));
            if (!join.hasEndEvent() && join.original.hasEnded && isPartyEvent && !Causes.hasFeature(event)) {
                endJoin(join, true);
            }
        } else if (event instanceof CallCtlCallEv && Endings.isEnding(event) && Causes.mayJoin(Causes.reason(event))) {
            known.deferred = event;
            timer.schedule(() -> reportDeferred(known, event), MERGED_WITHIN_MS, TimeUnit.MILLISECONDS);
        } else if (known.deferred != null && (event instanceof CallCtlCallEv || event instanceof CallInvalidEv)) {
            reportDeferred(known, known.deferred);
        }
    }

    private void reportDeferred(Known known, CallEv event) {
        synchronized (lines) {
            if (known.deferred != event) {
                return;
            }
            known.deferred = null;
            for (Line line : lines.with(known.parties.keySet())) {
                reports.news(known, line, event);
            }
        }
    }

    /** It reports the current state to a new observer. */
    private static boolean isSnapshot(Ev event) {
        return event.getCause() == Ev.CAUSE_SNAPSHOT || event.getMetaCode() == Ev.META_SNAPSHOT;
    }

    private static void learn(Known known, CallEv event) {
        if (event instanceof CallCtlCallEv numbers) {
            known.learnEnds(numbers);
        }
        if (event instanceof CallActiveEv) {
            // During a join, a call can leave its last observed phone and then reach another one.
            known.hasEnded = false;
        } else if (event instanceof CallInvalidEv) {
            known.hasEnded = true;
            known.parties.values().forEach(party -> party.state = State.NULL);
            known.phones.values().forEach(phone -> phone.state = State.NULL);
        } else if (event instanceof ConnEv connection && event instanceof CallCtlCallEv) {
            State state = partyState(event);
            Address address = connection.getConnection().getAddress();
            if (known.lastJoin != null && Causes.reason(event) != Causes.reason(known.lastJoin.merge)) {
                known.lastJoin = null;
            }
            if (state != null && (known.lastJoin == null || !known.lastJoin.hasReplaced(Appearance.key(address), state))) {
                known.learnParty(Appearance.key(address), state, Cisco.is(connection.getConnection(), "CiscoHuntConnection"), isSnapshot(event));
            }
        } else if (event instanceof TermConnEv at && event instanceof CallCtlCallEv) {
            learnPhone(known, at);
        }
    }

    /** Null: nothing that counts. */
    private static State partyState(CallEv event) {
        if (event instanceof CallCtlConnInitiatedEv || event instanceof CallCtlConnDialingEv || event instanceof CallCtlConnOfferedEv
            || event instanceof CallCtlConnNetworkReachedEv) {
            return State.INITIATED;
        } else if (event instanceof CallCtlConnAlertingEv || event instanceof CallCtlConnNetworkAlertingEv) {
            return State.ALERTING;
        } else if (event instanceof CallCtlConnEstablishedEv || event instanceof CallCtlConnUnknownEv) {
            return State.CONNECTED;
        } else if (event instanceof CallCtlConnQueuedEv) {
            return State.QUEUED;
        } else if (event instanceof CallCtlConnFailedEv) {
            return State.FAIL;
        }
        return event instanceof CallCtlConnDisconnectedEv ? State.NULL : null;
    }

    private static void learnPhone(Known known, TermConnEv event) {
        var connection = event.getTerminalConnection();
        String key = new Appearance(connection.getConnection().getAddress(), connection.getTerminal()).key();
        Known.Phone phone = known.phones.computeIfAbsent(key, fresh -> new Known.Phone());
        phone.connection = connection;
        phone.looksOn = event instanceof CallCtlTermConnBridgedEv || event instanceof CallCtlTermConnInUseEv;
        if (event instanceof CallCtlTermConnRingingEv) {
            phone.state = State.ALERTING;
        } else if (event instanceof CallCtlTermConnTalkingEv) {
            phone.state = State.CONNECTED;
            phone.hasTalked = true;
        } else if (event instanceof CallCtlTermConnHeldEv) {
            phone.state = State.HOLD;
            // The party that held it before this program started is unknown.
            phone.hasTalked |= isSnapshot(event);
        } else if (phone.looksOn || event instanceof CallCtlTermConnDroppedEv) {
            phone.state = State.NULL;
            phone.hasTalked = false;
        }
    }

    /** CUCM continues a call as another one: after a pickup, an unpark, a path replacement, or the transfer of a hunt call. */
    private void mergeBegins(CallEv event) {
        Known original = byCall.get(Cisco.<Call>get(event, "CiscoCallChangedEv.getOriginalCall"));
        Call surviving = Cisco.get(event, "CiscoCallChangedEv.getSurvivingCall");
        if (original == null || original.join != null || surviving == null || original == byCall.get(surviving)) {
            return;
        }
        if (isJoining(surviving) && known(surviving).join.hasEndEvent()) {
            return;
        }
        Join join = new Join(known(surviving), original, Causes.word(event, "transfer"), event, "");
        beginJoin(join);
        timer.schedule(() -> endJoin(join, true), MERGED_WITHIN_MS, TimeUnit.MILLISECONDS);
    }

    private void joinBegins(CallEv event, String feature) {
        String start = "Cisco" + feature + "StartEv.";
        boolean isTransfer = feature.equals("Transfer");
        Call surviving = Cisco.get(event, start + "getFinalCall");
        Call original = Cisco.get(event, start + (isTransfer ? "getTransferredCall" : "getConferencedCall"));
        if (surviving == null || original == null || (isJoining(surviving) && known(surviving).join.hasEndEvent())) {
            return;
        }
        Address controller = Cisco.get(event, start + "get" + feature + "ControllerAddress");
        beginJoin(new Join(known(surviving), known(original), isTransfer ? "transfer" : "conference", null, Appearance.key(controller)));
    }

    private void beginJoin(Join join) {
        for (Known known : List.of(join.surviving, join.original)) {
            if (known.join != null) {
                endJoin(known.join, true);
            }
            known.join = join;
            known.lastJoin = null;
            known.deferred = null;
        }
        join.surviving.inheritNumbers(join.original);
    }

    private void endJoin(Join join, boolean isSuccess) {
        synchronized (lines) {
            if (join.surviving.join != join) {
                return;
            }
            join.surviving.lastJoin = join.hasEndEvent() ? null : join;
            join.surviving.join = null;
            join.original.join = null;
            for (Line line : lines.with(join.numbers())) {
                if (isSuccess) {
                    reports.joined(join, line);
                } else {
                    reports.news(join.surviving, line, null);
                    reports.news(join.original, line, null);
                }
            }
            byCall.values().removeIf(known -> known.hasEnded && known.join == null);
        }
    }
}
