#!/usr/bin/env python3
"""Writes countries.txt and examples.txt of src/core/numbers/dial_plan. It needs `pip install phonenumbers`."""

import importlib
import itertools
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Any

LIBRARY: Any = importlib.import_module("phonenumbers")
FOLDER = Path(__file__).parent.parent / "src/core/numbers/dial_plan"
HEAD = f"""# Made by .ci/countries.py from the metadata of libphonenumber {LIBRARY.__version__}, which is Copyright (C) 2009 The
# Libphonenumber Authors, and licensed under the Apache License, Version 2.0.
"""
SUBSCRIBERS = ["fixed_line", "mobile"]
KINDS = [
    *SUBSCRIBERS,
    "toll_free",
    "premium_rate",
    "shared_cost",
    "personal_number",
    "voip",
    "pager",
    "uan",
    "voicemail",
]
SERVICES = ["emergency", "short_code", "toll_free", "premium_rate"]
DIGITS = "0123456789"

# The digits that each place of a number may have.
Shape = tuple[str, ...]


def alternatives(tokens: list[str]) -> set[Shape]:
    """Consumes a pattern up to its closing bracket. The metadata has no unbounded repetition."""
    done: set[Shape] = set()
    heads: set[Shape] = {()}
    while tokens and (token := tokens.pop(0)) != ")":
        if token == "|":
            done, heads = done | heads, {()}
            continue
        part = alternatives(tokens) if token[0] == "(" else {("".join(re.findall(token, DIGITS)),)}
        counts = [1]
        if tokens and tokens[0][0] in "?{":
            counts = [int(count) for count in re.findall(r"\d+", tokens.pop(0))] or [
                0,
                1,
            ]
        repeated = [itertools.product(part, repeat=count) for count in range(counts[0], counts[-1] + 1)]
        tails = {sum(parts, ()) for parts in itertools.chain(*repeated)}
        heads = {head + tail for head in heads for tail in tails}
    return done | heads


def shapes(pattern: str) -> set[Shape]:
    tokens = re.findall(r"\(\?:|\\d|\[.*?]|\{.*?}|[\d()|?]", pattern)
    assert "".join(tokens) == pattern, pattern
    return alternatives(tokens) - {()}


def common(first: Iterable[Shape], second: set[Shape]) -> set[Shape]:
    pairs = (zip(one, other, strict=True) for one in first for other in second if len(one) == len(other))
    both = (tuple("".join(digit for digit in one if digit in other) for one, other in pair) for pair in pairs)
    return {shape for shape in both if all(shape)}


def runs(numbers: Iterable[int]) -> str:
    """3,5-7"""
    groups = itertools.groupby(enumerate(sorted(numbers)), lambda pair: pair[1] - pair[0])
    found = [[number for _, number in group] for _, group in groups]
    return ",".join(f"{run[0]}-{run[-1]}" if run[1:] else str(run[0]) for run in found)


def ranges(numbers: set[Shape], width: int, finer: str = "none") -> str:
    """`20-29:9,10`: leading digits, and the lengths of their numbers. Two more digits count after `finer`."""
    lengths: dict[str, set[int]] = {}
    for shape in numbers:
        for start in map("".join, itertools.product(*shape[:width])):
            for rest in itertools.product(*shape[width : width + 2 * (start == finer)]):
                lengths.setdefault(start + "".join(rest), set()).add(len(shape))
    starts = enumerate(sorted(lengths, key=lambda start: (len(start), start)))
    groups = itertools.groupby(starts, lambda pair: (int(pair[1]) - pair[0], len(pair[1]), lengths[pair[1]]))
    found = [[start for _, start in group] for _, group in groups]
    return " ".join(f"{run[0]}{'-' + run[-1] if run[1:] else ''}:{runs(lengths[run[0]])}" for run in found)


def described(regions: list[Any], kinds: list[str], member: str) -> list[str]:
    """A member of each kind of number that these regions have."""
    values = (getattr(getattr(region, kind, None), member, None) for region in regions for kind in kinds)
    return list(dict.fromkeys(filter(None, values)))


def examples(regions: list[Any], kinds: list[str]) -> list[str]:
    return described(regions, kinds, "example_number")


def matching(region: Any, kinds: list[str]) -> set[Shape]:
    return shapes("|".join(described([region], kinds, "national_number_pattern")))


def formatted(number_format: Any) -> set[Shape]:
    """The numbers that have this format."""
    whole = shapes(number_format.pattern)
    starts = shapes((number_format.leading_digits_pattern or [r"\d"])[-1])
    padded = {start + (DIGITS,) * (len(shape) - len(start)) for start in starts for shape in whole}
    return common(padded, whole)


def has(numbers: set[Shape], number: str) -> bool:
    return bool(common(numbers, {tuple(number)}))


def without_prefix(main: Any, assigned: set[Shape]) -> tuple[set[Shape], set[Shape]]:
    """The numbers that may be written without the national prefix, and those that are never dialled with it."""
    optional: set[Shape] = set()
    never: set[Shape] = set()
    subscribers = examples([main], SUBSCRIBERS)
    is_prefix_usual = any(one.national_prefix_formatting_rule for one in main.number_format)
    for one in main.number_format if main.national_prefix else []:
        has_prefix = main.national_prefix in (one.national_prefix_formatting_rule or "").replace("\\1", "")
        if not has_prefix or one.national_prefix_optional_when_formatting:
            numbers = common(formatted(one), assigned)
            optional |= numbers
            if is_prefix_usual and not one.national_prefix_formatting_rule:
                never |= set() if any(has(numbers, number) for number in subscribers) else numbers
    return optional, never


def international_prefix(main: Any) -> str:
    """Empty: the country has one for each carrier and prefers none, so the site must choose."""
    for prefix in (main.international_prefix, main.preferred_international_prefix):
        if (digits := (prefix or "").replace("~", "")).isdigit():
            return digits
    return "00" if re.fullmatch(main.international_prefix or "00", "00") else ""


def country(code: int, regions: list[Any], short: Any) -> list[str]:
    """The columns that `Country::read` expects."""
    main = regions[0]
    assigned: set[Shape] = set()
    for region in regions:
        assigned |= common(matching(region, KINDS), matching(region, ["general_desc"]))
    assigned = {shape for shape in assigned if len(shape) not in main.general_desc.possible_length_local_only}
    usual = examples([main], SUBSCRIBERS) or examples(regions, KINDS)
    emergency = matching(short, ["emergency"])
    services = matching(short, SERVICES)
    if has(services, "116000") or has(services, "116111"):
        # The whole range is reserved for services (Commission Decision 2007/116/EC).
        services |= shapes(r"116\d{3}")
    optional, never = without_prefix(main, assigned)
    return [
        str(code),
        " ".join(region.id for region in regions if region.id.isalpha()),
        international_prefix(main),
        main.national_prefix or "",
        " ".join(usual),
        " ".join(sorted("".join(digits) for shape in emergency for digits in itertools.product(*shape))),
        ranges(assigned, 2, str(code)),
        ranges(optional - never, 2),
        ranges(never, 4),
        ranges(services, 4),
    ]


def main() -> None:
    countries, numbers = [HEAD], [HEAD]
    metadata = LIBRARY.PhoneMetadata
    for code, names in sorted(LIBRARY.COUNTRY_CODE_TO_REGION_CODE.items(), key=lambda pair: str(pair[0])):
        regions = [metadata.metadata_for_region_or_calling_code(code, name) for name in names]
        short = metadata.short_metadata_for_region(names[0])
        countries.append("|".join(country(code, regions, short)) + "\n")
        numbers.append(f"{code}|{' '.join(examples(regions, KINDS))}|{' '.join(examples([short], SERVICES))}\n")
    (FOLDER / "countries.txt").write_text("".join(countries))
    (FOLDER / "examples.txt").write_text("".join(numbers))


if __name__ == "__main__":
    main()
