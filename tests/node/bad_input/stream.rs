//! The end of a message: Content-Length, endless and unfinished messages, and other protocols.

use std::time::Duration;

use tokio::io::AsyncWriteExt;

use super::raw::{CSTA, Raw, one_shot, options, statuses};
use super::rig::run;

#[test]
fn a_content_length_that_can_be_read_in_two_ways_ends_the_flow_and_hides_no_request() {
    // RFC 3261 §18.3, §20.14
    const VARIANTS: &[&str] = &[
        "-1",
        "+5",
        "2147483648",
        "2147483647",
        "4294967296",
        "4294967301",
        "9223372036854775808",
        "18446744073709551616",
        "18446744073709551621",
        "5,5",
        "5 5",
        "0x5",
        "5;q=1",
        "1e1",
        "٥",
        "\"5\"",
        "5\r\nContent-Length: 0",
        "0\r\nl: 5",
        "0\r\nContent-Length : 5\r\nl: 6",
        "999999999999999999999999999999",
    ];
    run("", "", async |rig| {
        rig.under(async {
            for variant in VARIANTS {
                let first = options("first", &format!("Content-Length: {variant}\r\n"));
                let answers = one_shot(rig.address(), format!("{first}{}", options("second", "")), false).await;
                assert!(matches!(statuses(&answers)[..], [] | [400 | 413]), "{variant}: {:?}", statuses(&answers));
                assert!(answers.iter().all(|answer| answer.headers.call_id() == Ok("first")), "{variant}");
            }
            // A body without a length, on a stream.
            let first = options("first", CSTA);
            let answers = one_shot(rig.address(), format!("{first}<a/>{}", options("second", "")), false).await;
            assert_eq!(statuses(&answers), [400]);
            // Two unambiguous requests are both handled.
            let both = format!("{}{}", options("first", "Content-Length: 0\r\n"), options("second", ""));
            assert_eq!(statuses(&one_shot(rig.address(), both, true).await), [200, 200]);
        })
        .await;
    });
}

#[test]
fn an_oversized_body_is_refused_before_it_is_buffered() {
    run("", "head_bytes_max = 4096\nheaders_max = 64\nbody_bytes_max = 8192", async |rig| {
        rig.under(async {
            for declared in ["8193", "1000000", "2147483647"] {
                let head = options("long", &format!("Content-Length: {declared}\r\n"));
                assert_eq!(statuses(&one_shot(rig.address(), head, false).await), [413], "{declared}");
            }
            let head = options("long", "Content-Length: 4294967295\r\n");
            assert_eq!(statuses(&one_shot(rig.address(), head, false).await), [400]);
            let mut raw = Raw::connect(rig.address()).await;
            assert_eq!(
                raw.request(options("fits", &format!("Content-Length: 8192\r\n\r\n{:8190}", ""))).await,
                Some(200)
            );
            let endless =
                options("endless", "").trim_end().to_owned() + "\r\n" + &"X-Long: abcdefgh\r\n".repeat(60_000);
            assert_eq!(statuses(&one_shot(rig.address(), endless, false).await), [513]);
            let one_line = format!("OPTIONS {}", "a".repeat(1_000_000));
            assert_eq!(one_shot(rig.address(), one_line, false).await, []);
            let mut raw = Raw::connect(rig.address()).await;
            assert_eq!(raw.request(options("many", &"X: 1\r\n".repeat(59))).await, Some(400), "65 header fields");
            assert_eq!(raw.request(options("just", &"X: 1\r\n".repeat(58))).await, Some(200), "64 header fields");
        })
        .await;
    });
}

#[test]
fn a_message_that_is_never_finished_loses_its_connection() {
    run("", "head_timeout_s = 1", async |rig| {
        rig.under(async {
            let mut waiting = Vec::new();
            for at in 0..100 {
                let mut raw = Raw::connect(rig.address()).await;
                let text = options("half", "Content-Length: 10\r\n");
                raw.send(&text[..(text.len() * at / 100).max(1)]).await;
                waiting.push(raw);
            }
            for mut raw in waiting {
                assert_eq!(raw.until_the_end().await, []);
            }
            // Sending it byte by byte does not help: the time limit starts with the first byte.
            let mut raw = Raw::connect(rig.address()).await;
            let text = options("slow", "");
            for byte in text.bytes().cycle() {
                if raw.writer.write_all(&[byte]).await.is_err() {
                    break;
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            assert_eq!(raw.until_the_end().await, []);
            assert_eq!(rig.counted("flow_end", "head_timeout"), 101);
        })
        .await;
    });
}

#[test]
fn a_flood_of_line_ends_is_answered_and_costs_no_memory() {
    run("", "", async |rig| {
        rig.under(async {
            // Millions of pings (RFC 5626 §3.5.1) from a peer that reads no response.
            let mut deaf = Raw::connect(rig.address()).await;
            let flood = "\r\n\r\n".repeat(64 * 1024);
            for _ in 0..64 {
                if deaf.writer.write_all(flood.as_bytes()).await.is_err() {
                    break;
                }
            }
            drop(deaf);
            let mut raw = Raw::connect(rig.address()).await;
            raw.send("\r\n\r\n".repeat(1000)).await;
            assert!(raw.is_open().await);
        })
        .await;
    });
}

#[test]
fn other_protocols_get_no_sip_response() {
    run("", "", async |rig| {
        rig.under(async {
            let http = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";
            let client_hello = b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03abcdefghijklmnopqrstuvwxyz012345\x20";
            let proxy = "PROXY TCP4 10.0.0.1 10.0.0.2 1 2\r\n";
            let xml = "<?xml version=\"1.0\"?><MakeCall/>\r\n\r\n";
            for bytes in
                [http.as_bytes(), client_hello, proxy.as_bytes(), xml.as_bytes(), b"\0\0\0\x10CSTA", b"\xff\xfe"]
            {
                assert_eq!(one_shot(rig.address(), bytes, false).await, [], "{}", String::from_utf8_lossy(bytes));
            }
            // A random seed in each run would find more, but a failure could not be repeated.
            let mut seed = 0x2545_f491_4f6c_dd1d_u64;
            for _ in 0..50 {
                let garbage: Vec<u8> = std::iter::repeat_with(|| {
                    seed ^= seed << 13;
                    seed ^= seed >> 7;
                    seed ^= seed << 17;
                    (seed >> 32) as u8
                })
                .take(16 * 1024)
                .collect();
                assert!(statuses(&one_shot(rig.address(), garbage, true).await).iter().all(|status| *status >= 400));
            }
        })
        .await;
    });
}
