"""Divides the slow tests into the sample, which .ci/run runs, and the rest, which `.ci/long rest` runs.

The sample must fit into 25 minutes on two cores, of which the builds take about half. It keeps each kind of phone system
and each kind of failover. Choose by the times that a run writes to target/times-sample.txt or target/times-rest.txt.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from job import Job

Sample = Mapping[str, Mapping[str, Sequence[str]]]

WHOLE: Sequence[str] = ()
# The rest needs these jobs too.
PREPARATIONS = ("build", "install")

# For each subject, its jobs in the sample, and for each job, its tests. A name selects every test whose name contains it.
# A subject that is not listed runs whole. A name that matches nothing fails the run.
SAMPLE: Sample = {
    "admin_page": {
        "views": ["address_selects_the_view", "foreign_texts_stay_text", "user_is_added", "viewer_is_offered"],
        "conflicts": ["import_of_users", "contact_keeps", "double_click"],
        "guide": ["guide_leads_to_a_first_call"],
    },
    "calls": {
        "": [
            "ring_group",
            "caller_gives_up_in_a_queue",
            "transfer_with_consultation",
            "history_has_the_results",
            "cover",
            "two_machines_lost",
        ],
    },
    "day": {"asterisk": WHOLE},
    "growth": {"routes": WHOLE},
    "node": {
        "asterisk": ["asterisk::calls::", "asterisk::first_phone::", "asterisk::link::"],
        "active_directory": ["active_directory::sign_in::"],
        "people": ["people::roles::"],
        "bad_input": ["bad_input::body::", "bad_input::header::"],
        "others": [
            "check_config::",
            "deploy_examples::",
            "end_to_end::",
            "link_loss::",
            "lync_pool::strict::",
            "metrics::",
            "process::start::",
            "reference::",
        ],
    },
    "pair": {
        "whole_machine": ["up::a_drill_keeps_every_promise_and"],
        "layouts": ["layouts::haproxy::behind_haproxy_a_node_is_killed", "layouts::haproxy::behind_haproxy_a_frozen"],
        "takeover": [
            # A node is killed, frozen and cut off.
            "takeover::boundaries::",
            "takeover::followed_phones::",
            "takeover::handover::the_users_of_a_refused",
            "takeover::lost_server::",
            "takeover::prepare_stop::three_machines",
            "takeover::released::",
            "takeover::switchover::a_switchover_moves",
        ],
        "admin": ["admin::accounts::", "admin::openapi::", "admin::page_facts::"],
        "health": ["health::check_follows"],
        "setup": ["setup::a_node_grows_into_a_pair"],
        "others": ["alone::the_last_node_serves_alone", "lagging::", "up::the_printed_pages_work", "webhooks::"],
    },
    "people": {
        "": ["edits::edits_with_lync_and_one_page", "endings::", "ended_pages::", "identity::", "single_sign_on::"]
    },
    "phone_page": {"": ["phone::"], "failover": ["survive_a_killed_node"]},
    # It checks every crate and library once more, with other features.
    "shipped": {},
    "simulation": {"": ["a_planted_bug_is_seen"]},
    "systems": {
        "csta": WHOLE,
        "cisco": ["from_lync", "kill"],
        "asterisk": ["from_lync", "kill"],
        "genesys": ["from_lync", "kill"],
        "avaya": ["from_lync", "kill"],
        "origins": WHOLE,
        "spare_calls": ["reset"],
        "spare_settings": ["each_setting", "crash_and_return"],
        "spare_desk": ["queue", "same_space", "pickup"],
        "spare": [
            "both_run::other_server",
            "both_run::primary_hangs",
            "primary_killed::one_by_one",
            "phones_return::one_by_one",
            "primary_stops::gracefully",
            "silent_phone::leaves_silently",
        ],
    },
    "trunk": {
        "sites": WHOLE,
        "pair_address": WHOLE,
        "standby": WHOLE,
        "unplugged": WHOLE,
        "killed": WHOLE,
        "transfers": WHOLE,
        "serves_alone": WHOLE,
        "encrypted_call": WHOLE,
    },
    "voters": {"": ["elections::", "linearizable::", "upgrade::"]},
}


def faults(jobs: Sequence[Job], sample: Sample) -> Iterator[str]:
    """The rows that do not fit the jobs. Only a job's output shows whether it has a test of some name."""
    for subject, parts in sample.items():
        by_part = {job.part: job for job in jobs if job.subject == subject}
        if not by_part:
            yield f"there is no subject `{subject}`"
        for part, names in parts.items():
            job = by_part.get(part)
            if job is None:
                yield f"there is no job `{subject} {part}`"
                continue
            # The names replace the job's own filters, so a wider one would also select tests of other jobs.
            for name in names:
                if job.only and not any(own in name for own in job.only):
                    yield f"`{name}` must contain {' or '.join(job.only)}"


def divide(jobs: Sequence[Job], sample: Sample) -> tuple[list[Job], list[Job]]:
    """Returns the jobs of the sample and those of the rest. Each test is in exactly one of them."""
    sampled, rest = [], []
    for job in jobs:
        names = sample[job.subject].get(job.part) if job.subject in sample else WHOLE
        if job.subject in PREPARATIONS:
            sampled.append(job)
            rest.append(job)
        elif names is None:
            rest.append(job)
        elif names == WHOLE:
            sampled.append(job)
        else:
            sampled.append(replace(job, only=names))
            rest.append(replace(job, skipped=[*job.skipped, *names]))
    return sampled, rest
