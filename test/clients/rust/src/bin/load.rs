//! A busy program on the `etcd-client` crate: everything at once on its one connection. Called with host, port and seconds; one failed
//! call fails it.

use std::time::{Duration, Instant};

use etcd_client::{Client, Compare, CompareOp, Error, GetOptions, Txn, TxnOp, WatchOptions};
use tokio::task::JoinSet;

const WORKERS: usize = 32;
const LISTERS: usize = 3;
const BIG_WRITERS: usize = 8;
const LIST_KEYS: usize = 40;

async fn small(client: &mut Client, worker: usize, i: usize) -> Result<(), Error> {
    let key = format!("rs/small/{worker}");
    match i % 3 {
        0 => drop(client.put(key, "v".repeat(i % 1_000), None).await?),
        1 => drop(client.get(key, None).await?),
        _ => {
            let exists = Compare::version(key.clone(), CompareOp::Greater, 0);
            let txn = Txn::new().when([exists]).and_then([TxnOp::put(key.clone(), "txn", None)]);
            client.txn(txn.or_else([TxnOp::get(key, None)])).await?;
        }
    }
    Ok(())
}

async fn list(client: &mut Client) -> Result<(), Error> {
    let list = client.get("rs/list/", Some(GetOptions::new().with_prefix())).await?;
    assert_eq!(list.kvs().len(), LIST_KEYS);
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Error> {
    let arguments: Vec<String> = std::env::args().collect();
    let mut client = Client::connect([format!("{}:{}", arguments[1], arguments[2])], None).await?;
    let seconds = Duration::from_secs_f64(arguments[3].parse().expect("seconds"));

    for i in 0..LIST_KEYS {
        client.put(format!("rs/list/{i}"), "l".repeat(100_000), None).await?;
    }
    let lease = client.lease_grant(30, None).await?.id();
    let (mut keeper, mut kept) = client.lease_keep_alive(lease).await?;
    let (mut watcher, mut events) = client.watch("rs/small/", Some(WatchOptions::new().with_prefix())).await?.split();
    let watch_id = events.message().await?.expect("the watch is created").watch_id();

    let end = Instant::now() + seconds;
    let mut busy: JoinSet<Result<usize, Error>> = JoinSet::new();
    for worker in 0..WORKERS + LISTERS {
        let mut client = client.clone();
        busy.spawn(async move {
            let mut i = 0;
            while Instant::now() < end {
                if worker < WORKERS { small(&mut client, worker, i).await? } else { list(&mut client).await? }
                i += 1;
            }
            Ok(i)
        });
    }
    // All of these are on their way at once, none is whole for a while.
    for worker in 0..BIG_WRITERS {
        let mut client = client.clone();
        busy.spawn(async move {
            client.put(format!("rs/big/{}", worker % 4), "b".repeat(1_000_000), None).await?;
            Ok(1)
        });
    }
    busy.spawn(async move {
        let mut i = 0;
        while Instant::now() < end {
            keeper.keep_alive().await?;
            assert_eq!(kept.message().await?.expect("an answer").ttl(), 30);
            i += 1;
        }
        Ok(i)
    });
    let watching = tokio::spawn(async move {
        let mut seen = 0;
        while let Some(message) = events.message().await? {
            seen += message.events().len();
            let is_last = |key: &[u8]| key == b"rs/small/last";
            if message.events().iter().any(|event| event.kv().is_some_and(|kv| is_last(kv.key()))) {
                return Ok(seen);
            }
        }
        panic!("the watch has ended")
    });

    let mut calls = 0;
    while let Some(done) = busy.join_next().await {
        calls += done.expect("no panic")?;
    }
    client.put("rs/small/last", "", None).await?;
    let seen = watching.await.expect("no panic").map_err(|error: Error| error)?;
    watcher.cancel(watch_id).await?;
    println!("{calls} calls, {seen} events, none failed");
    Ok(())
}
