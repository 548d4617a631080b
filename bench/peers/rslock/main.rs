//! The benchmark driver for rslock. See bench/peer_client.h for its protocol.

use std::error::Error;
use std::fmt::Write;
use std::time::{Duration, Instant};

use rslock::LockManager;
use tokio::task::JoinSet;

type Outcome<T> = Result<T, Box<dyn Error + Send + Sync>>;

const TTL: Duration = Duration::from_secs(10);
const USAGE: &str = "usage: rslock IN_FLIGHT PORT...";

/// Returns the samples of the pairs that finish before `end`.
async fn repeat_pairs(locks: LockManager, resource: String, end: Instant) -> Outcome<String> {
    let mut samples = String::new();
    loop {
        let start = Instant::now();
        let lock = locks.lock(resource.as_bytes(), TTL).await?;
        let granted = start.elapsed();
        locks.unlock(&lock).await;
        let released = start.elapsed();
        if start + released >= end {
            return Ok(samples);
        }
        write!(samples, "{} {} ", granted.as_nanos(), released.as_nanos())?;
    }
}

async fn run_round(locks: &LockManager, in_flight: usize, end: Instant) -> Outcome<String> {
    let tasks: JoinSet<_> = (0..in_flight)
        .map(|i| repeat_pairs(locks.clone(), format!("rslock/{i}"), end))
        .collect();
    tasks.join_all().await.into_iter().collect()
}

fn main() -> Outcome<()> {
    let mut words = std::env::args().skip(1);
    let in_flight: usize = words.next().and_then(|w| w.parse().ok()).ok_or(USAGE)?;
    let uris: Vec<String> = words.map(|p| format!("redis://127.0.0.1:{p}")).collect();
    if in_flight == 0 || uris.is_empty() {
        return Err(USAGE.into());
    }
    let locks = LockManager::new(uris);
    // On a single thread, a reply reaches its task without a thread switch.
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    for microseconds in std::io::stdin().lines() {
        let end = Instant::now() + Duration::from_micros(microseconds?.parse()?);
        println!("{}", runtime.block_on(run_round(&locks, in_flight, end))?);
    }
    Ok(())
}
