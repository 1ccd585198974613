//! The user of a phone. FreePBX has its devices and users in Asterisk's database, which also shows that a site has
//! FreePBX.

use lyncpin_config::AstDb;

use super::{Planned, Planner, setting, state_of};
use crate::asterisk::actions::read_database;
use crate::asterisk::block::Action;
use crate::asterisk::monitors::Endpoint;
use crate::asterisk::party::{caller_id, is_extension};

/// The query for the user who is logged in at a device of FreePBX. The answer is `none` after a log-out.
pub fn logged_in_user(device: &str) -> Action {
    read_database("DEVICE", &format!("{device}/user"))
}

impl Planner<'_> {
    /// Whether FreePBX has a user with this name.
    fn is_freepbx_user(&self, name: &str) -> Planned<bool> {
        let of_user = |key: &str| read_database("AMPUSER", &format!("{name}/{key}"));
        Ok(self.query([of_user("device"), of_user("cidname")])? != ["", ""])
    }

    /// Whether FreePBX manages this phone.
    pub(super) fn is_freepbx(&self, device: &str) -> Planned<bool> {
        if !self.link.astdb.is_auto() {
            return Ok(self.link.astdb == AstDb::freepbx());
        }
        Ok(self.query([logged_in_user(device)])? != [""] || self.is_freepbx_user(device)?)
    }

    /// Whether FreePBX lets this phone only call for help. It bars other calls by the name of the channel.
    pub(super) fn is_for_emergencies(&self, device: &str) -> Planned<bool> {
        Ok(self.query([read_database("EDEVICE", &format!("{device}/user"))])? != [""])
    }

    /// Whether the number is known as the extension of a phone, or of a user of FreePBX.
    pub(super) fn is_colleague(&self, number: &str) -> Planned<bool> {
        if !is_extension(number) {
            return Ok(false);
        }
        // For a name that is no endpoint, `PJSIP_ENDPOINT` would log a warning.
        let [state] = self.query([state_of(number)])?;
        Ok(!matches!(state, "" | "INVALID") || self.is_freepbx_user(number)? || self.phones.has_number(number))
    }

    /// Where the dial plan stores the forwarding and do-not-disturb of this phone.
    pub(super) fn families(&self, device: &str) -> Planned<AstDb> {
        Ok(if self.is_freepbx(device)? {
            AstDb::freepbx()
        } else if self.link.astdb.is_auto() {
            AstDb::default()
        } else {
            self.link.astdb.clone()
        })
    }

    /// The FreePBX user to whom the phone belongs: its default user, else the one after whom it is named. `None`: it
    /// belongs to the user who is logged in.
    fn owner(&self, device: &str) -> Planned<Option<String>> {
        if !self.is_freepbx(device)? {
            return Ok(None);
        }
        let [default_user] = self.query([read_database("DEVICE", &format!("{device}/default_user"))])?;
        if is_extension(default_user) {
            return Ok(Some(default_user.to_owned()));
        }
        Ok(self.is_freepbx_user(device)?.then(|| device.to_owned()))
    }

    /// The facts about a phone's user that its monitor needs.
    pub(super) fn user_for_monitor(&self, device: &str) -> Planned<Endpoint> {
        if !self.is_freepbx(device)? {
            return Ok(Endpoint { extension: self.extension(device)?, ..Endpoint::default() });
        }
        let [user, kind] = self.query([logged_in_user(device), read_database("DEVICE", &format!("{device}/type"))])?;
        let expected_user = match kind {
            // FreePBX stores the same default user for such a device, and rejects each log-in there.
            "fixed" if is_extension(user) => {
                return Ok(Endpoint { extension: Some(user.to_owned()), ..Endpoint::default() });
            }
            "fixed" => None,
            _ if user.is_empty() => self.extension(device)?,
            _ => self.owner(device)?,
        };
        let (extension, is_lent) = (self.extension(device)?, self.is_lent(device)?);
        Ok(Endpoint { extension, expected_user, is_lent, ..Endpoint::default() })
    }

    /// Whether the phone's owner has logged out there, or another user has logged in.
    pub fn is_lent(&self, device: &str) -> Planned<bool> {
        let Some(owner) = self.owner(device)? else { return Ok(false) };
        let [user] = self.query([logged_in_user(device)])?;
        Ok(!user.is_empty() && user != owner)
    }

    /// The extension of the user whose client controls this phone.
    pub(super) fn extension(&self, device: &str) -> Planned<Option<String>> {
        match self.owner(device)? {
            Some(owner) => Ok(Some(owner)),
            None => self.present_extension(device),
        }
    }

    /// The extension whose calls ring at the phone. It is the endpoint's name at simple sites only. A caller ID may be
    /// the extension, but also the number of the switchboard.
    fn present_extension(&self, device: &str) -> Planned<Option<String>> {
        if self.is_freepbx(device)? {
            let [user] = self.query([logged_in_user(device)])?;
            if !user.is_empty() {
                return Ok(is_extension(user).then(|| user.to_owned()));
            }
        }
        let [configured_id] = self.query([setting(device, "callerid")])?;
        let presented = caller_id(configured_id).1.filter(|number| is_extension(number));
        let presented = presented.filter(|number| !is_extension(device) || device.ends_with(number));
        Ok(presented.or(Some(device).filter(|device| is_extension(device))).map(str::to_owned))
    }
}
