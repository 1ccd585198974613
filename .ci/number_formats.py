#!/usr/bin/env python3
"""Prints src/web/phone/phone_number_formats.js. The argument is PhoneNumberMetadata.xml of Google's libphonenumber."""

import sys
from xml.etree import ElementTree

HEAD = """// Made by .ci/number_formats.py from the metadata of libphonenumber, which is Copyright (C) 2009 The Libphonenumber
// Authors, and licensed under the Apache License, Version 2.0.

/** Each line has a country code, and the patterns of its national numbers. Their groups are written apart. */
export const FORMATS = String.raw`"""


def pattern(number_format: ElementTree.Element) -> str:
    """The last of the leading digits are the most exact ones."""
    leading = ["".join(str(one.text).split()) for one in number_format.findall("leadingDigits")]
    return (f"(?={leading[-1]})" if leading else "") + number_format.attrib["pattern"]


def main() -> None:
    print(HEAD)
    for territory in ElementTree.parse(sys.argv[1]).iter("territory"):
        formats = [one for one in territory.iter("numberFormat") if one.findtext("intlFormat") != "NA"]
        if formats:
            print(territory.attrib["countryCode"], *map(pattern, formats))
    print("`;")


if __name__ == "__main__":
    main()
