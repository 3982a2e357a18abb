package main

import (
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	callTimeout = 5 * time.Second
	holdTime    = 50 * time.Millisecond
	lockPause   = 500 * time.Millisecond
)

// startLocking keeps one lease alive, and takes the lock with it again and again. It replaces a lost lease.
func startLocking() error {
	client, err := connect()
	if err != nil {
		return err
	}
	go func() {
		for ; ; time.Sleep(lockPause) {
			session, err := concurrency.NewSession(client, concurrency.WithTTL(*ttlSeconds))
			if err != nil {
				continue
			}
			go func() {
				<-session.Done()
				mutex.Lock()
				defer mutex.Unlock()
				current.LostLeases++
			}()
			contend(client, session)
		}
	}()
	return nil
}

// contend returns when the session's lease is lost.
func contend(client *clientv3.Client, session *concurrency.Session) {
	for {
		select {
		case <-session.Done():
			return
		case <-time.After(lockPause):
		}
		lock := concurrency.NewMutex(session, *lockName)
		// A failed attempt may have left its key in the queue. The next attempt continues with that key.
		if withTimeout(lock.Lock) != nil {
			continue
		}
		// A failed call is no violation. The rehearsal checks that the count of successful writes keeps rising.
		_ = withTimeout(func(ctx context.Context) error { return writeUnderLock(ctx, client, lock) })
		// Keeping the key would let a delayed write of this turn take effect in the next one.
		for withTimeout(lock.Unlock) != nil {
			time.Sleep(lockPause)
		}
	}
}

// writeUnderLock reads the guarded key and then writes it. No other client may have written the key in between.
func writeUnderLock(ctx context.Context, client *clientv3.Client, lock *concurrency.Mutex) error {
	before, err := client.Get(ctx, *guardedKey)
	if err != nil {
		return err
	}
	time.Sleep(holdTime)
	write, err := client.Txn(ctx).If(lock.IsOwner()).Then(clientv3.OpPut(*guardedKey, "go", clientv3.WithPrevKV())).Commit()
	if err != nil || !write.Succeeded {
		return err
	}
	var read, replaced int64
	if len(before.Kvs) > 0 {
		read = before.Kvs[0].ModRevision
	}
	if previous := write.Responses[0].GetResponsePut().PrevKv; previous != nil {
		replaced = previous.ModRevision
	}
	if replaced != read {
		violate("the lock's holder read %s at revision %d, but replaced revision %d", *guardedKey, read, replaced)
	}
	mutex.Lock()
	defer mutex.Unlock()
	current.Locks++
	return nil
}

func withTimeout(call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	return call(ctx)
}
