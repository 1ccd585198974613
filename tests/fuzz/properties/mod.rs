//! Properties that must hold for any bytes, one for each parser. A property panics if it does not hold.
//!
//! The fuzzer searches for bytes that break one. A test runs each property over its seeds in `tests/fuzz/seeds/`.
//! An input that broke a property becomes a seed.

mod ami;
mod csta;
mod files;
mod icws;
mod link;
mod operator;
mod peers;
mod presence;
mod recording;
mod sdp;
mod session;
mod sip;

/// Panics if the input breaks the property.
pub type Property = fn(&[u8]);

/// The properties, by the name of their seeds' folder.
pub const ALL: &[(&str, Property)] = &[
    ("sip_stream", sip::stream),
    ("sip_message", sip::message),
    ("sip_values", sip::values),
    ("sdp", sdp::bodies),
    ("csta", csta::document),
    ("link_frames", link::frames),
    ("link_csta", link::csta),
    ("link_dmcc", link::dmcc),
    ("link_ami", ami::conversation),
    ("link_icws", icws::conversation),
    ("icws_events", icws::events),
    ("recording", recording::file),
    ("presence_documents", presence::documents),
    ("lync_pool", presence::conversation),
    ("proxy_header", peers::proxy_header),
    ("voter_frames", peers::frames),
    ("relay", peers::relay),
    ("commands", peers::commands),
    ("snapshot", peers::snapshot),
    ("record", session::record),
    ("session", session::steps),
    ("numbers", files::numbers),
    ("written_numbers", files::written_numbers),
    ("dial_rules", files::dial_rules),
    ("users_csv", files::users_csv),
    ("users_toml", files::users_toml),
    ("contacts", files::contacts),
    ("open_document", files::open_document),
    ("number_formats", files::number_formats),
    ("config", files::config),
    ("presence_rules", files::presence_rules),
    ("operator", operator::words),
];

/// The same bytes as a network may deliver them: whole, byte by byte, and in two uneven ways
/// that depend on the bytes.
fn deliveries(data: &[u8]) -> [Vec<&[u8]>; 4] {
    let uneven = |mut random: u64, most: u64| {
        let (mut rest, mut pieces) = (data, Vec::new());
        while !rest.is_empty() {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            let (piece, after) = rest.split_at(rest.len().min(1 + ((random >> 33) % most) as usize));
            pieces.push(piece);
            rest = after;
        }
        pieces
    };
    let sum = data.iter().fold(data.len() as u64, |sum, byte| sum.rotate_left(5) ^ u64::from(*byte));
    [vec![data], data.chunks(1).collect(), uneven(sum, 7), uneven(!sum, 200)]
}

/// The lines of a script that are valid text.
fn lines(data: &[u8]) -> impl Iterator<Item = &str> {
    data.split(|byte| *byte == b'\n').filter_map(|line| std::str::from_utf8(line).ok())
}
