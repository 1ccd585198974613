//! Which channels Asterisk can put into one bridge.
//!
//! Two channels with the same codec need no translation. A third channel, such as the music of a hold, makes Asterisk
//! mix the sound. It then ends each channel whose codec it cannot translate, often G.729, and the call with it.

use lyncpin_proto::csta::Failure;

use super::{Planned, Planner};
use crate::asterisk::actions::{NO_MODULE, check_module, read_on};
use crate::asterisk::block::Action;
use crate::asterisk::channel::Channel;
use crate::asterisk::refusal::Refusal;

/// Beginnings of codec names, and the modules that translate them. Every other codec has the module `codec_NAME`.
const TRANSLATORS: [(&str, &[&str]); 6] = [
    ("g726", &["codec_g726"]),
    ("g729", &["codec_g729", "codec_g729a"]),
    ("opus", &["codec_opus", "codec_opus_open_source"]),
    ("silk", &["codec_silk"]),
    ("slin", &["codec_resample"]),
    ("speex", &["codec_speex"]),
];

impl<'a> Planner<'a> {
    /// The codecs of a channel. Asterisk writes them as in `(ulaw|alaw)`.
    fn codecs(&self, channel: &Channel) -> Planned<Vec<&'a str>> {
        let [formats] = self.query([formats_of(channel)])?;
        Ok(formats.trim_matches(['(', ')']).split('|').collect())
    }

    fn can_translate(&self, channels: &[&Channel]) -> Planned<bool> {
        self.request_all(channels.iter().map(|channel| formats_of(channel)).collect())?;
        for channel in channels {
            for codec in self.codecs(channel)? {
                let checks = match TRANSLATORS.iter().find(|(name, _)| codec.starts_with(name)) {
                    _ if codec == "slin" => continue,
                    Some((_, modules)) => modules.iter().map(|module| check_module(module)).collect(),
                    None => vec![check_module(&format!("codec_{codec}"))],
                };
                if self.request_all(checks)?.iter().all(|answer| *answer == NO_MODULE) {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// Whether a further channel may enter the bridge of this one.
    pub(super) fn can_mix(&self, channel: &Channel) -> Planned<bool> {
        let members: Vec<&Channel> = self.channels.bridged_with(channel).chain([channel]).collect();
        self.can_translate(&members)
    }

    /// Whether two channels can talk in a bridge of their own.
    pub(super) fn can_connect(&self, one: &Channel, other: &Channel) -> Planned<bool> {
        self.query([formats_of(one), formats_of(other)])?;
        Ok(self.codecs(one)? == self.codecs(other)? || self.can_translate(&[one, other])?)
    }

    /// Lets a call that takes the place of this channel ask for its codec, which the other party is known to accept.
    pub(super) fn with_codecs_of(&self, channel: &Channel, originate: Action) -> Planned<Action> {
        Ok(originate.with("Codecs", &self.codecs(channel)?.join(",")))
    }
}

fn formats_of(channel: &Channel) -> Action {
    read_on(&channel.id, "CHANNEL(audionativeformat)")
}

pub(super) fn no_translator() -> Refusal {
    let advice = "a client could not join two calls, because Asterisk cannot translate the codec of one of them. \
                  Install a translator for it, or allow only codecs that Asterisk can translate";
    Refusal { failure: Failure::request_incompatible_with_connection(), advice: Some(advice) }
}
