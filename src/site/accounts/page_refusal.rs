//! Why a sign-in to the phone page, or through the provider of single sign-on, was refused.
//! Administrators see the reason; the person who tried does not.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PageRefusal {
    /// The typed name is not stored: it may be a password in the wrong field.
    AccountUnknown,
    WrongPassword,
    NoPhone,
    Blocked,
    AddressMoved,
    AccountDisabled,
    AccountLocked,
    PasswordExpired,
    DomainRefuses,
    DomainDown,
    OtherSubject,
    NotCertain,
    MailUnverified,
    NameMissing,
    NoRole,
    SignOnFailed,
}

impl PageRefusal {
    const ALL: [Self; 16] = [
        Self::AccountUnknown,
        Self::WrongPassword,
        Self::NoPhone,
        Self::Blocked,
        Self::AddressMoved,
        Self::AccountDisabled,
        Self::AccountLocked,
        Self::PasswordExpired,
        Self::DomainRefuses,
        Self::DomainDown,
        Self::OtherSubject,
        Self::NotCertain,
        Self::MailUnverified,
        Self::NameMissing,
        Self::NoRole,
        Self::SignOnFailed,
    ];

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|refusal| refusal.name() == name)
    }

    /// The name in the API; it never changes.
    pub fn name(self) -> &'static str {
        match self {
            Self::AccountUnknown => "account_unknown",
            Self::WrongPassword => "wrong_password",
            Self::NoPhone => "no_phone",
            Self::Blocked => "blocked",
            Self::AddressMoved => "address_moved",
            Self::AccountDisabled => "account_disabled",
            Self::AccountLocked => "account_locked",
            Self::PasswordExpired => "password_expired",
            Self::DomainRefuses => "domain_refuses",
            Self::DomainDown => "domain_down",
            Self::OtherSubject => "other_subject",
            Self::NotCertain => "not_certain",
            Self::MailUnverified => "mail_unverified",
            Self::NameMissing => "name_missing",
            Self::NoRole => "no_role",
            Self::SignOnFailed => "sign_on_failed",
        }
    }

    pub fn cause(self) -> &'static str {
        match self {
            Self::AccountUnknown => "no account of the phone page has the name that was typed",
            Self::WrongPassword => "the password is wrong",
            Self::NoPhone => "the account has no phone in the user list",
            Self::Blocked => "this person may not sign in",
            Self::AddressMoved => "the account's address now belongs to another person",
            Self::AccountDisabled => "the account is disabled or has expired in Active Directory",
            Self::AccountLocked => "the domain account is locked, or one more wrong password would lock it",
            Self::PasswordExpired => "the domain password must be changed first",
            Self::DomainRefuses => "this domain account may not sign in here or now",
            Self::DomainDown => "Active Directory does not answer",
            Self::OtherSubject => {
                "this account at the provider of single sign-on is not the one of the person with its address"
            }
            Self::NotCertain => "this name at the provider fits several people, or may be a colleague's address",
            Self::MailUnverified => "the provider marks this mail address as unverified",
            Self::NameMissing => "the provider has sent no usable name for the account, or the account is a guest",
            Self::NoRole => "the provider has sent none of the roles for the admin page",
            Self::SignOnFailed => "the provider has refused the code, or its ID token is not valid",
        }
    }

    pub fn remedy(self) -> &'static str {
        match self {
            Self::AccountUnknown => "check the name, or set a password for the person under Users",
            Self::WrongPassword => "if the person has forgotten it, set a new one",
            Self::NoPhone => "add the person with this address, or correct the user of the account",
            Self::Blocked => "none if this is intended; otherwise tick May sign in, or correct the person's status",
            Self::AddressMoved => "set the user of the account again, or remove the account",
            Self::AccountDisabled => "enable it if this person still needs a phone",
            Self::AccountLocked => "unlock it in Active Directory, or wait until the domain does",
            Self::PasswordExpired => "let the person change it in Windows",
            Self::DomainRefuses => "look for the audit line with the reason in the log of this node",
            Self::DomainDown => "check the domain controllers",
            Self::OtherSubject => "if it is the same person, press Forget single sign-on on the person's card",
            Self::NotCertain => "give exactly one person this name as the mail address, or change the address claim",
            Self::MailUnverified => "verify it at the provider. At Keycloak, turn on Trust Email for the LDAP provider",
            Self::NameMissing => "a guest gets no phone. For others, compare the address claim and the scopes",
            Self::NoRole => "assign an application role at the provider, and compare the roles claim",
            Self::SignOnFailed => {
                "press Test the provider, and compare the clocks. The node's audit line has the reason"
            }
        }
    }
}
