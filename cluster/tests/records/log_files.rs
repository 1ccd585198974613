//! The log's files: a batch that a power cut has torn, damaged batches, files that are no longer needed.

use std::fs;
use std::path::{Path, PathBuf};

use lyncpin_cluster::log::OpenError;
use lyncpin_cluster::log::disk::{Disk, MemoryDisk, Write};
use lyncpin_cluster::log::files::FileDisk;
use tempfile::TempDir;

type Pairs = Vec<(Vec<u8>, Vec<u8>)>;

fn pairs(disk: &dyn Disk) -> Pairs {
    let mut pairs = Vec::new();
    disk.each(b"", &mut |key, value| {
        pairs.push((key.to_vec(), value.to_vec()));
        Ok(())
    })
    .unwrap();
    pairs
}

fn opened(folder: &Path) -> Result<FileDisk, OpenError> {
    FileDisk::open(folder, "a store")
}

/// The log's files in the order in which they were written.
fn files(folder: &Path) -> Vec<PathBuf> {
    let number = |path: &PathBuf| path.to_str().unwrap().rsplit_once("log-").unwrap().1.parse::<u64>().unwrap();
    let mut files: Vec<PathBuf> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort_by_key(number);
    files
}

fn put(key: u8, fill: u8, bytes: usize) -> Write {
    Write::Put(vec![b'l', key], vec![fill; bytes])
}

/// A folder with these batches, and the length of its file's content before each and after the last.
fn written(batches: &[Vec<Write>]) -> (TempDir, Vec<usize>) {
    let folder = tempfile::tempdir().unwrap();
    let disk = opened(folder.path()).unwrap();
    let mut lengths = vec![0];
    for batch in batches {
        disk.commit(batch).unwrap();
        let bytes = fs::read(&files(folder.path())[0]).unwrap();
        lengths.push(bytes.iter().rposition(|byte| *byte != 0).unwrap() + 1);
    }
    (folder, lengths)
}

#[test]
fn a_torn_last_batch_is_dropped_and_the_next_one_takes_its_place() {
    let batch = |fill: u8| (0..20).map(|key| put(key, fill, 1_000)).collect::<Vec<_>>();
    let (folder, lengths) = written(&[batch(1), batch(2)]);
    let file = &files(folder.path())[0];
    let whole = fs::read(file).unwrap();
    let (from, to) = (lengths[1], lengths[2]);
    let mut torn = Vec::new();
    for at in (from..to).step_by(777) {
        // The disk wrote only the beginning, or only the end, or left one page out.
        let mut without = |missing: std::ops::Range<usize>| {
            let mut bytes = whole.clone();
            bytes[missing].fill(0);
            torn.push(bytes);
        };
        without(at..to);
        without(from..at + 8);
        without(at..to.min(at + 4_096));
    }
    // The file did not grow to its full length.
    torn.extend((from..to).step_by(777).map(|length| whole[..length].to_vec()));
    assert!(torn.len() > 80);
    for (n, bytes) in torn.iter().enumerate() {
        fs::write(file, bytes).unwrap();
        let expected = MemoryDisk::default();
        expected.commit(&batch(1)).unwrap();
        let disk = opened(folder.path()).unwrap();
        assert!(pairs(&disk) == pairs(&expected), "{n}");
        // Shorter than the torn one, whose end must not appear again.
        for next in [[put(3, 7, 10)], [put(30, 8, 10)]] {
            disk.commit(&next).unwrap();
            expected.commit(&next).unwrap();
        }
        drop(disk);
        assert!(pairs(&opened(folder.path()).unwrap()) == pairs(&expected), "{n}");
    }
}

#[test]
fn a_damaged_batch_in_the_middle_is_never_skipped() {
    let (folder, lengths) = written(&[vec![put(1, 1, 60)], vec![put(2, 2, 60)], vec![put(3, 3, 60)]]);
    let file = &files(folder.path())[0];
    let whole = fs::read(file).unwrap();
    for at in 0..lengths[2] {
        let mut bytes = whole.clone();
        bytes[at] ^= 16;
        fs::write(file, &bytes).unwrap();
        assert!(matches!(opened(folder.path()), Err(OpenError::Damaged(_))), "byte {at}");
    }
    fs::write(file, &whole).unwrap();
    assert_eq!(pairs(&opened(folder.path()).unwrap()).len(), 3);
    // The same files in another store.
    assert!(FileDisk::open(folder.path(), "another store").is_ok_and(|disk| pairs(&disk).is_empty()));
}

/// Pseudo-random numbers, the same in every run.
fn numbers() -> impl Iterator<Item = usize> {
    let next = |last: &u64| Some(last.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407));
    std::iter::successors(Some(5), next).map(|number| (number >> 33) as usize)
}

#[test]
fn files_match_memory_and_are_deleted_when_obsolete() {
    let (folder, model) = (tempfile::tempdir().unwrap(), MemoryDisk::default());
    let mut disk = opened(folder.path()).unwrap();
    let mut numbers = numbers();
    let mut number = |below: usize| numbers.next().unwrap() % below;
    // Like a vote: written once, and always needed.
    let vote = [Write::Put(b"v".to_vec(), b"for 2".to_vec())];
    disk.commit(&vote).unwrap();
    model.commit(&vote).unwrap();
    let (mut most, mut total) = (0, 0);
    for round in 0..800 {
        let batch: Vec<Write> = (0..number(12))
            .map(|_| match number(4) {
                0 => Write::Delete(vec![b'l', number(100) as u8]),
                _ => put(number(100) as u8, round as u8, number(16_000)),
            })
            .collect();
        disk.commit(&batch).unwrap();
        model.commit(&batch).unwrap();
        total +=
            batch.iter().map(|write| if let Write::Put(_, value) = write { value.len() } else { 0 }).sum::<usize>();
        most = most.max(disk.bytes());
        if round % 100 == 99 {
            drop(disk);
            disk = opened(folder.path()).unwrap();
            assert!(pairs(&disk) == pairs(&model), "after round {round}");
        }
    }
    assert!(total > 20 << 20, "several files: {total}");
    assert!(most < 12 << 20, "the oldest file goes soon after the next one began: {most}");
}
