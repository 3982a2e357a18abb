//! What users of the `etcd-client` crate do, once each. Called with host and port; the first thing wrong ends it.

use etcd_client::{
    Client, Compare, CompareOp, DeleteOptions, Error, EventType, GetOptions, PutOptions, Txn, TxnOp, WatchOptions,
};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Error> {
    let mut arguments = std::env::args().skip(1);
    let (host, port) = (arguments.next().expect("a host"), arguments.next().expect("a port"));
    let mut client = Client::connect([format!("{host}:{port}")], None).await?;

    client.put("rs/a", "1", None).await?;
    let read = client.get("rs/a", None).await?;
    assert_eq!(read.kvs()[0].value(), b"1");
    client.put("rs/b", "2", None).await?;
    let both = client.get("rs/", Some(GetOptions::new().with_prefix())).await?;
    assert_eq!((both.count(), both.kvs().len()), (2, 2));

    let txn = Txn::new()
        .when([Compare::value("rs/a", CompareOp::Equal, "1")])
        .and_then([TxnOp::put("rs/a", "one", None)])
        .or_else([TxnOp::delete("rs/a", None)]);
    assert!(client.txn(txn).await?.succeeded());

    let lease = client.lease_grant(60, None).await?.id();
    client.put("rs/leased", "x", Some(PutOptions::new().with_lease(lease))).await?;
    assert_eq!(client.lease_time_to_live(lease, None).await?.granted_ttl(), 60);
    let (mut keeper, mut kept) = client.lease_keep_alive(lease).await?;
    keeper.keep_alive().await?;
    assert_eq!(kept.message().await?.expect("an answer").ttl(), 60);
    client.lease_revoke(lease).await?;
    assert_eq!(client.get("rs/leased", None).await?.count(), 0);

    let mut events = client.watch("rs/watched/", Some(WatchOptions::new().with_prefix())).await?;
    let created = events.message().await?.expect("the watch is created");
    assert!(created.created());
    client.put("rs/watched/k", "seen", None).await?;
    let seen = loop {
        let message = events.message().await?.expect("the watch goes on");
        if let Some(event) = message.events().first() {
            break (event.event_type(), event.kv().expect("a pair").value().to_vec());
        }
    };
    assert_eq!(seen, (EventType::Put, b"seen".to_vec()));
    events.cancel(created.watch_id()).await?;

    let held = client.lock("rs-lock", None).await?;
    client.unlock(held.key()).await?;
    let lease = client.lease_grant(60, None).await?.id();
    let office = client.campaign("rs-office", "me", lease).await?;
    assert_eq!(client.leader("rs-office").await?.kv().expect("a leader").value(), b"me");
    assert!(office.leader().is_some());
    client.lease_revoke(lease).await?;

    assert_eq!(client.member_list().await?.members().len(), 1);
    assert!(client.status().await?.version().starts_with("3.7"));
    client.delete("rs/", Some(DeleteOptions::new().with_prefix())).await?;
    println!("done");
    Ok(())
}
