// SPDX-License-Identifier: MIT
// The Rust probe of ../clocks.py, which describes the output.
use std::time::{Duration, Instant, UNIX_EPOCH};

fn batch() -> u128 {
    let start = Instant::now();
    for _ in 0..1000 {
        let _ = Instant::now();
    }
    start.elapsed().as_nanos()
}

fn main() {
    let origin = Instant::now();
    let best = (0..300).map(|_| batch()).min().unwrap();
    loop {
        println!("{} {} {}", UNIX_EPOCH.elapsed().unwrap().as_nanos(), origin.elapsed().as_nanos(), best);
        std::thread::park_timeout(Duration::from_secs(1));
    }
}
