//! The LDAP filters that an administrator's settings add.

/// Users whose Line Server URI has this host, with or without a user, a port or parameters.
pub(super) fn line_server_filter(host: &str) -> String {
    let host = ldap3::ldap_escape(host);
    let forms =
        ["*@", "sip:"].map(|start| ["", ":*", ";*"].map(|end| format!("(msRTCSIP-LineServer={start}{host}{end})")));
    format!("(|{})", forms.concat().concat())
}

/// Rewrites the forms that Microsoft's tools accept to that of RFC 4515: a filter without its outer brackets,
/// `(!company=Contoso)`, and spaces between the parts. A value contains no bracket, so none is changed.
pub(super) fn standard_filter(filter: &str) -> String {
    let filter = filter.trim();
    let whole = if filter.starts_with('(') { filter.to_owned() } else { format!("({filter})") };
    let mut standard = String::new();
    // Each part ends with a bracket: an operator before "(", or a comparison before ")".
    for part in whole.split_inclusive(['(', ')']).map(str::trim_start) {
        match (part.strip_suffix('('), part.strip_prefix('!')) {
            (Some(operator), _) => standard.extend([operator.trim_end(), "("]),
            (None, Some(comparison)) => standard.extend(["!(", comparison.trim_start(), ")"]),
            (None, None) => standard.push_str(part),
        }
    }
    standard
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::connection::is_filter;
    use super::*;

    #[test]
    fn the_forms_of_microsofts_tools_become_standard() {
        for (written, standard) in [
            ("company=Contoso", "(company=Contoso)"),
            ("!company=Contoso", "(!(company=Contoso))"),
            ("(!flags:1.2.840.113556.1.4.803:=2)", "(!(flags:1.2.840.113556.1.4.803:=2))"),
            ("(& (!a=1) (! b=x y)\n(!(c=!)) )", "(&(!(a=1))(!(b=x y))(!(c=!)))"),
        ] {
            assert_eq!(standard_filter(written), standard);
            assert!(is_filter(standard), "{standard}");
        }
    }

    proptest! {
        #[test]
        fn a_standard_filter_stays_as_it_is(text in r"(\(|\)|\(!|\([&|]|\(a=[b !ä]{1,3}\)| ){0,8}") {
            let standard = standard_filter(&text);
            prop_assert!(!is_filter(&text) || standard == text, "{standard}");
        }
    }
}
