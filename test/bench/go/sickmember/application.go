package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const leaseSeconds = 30

// application sends requests, holds a lease, and has two watches, one of which requires a leader.
// It leaves all retries of requests to the client library.
type application struct {
	client          *clientv3.Client
	prefix          string
	watches         map[string]*watch
	renewalsStopped atomic.Bool
}

type experience struct {
	Requests     []request `json:"requests"`
	LostLease    bool      `json:"lostLease"`
	AppliedTwice int       `json:"appliedTwice"`
	// WatchGaps counts the events that did not follow their predecessor.
	WatchGaps     int64    `json:"watchGaps"`
	SilentWatches []string `json:"silentWatches"`
}

type watch struct{ version, gaps atomic.Int64 }

// startApplication returns once its streams are open. The watched key was created at the given revision.
func startApplication(client *clientv3.Client, prefix string, revision int64) *application {
	ctx := context.Background()
	a := &application{client: client, prefix: prefix, watches: map[string]*watch{}}
	lease := must(client.Grant(ctx, leaseSeconds)).ID
	must(client.Put(ctx, prefix+"leased", "", clientv3.WithLease(lease)))
	renewals := must(client.KeepAlive(ctx, lease))
	<-renewals
	go func() {
		for range renewals {
		}
		a.renewalsStopped.Store(true)
	}()
	for kind, ctx := range map[string]context.Context{"plain": ctx, "require-leader": clientv3.WithRequireLeader(ctx)} {
		w := new(watch)
		go w.follow(ctx, client, revision)
		if !w.reaches(1, time.Now().Add(time.Minute)) {
			check(fmt.Errorf("a watch of %s got no event before the fault", client.Endpoints()))
		}
		a.watches[kind] = w
	}
	return a
}

// run sends requests until load ends, and then compares what it saw with the store, which it reads through reference.
func (a *application) run(load context.Context, reference *clientv3.Client) experience {
	seen := experience{Requests: repeat(load, a.send), SilentWatches: []string{}}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	seen.LostLease = a.renewalsStopped.Load() || must(reference.Get(ctx, a.prefix+"leased")).Count == 0
	for _, kv := range must(reference.Get(ctx, a.prefix, clientv3.WithPrefix())).Kvs {
		if kv.Version > 1 {
			seen.AppliedTwice++
		}
	}
	latest := must(reference.Get(ctx, watchedKey)).Kvs[0].Version
	deadline := time.Now().Add(requestTimeout)
	for kind, w := range a.watches {
		if !w.reaches(latest, deadline) {
			seen.SilentWatches = append(seen.SilentWatches, kind)
		}
		seen.WatchGaps += w.gaps.Load()
	}
	return seen
}

// send writes each key once, so that a version above 1 reveals a repeated write.
func (a *application) send(ctx context.Context, n int) (string, error) {
	key := fmt.Sprint(a.prefix, n)
	kind, op := "put", clientv3.OpPut(key, "value")
	switch n % 4 {
	case 1:
		kind, op = "get", clientv3.OpGet(key)
	case 2:
		kind, op = "txn", clientv3.OpTxn(nil, []clientv3.Op{op}, nil)
	case 3:
		kind, op = "delete", clientv3.OpDelete(key)
	}
	_, err := a.client.Do(ctx, op)
	return kind, err
}

// follow watches again from the next revision when a watch ends for lack of a leader, as its caller must.
func (w *watch) follow(ctx context.Context, client *clientv3.Client, revision int64) {
	for ; ; time.Sleep(time.Second) {
		for response := range client.Watch(ctx, watchedKey, clientv3.WithRev(revision)) {
			for _, event := range response.Events {
				if w.version.Swap(event.Kv.Version) != event.Kv.Version-1 {
					w.gaps.Add(1)
				}
				revision = event.Kv.ModRevision + 1
			}
		}
	}
}

func (w *watch) reaches(version int64, deadline time.Time) bool {
	for w.version.Load() < version && time.Now().Before(deadline) {
		time.Sleep(10 * time.Millisecond)
	}
	return w.version.Load() >= version
}
