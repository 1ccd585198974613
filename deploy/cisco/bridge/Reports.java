package lyncpin.cisco;

import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import javax.telephony.events.CallEv;
import javax.telephony.callcontrol.events.CallCtlConnNetworkReachedEv;

/** Events of ECMA-323 for the monitors of a line: the difference between what was reported and what is so now. */
final class Reports {
    private final Lines lines;

    Reports(Lines lines) {
        this.lines = lines;
    }

    /** Reports to a line's monitors what has changed for them in this call. {@code event}: the one that has changed it, or null. */
    void news(Known known, Line line, CallEv event) {
        Known.View before = known.shownAt(line);
        Known.View now = known.view(line);
        if (now.own() == State.NULL && before.own() == State.NULL) {
            return;
        }
        Known.Phone phone = known.phones.get(line.phoneKey());
        // When a call leaves the last observed line, the library first drops the other parties, too. They have not left.
        boolean isLeaving = (phone != null && phone.departure != null) || (before.own() == State.ALERTING && Causes.isDiversion(Causes.reason(event)));
        if (isLeaving || (now.own() == State.NULL && Causes.hasFeature(event))) {
            Map<String, State> parties = new TreeMap<>(before.parties());
            // A call that is forwarded to this line reports its caller after the ringing, with the same reason.
            for (var party : now.parties().entrySet()) {
                if (now.own() == State.ALERTING && party.getValue() == State.CONNECTED && known.isCaller(party.getKey())) {
                    parties.put(party.getKey(), State.CONNECTED);
                }
            }
            now = new Known.View(now.own(), parties);
        }
        known.shown.put(line, now);
        if (now.own() != State.NULL) {
            ownMoves(known, line, before.own(), now.own(), event);
            othersMove(known, line, before, now, event);
        } else {
            // In the order in which the parties left.
            othersMove(known, line, before, now, event);
            ownLeaves(known, line, event);
        }
    }

    private void ownMoves(Known known, Line line, State before, State now, CallEv event) {
        String own = line.numberKey();
        if (before == now) {
            return;
        }
        boolean isNew = before == State.NULL;
        if (now == State.FAIL) {
            failed(known, line, own, event);
            return;
        }
        if (isNew && now != State.ALERTING && known.isCaller(own)) {
            lines.emit(line, "ServiceInitiatedEvent", connection("initiatedConnection", known, line, own), party("initiatingDevice", known, line, own),
                ending(State.INITIATED, known.begunBy == null ? "newCall" : known.begunBy));
        } else if (isNew) {
            lines.emit(line, "DeliveredEvent", connection("connection", known, line, own), party("alertingDevice", known, line, own),
                parties(known, line), ending(State.ALERTING, Causes.word(event, "newCall")));
        }
        if (now == State.CONNECTED || now == State.HOLD) {
            if (known.isCaller(own) && (isNew || before == State.INITIATED)) {
                lines.emit(line, "OriginatedEvent", connection("originatedConnection", known, line, own), calling(known, line), called(known, line),
                    ending(State.CONNECTED, known.begunBy == null ? "newCall" : known.begunBy));
            } else if (isNew || before == State.ALERTING || before == State.INITIATED) {
                established(known, line, own, State.CONNECTED, event);
            }
        }
        if (now == State.HOLD) {
            lines.emit(line, "HeldEvent", connection("heldConnection", known, line, own), party("holdingDevice", known, line, own),
                ending(now, known.isConsulting ? "consultation" : "normal"));
            known.isConsulting = false;
        } else if (before == State.HOLD && now == State.CONNECTED) {
            lines.emit(line, "RetrievedEvent", connection("retrievedConnection", known, line, own), party("retrievingDevice", known, line, own),
                ending(now, "normal"));
        }
    }

    private void othersMove(Known known, Line line, Known.View before, Known.View now, CallEv event) {
        Map<String, State> all = new TreeMap<>(before.parties());
        all.putAll(now.parties());
        for (String party : all.keySet()) {
            State was = before.parties().getOrDefault(party, State.NULL);
            State is = now.parties().getOrDefault(party, State.NULL);
            if (was == is) {
                if (event instanceof CallCtlConnNetworkReachedEv reached && Appearance.key(reached.getConnection().getAddress()).equals(party)) {
                    networkReached(known, line, party, now.own());
                }
                continue;
            }
            switch (is) {
                case NULL -> {
                    // A member that was offered the call before its pilot was reported has not left.
                    if (was != State.INITIATED || !known.presentParties().contains(party)) {
                        left(known, line, party, now.own(), event);
                    }
                }
                case ALERTING -> {
                    if (!known.isCaller(party)) {
                        lines.emit(line, "DeliveredEvent", connection("connection", known, line, party), party("alertingDevice", known, line, party),
                            parties(known, line), ending(now.own(), Causes.word(event, "newCall")));
                    }
                }
                case CONNECTED -> {
                    // A line that has rung has had the caller from the beginning. While it rings, clients take any answer for their own.
                    if ((!known.isCaller(party) || before.own() == State.CONNECTED || before.own() == State.HOLD) && now.own() != State.ALERTING) {
                        established(known, line, party, now.own(), event);
                    }
                }
                case FAIL -> failed(known, line, party, event);
                case QUEUED -> lines.emit(line, "QueuedEvent", connection("queuedConnection", known, line, party), party("queue", known, line, party),
                    parties(known, line), ending(now.own(), Causes.word(event, "normal")));
                case INITIATED -> {
                    if (event instanceof CallCtlConnNetworkReachedEv) {
                        networkReached(known, line, party, now.own());
                    }
                }
                case HOLD -> { }
            }
        }
    }

    private void networkReached(Known known, Line line, String party, State own) {
        lines.emit(line, "NetworkReachedEvent", connection("outboundConnection", known, line, party), number("networkInterfaceUsed", null),
            parties(known, line), ending(own, "normal"));
    }

    private void established(Known known, Line line, String party, State own, CallEv event) {
        lines.emit(line, "EstablishedEvent", connection("establishedConnection", known, line, party), party("answeringDevice", known, line, party),
            parties(known, line), ending(own, Causes.word(event, "normal")));
    }

    private void failed(Known known, Line line, String party, CallEv event) {
        boolean isOwn = party.equals(line.numberKey());
        lines.emit(line, "FailedEvent", connection("failedConnection", known, line, party), party("failingDevice", known, line, party),
            parties(known, line), ending(isOwn ? State.FAIL : known.view(line).own(), Causes.word(event, "destNotObtainable")));
    }

    private void left(Known known, Line line, String party, State own, CallEv event) {
        if (own != State.NULL && Causes.isDiversion(Causes.reason(event))) {
            diverted(known, line, party, own, Causes.word(event, "redirected"));
        } else {
            cleared(known, line, party, own, Causes.word(event, "normalClearing"));
        }
    }

    private void cleared(Known known, Line line, String party, State own, String cause) {
        lines.emit(line, "ConnectionClearedEvent", connection("droppedConnection", known, line, party), party("releasingDevice", known, line, party),
            ending(own, cause));
    }

    private void ownLeaves(Known known, Line line, CallEv event) {
        String own = line.numberKey();
        Known.Phone phone = known.phones.get(line.phoneKey());
        int reason = Causes.reason(event);
        Known.Departure departure = phone == null ? null : phone.departure;
        if (phone != null && phone.looksOn) {
            // Another phone of this number has the call.
            diverted(known, line, own, State.NULL, "callPickup");
        } else if (departure == Known.Departure.DEFLECTION) {
            diverted(known, line, own, State.NULL, "redirected");
        } else if (departure == Known.Departure.TRANSFER || Causes.isTransfer(reason)) {
            lines.emit(line, "TransferedEvent", connection("primaryOldCall", known, line, own), party("transferringDevice", known, line, own),
                number("transferredToDevice", known.divertedTo), Xml.element("transferredConnections"), ending(State.NULL, "singleStepTransfer"));
        } else if (Causes.isDiversion(reason)) {
            diverted(known, line, own, State.NULL, Causes.word(event, "redirected"));
        } else {
            left(known, line, own, State.NULL, event);
        }
    }

    private void diverted(Known known, Line line, String party, State own, String cause) {
        lines.emit(line, "DivertedEvent", connection("connection", known, line, party), party("divertingDevice", known, line, party),
            number("newDestination", known.divertedTo), parties(known, line), ending(own, cause));
    }

    /** Two calls have become one. A line whose call has a new id receives both ids in one event. */
    void joined(Join join, Line line) {
        Known surviving = join.surviving;
        Known original = join.original;
        Known.View inSurviving = surviving.shownAt(line);
        Known.View inOriginal = original.shownAt(line);
        Known.View now = surviving.view(line);
        boolean wasInSurviving = inSurviving.own() != State.NULL;
        boolean wasInOriginal = inOriginal.own() != State.NULL;
        boolean hasMoved = wasInOriginal && now.own() != State.NULL;
        boolean isParty = (wasInSurviving || wasInOriginal) && (join.isTransfer() || join.isConference());
        if (!hasMoved && !isParty) {
            news(original, line, join.merge);
            news(surviving, line, join.merge);
            return;
        }
        original.shown.remove(line);
        original.phones.remove(line.phoneKey());
        surviving.shown.put(line, now);

        String own = line.numberKey();
        String controller = join.controller();
        Set<String> added = new LinkedHashSet<>(wasInOriginal ? inOriginal.parties().keySet() : now.parties().keySet());
        added.remove(controller);
        added.removeAll(inSurviving.parties().keySet());
        String target = hasMoved && !wasInSurviving ? own : added.stream().findFirst().orElse("");
        StringBuilder connections = new StringBuilder();
        Set<String> present = surviving.presentParties();
        for (String party : surviving.parties.keySet()) {
            if (now.own() == State.NULL ? present.contains(party) : party.equals(own) || now.parties().containsKey(party)) {
                connections.append(Xml.element("connectionListItem", connection("newConnection", surviving, line, party)));
            }
        }
        boolean isConference = join.isConference();
        lines.emit(line, isConference ? "ConferencedEvent" : "TransferedEvent",
            connection("primaryOldCall", wasInSurviving ? surviving : original, line, own),
            wasInSurviving && wasInOriginal ? connection("secondaryOldCall", original, line, own) : null,
            party(isConference ? "conferencingDevice" : "transferringDevice", surviving, line, controller),
            party(isConference ? "addedParty" : "transferredToDevice", surviving, line, target),
            Xml.element(isConference ? "conferenceConnections" : "transferredConnections", connections.toString()),
            ending(now.own(), join.cause));
        if (!isParty && !inOriginal.parties().containsValue(State.CONNECTED)) {
            // The line has only dialled, as for a pickup, so its client still waits for an answer.
            othersMove(surviving, line, new Known.View(now.own(), Map.of()), now, join.merge);
        }
    }

    /** A ConnectionID. The own device is named as the gateway names it. */
    String connection(String element, Known known, Line line, String party) {
        String name = name(known, line, party);
        return Xml.element(element, Xml.text("callID", known.id), name.isEmpty() ? null : Xml.text("deviceID", name));
    }

    String party(String element, Known known, Line line, String party) {
        if (isWithheld(known, line, party)) {
            return Xml.element(element, Xml.element("restricted"));
        }
        return number(element, name(known, line, party));
    }

    private static String number(String element, String name) {
        return Xml.element(element, name == null || name.isEmpty() ? Xml.element("notKnown") : Xml.text("deviceIdentifier", name));
    }

    private static String name(Known known, Line line, String party) {
        if (party.equals(line.numberKey())) {
            return line.text;
        }
        return isWithheld(known, line, party) ? "" : known.number(party);
    }

    private static boolean isWithheld(Known known, Line line, String party) {
        return known.withheld.contains(party) && !party.equals(line.numberKey());
    }

    /** Another party's name follows its number, as in ECMA-269 10.1.2. A semicolon would begin a parameter. */
    String calling(Known known, Line line) {
        String caller = Appearance.key(known.calling);
        String number = name(known, line, caller);
        if (!known.callerName.isEmpty() && !caller.equals(line.numberKey()) && number.matches("\\+?[0-9]+")) {
            return number("callingDevice", "N<" + number + ">" + known.callerName.replaceAll("[;\\p{Cntrl}]", " "));
        }
        return party("callingDevice", known, line, caller);
    }

    String called(Known known, Line line) {
        if (line.numberKey().equals(known.dialledBy) && known.isCaller(known.dialledBy)) {
            return number("calledDevice", known.dialled);
        }
        return party("calledDevice", known, line, Appearance.key(known.called));
    }

    private String parties(Known known, Line line) {
        String redirected = name(known, line, Appearance.key(known.redirected));
        return calling(known, line) + called(known, line)
            + Xml.element("lastRedirectionDevice", redirected.isEmpty() ? Xml.element("notRequired") : Xml.text("numberDialed", redirected));
    }

    private static String ending(State own, String cause) {
        return Xml.text("localConnectionInfo", own.word()) + Xml.text("cause", cause);
    }
}
