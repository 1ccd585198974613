//! The output of `up`. `show` updates one progress line on a terminal, and writes a line for each change
//! elsewhere. All other output is permanent.

use std::io::{self, Write};

pub struct Screen<'a> {
    out: &'a mut dyn Write,
    pub is_terminal: bool,
    last_line: String,
}

impl<'a> Screen<'a> {
    pub fn new(out: &'a mut dyn Write, is_terminal: bool) -> Self {
        Self { out, is_terminal, last_line: String::new() }
    }

    pub fn show(&mut self, line: String) -> io::Result<()> {
        if line != self.last_line {
            match self.is_terminal {
                true => write!(self.out, "\r{line}\x1b[K")?,
                false => writeln!(self.out, "{line}")?,
            }
            self.out.flush()?;
            self.last_line = line;
        }
        Ok(())
    }

    /// Removes the progress line from a terminal.
    pub fn clear(&mut self) -> io::Result<()> {
        if self.is_terminal && !std::mem::take(&mut self.last_line).is_empty() {
            self.out.write_all(b"\r\x1b[K")?;
        }
        Ok(())
    }
}

impl Write for Screen<'_> {
    fn write(&mut self, text: &[u8]) -> io::Result<usize> {
        if !std::mem::take(&mut self.last_line).is_empty() && self.is_terminal {
            self.out.write_all(b"\n")?;
        }
        self.out.write(text)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_does_not_mix_with_the_progress_line() {
        let reported = |is_terminal| {
            let mut out = Vec::new();
            let mut screen = Screen::new(&mut out, is_terminal);
            for line in ["1 of 2", "1 of 2", "2 of 2"] {
                screen.show(line.to_owned()).unwrap();
            }
            writeln!(screen, "done").unwrap();
            screen.show("2 of 2".to_owned()).unwrap();
            String::from_utf8(out).unwrap()
        };
        assert_eq!(reported(false), "1 of 2\n2 of 2\ndone\n2 of 2\n");
        assert_eq!(reported(true), "\r1 of 2\x1b[K\r2 of 2\x1b[K\ndone\n\r2 of 2\x1b[K");
    }
}
