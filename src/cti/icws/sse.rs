//! Server-sent events (WHATWG HTML §9.2), as far as ICWS uses them: `data` lines, and comments as heartbeats.

/// Limit of one event, and of one line.
pub(crate) const EVENT_BYTES_MAX: usize = 4 * 1024 * 1024;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    Data(String),
    /// A comment: the server is alive.
    Comment,
}

/// The stream is not used any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("an event is longer than {EVENT_BYTES_MAX} bytes")]
pub struct TooLong;

#[derive(Debug, Default)]
pub struct EventReader {
    line: Vec<u8>,
    data: Vec<u8>,
    has_data: bool,
    /// The last line ended with CR, so a following LF belongs to it.
    after_cr: bool,
}

impl EventReader {
    pub fn received(&mut self, bytes: &[u8]) -> Result<Vec<Event>, TooLong> {
        let mut events = Vec::new();
        for byte in bytes {
            let is_rest = *byte == b'\n' && std::mem::take(&mut self.after_cr);
            match byte {
                b'\n' if is_rest => {}
                b'\n' | b'\r' => {
                    self.after_cr = *byte == b'\r';
                    let line = std::mem::take(&mut self.line);
                    events.extend(self.ended(&line));
                }
                byte => {
                    self.after_cr = false;
                    self.line.push(*byte);
                }
            }
            if self.line.len() + self.data.len() > EVENT_BYTES_MAX {
                return Err(TooLong);
            }
        }
        Ok(events)
    }

    fn ended(&mut self, line: &[u8]) -> Option<Event> {
        if line.is_empty() {
            let data = std::mem::take(&mut self.data);
            let is_event = std::mem::take(&mut self.has_data);
            return is_event.then(|| Event::Data(String::from_utf8_lossy(&data).into_owned()));
        }
        if line[0] == b':' {
            return Some(Event::Comment);
        }
        let end = line.iter().position(|byte| *byte == b':').unwrap_or(line.len());
        if &line[..end] == b"data" {
            if std::mem::replace(&mut self.has_data, true) {
                self.data.push(b'\n');
            }
            let value = line.get(end + 1..).unwrap_or_default();
            self.data.extend_from_slice(value.trim_prefix(b" "));
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_are_read_whatever_their_line_ends_and_pieces() {
        let text = "id: 1\r\nevent: x\r\ndata: {\"a\":\r\ndata:1}\r\n\r\n:ping\n\ndata\r\rignored: y\n\n";
        let expected = [Event::Data("{\"a\":\n1}".into()), Event::Comment, Event::Data(String::new())];
        for size in 1..text.len() {
            let mut reader = EventReader::default();
            let pieces = text.as_bytes().chunks(size).flat_map(|piece| reader.received(piece).unwrap());
            assert_eq!(pieces.collect::<Vec<_>>(), expected, "pieces of {size}");
        }
    }

    #[test]
    fn an_endless_event_ends_the_stream() {
        let mut reader = EventReader::default();
        assert_eq!(reader.received(&vec![b'a'; EVENT_BYTES_MAX]), Ok(vec![]));
        assert_eq!(reader.received(b"a"), Err(TooLong));
    }
}
