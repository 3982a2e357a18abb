package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"

	"keelson.invalid/bench/internal/bulk"
)

const (
	// pageKeys is kubectl's default.
	pageKeys        = 500
	leaseTTLSeconds = 60
	// endMarker is the value that tells a watcher that it has received all earlier events.
	endMarker = "end"
)

var errWatchClosed = errors.New("the watch was closed")

type kind struct {
	// needsData is set if the group's keys must exist before the load starts.
	needsData bool
	// watch is set if each worker watches its keys from before the load starts.
	watch, prevKV bool
	run           func(*worker, context.Context)
}

var kinds = map[string]kind{
	"small writes":          {run: (*worker).write},
	"large writes":          {run: (*worker).write},
	"paged lists":           {needsData: true, run: func(w *worker, ctx context.Context) { w.list(ctx, pageKeys) }},
	"unpaged lists":         {needsData: true, run: func(w *worker, ctx context.Context) { w.list(ctx, 0) }},
	"prefix deletes":        {needsData: true, run: (*worker).deleteAndRefill},
	"watchers":              {watch: true, run: (*worker).follow},
	"watchers with prev_kv": {watch: true, prevKV: true, run: (*worker).follow},
	"leases":                {run: (*worker).cycleLeases},
	"gets":                  {needsData: true, run: (*worker).get},
	"own events":            {watch: true, run: (*worker).awaitOwnEvents},
}

// worker has one request in flight, on the Span keys from first. Workers share keys if there are too few spans.
type worker struct {
	*group
	client *clientv3.Client
	first  int
	// ownsSpan is set for exactly one of the workers that share keys.
	ownsSpan bool
	value    string
	events   clientv3.WatchChan
}

func newWorker(g *group, index int) *worker {
	spans := g.Keys / g.Span
	return &worker{
		group:    g,
		client:   g.clients[index%len(g.clients)],
		first:    index % spans * g.Span,
		ownsSpan: index < spans,
	}
}

// prepare creates the worker's value or its watch.
func (w *worker) prepare(ctx context.Context) error {
	kind := kinds[w.Kind]
	if !kind.watch {
		w.value = bulk.Value(rand.New(rand.NewSource(int64(w.first))), w.ValueBytes)
		return nil
	}
	options := []clientv3.OpOption{w.spanEnd(), clientv3.WithCreatedNotify()}
	if kind.prevKV {
		options = append(options, clientv3.WithPrevKV())
	}
	w.events = w.client.Watch(ctx, w.key(w.first), options...)
	_, err := w.nextEvents()
	return err
}

func (w *worker) spanEnd() clientv3.OpOption { return clientv3.WithRange(w.key(w.first + w.Span)) }

func (w *worker) do(ctx context.Context, op clientv3.Op) (response clientv3.OpResponse, ok bool) {
	ok = w.measure(ctx, func() (err error) {
		response, err = w.client.Do(ctx, op)
		return err
	})
	return response, ok
}

func (w *worker) nextEvents() ([]*clientv3.Event, error) {
	response, open := <-w.events
	if !open {
		return nil, errWatchClosed
	}
	return response.Events, response.Err()
}

func (w *worker) write(ctx context.Context) {
	w.repeat(func(round int) { w.do(ctx, clientv3.OpPut(w.key(w.first+round%w.Span), w.value)) })
}

func (w *worker) get(ctx context.Context) {
	w.repeat(func(round int) { w.do(ctx, clientv3.OpGet(w.key(w.first+round%w.Span))) })
}

// list reads all pages at the revision of the first.
func (w *worker) list(ctx context.Context, limit int64) {
	w.repeat(func(int) {
		from, revision, listed := w.key(w.first), int64(0), 0
		for !w.phases.stopped.reached() {
			response, ok := w.do(ctx, clientv3.OpGet(from, w.spanEnd(), clientv3.WithLimit(limit), clientv3.WithRev(revision)))
			if !ok {
				return
			}
			page := response.Get()
			if listed += len(page.Kvs); !page.More {
				if listed != w.Span {
					w.recordFailure(fmt.Errorf("a list returned %d keys instead of %d", listed, w.Span))
				}
				return
			}
			from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
			if revision == 0 {
				revision = page.Header.Revision
			}
		}
	})
}

func (w *worker) deleteAndRefill(ctx context.Context) {
	puts := make([]clientv3.Op, w.Span)
	for i := range puts {
		puts[i] = clientv3.OpPut(w.key(w.first+i), w.value)
	}
	w.repeat(func(round int) {
		if round%2 == 0 {
			w.do(ctx, clientv3.OpDelete(w.key(w.first), w.spanEnd()))
			return
		}
		for batch := range slices.Chunk(puts, bulk.PutsPerTxn) {
			if w.phases.stopped.reached() {
				return
			}
			w.do(ctx, clientv3.OpTxn(nil, batch, nil))
		}
	})
}

// cycleLeases grants a lease, attaches a key, renews the lease and revokes it.
func (w *worker) cycleLeases(ctx context.Context) {
	w.repeat(func(int) {
		var lease *clientv3.LeaseGrantResponse
		for _, request := range []func() error{
			func() (err error) { lease, err = w.client.Grant(ctx, leaseTTLSeconds); return err },
			func() error { return errorOf(w.client.Put(ctx, w.key(w.first), w.value, clientv3.WithLease(lease.ID))) },
			func() error { return errorOf(w.client.KeepAliveOnce(ctx, lease.ID)) },
			func() error { return errorOf(w.client.Revoke(ctx, lease.ID)) },
		} {
			if w.phases.stopped.reached() || !w.measure(ctx, request) {
				return
			}
		}
	})
}

// follow receives another group's changes. Its wait is the time that it needs to catch up once the load has stopped.
func (w *worker) follow(ctx context.Context) {
	caughtUp := make(chan error, 1)
	go func() { caughtUp <- w.receiveUntilMarker() }()
	<-w.phases.stopped.done
	if w.ownsSpan {
		w.do(ctx, clientv3.OpPut(w.key(w.first), endMarker))
	}
	w.measure(ctx, func() error { return <-caughtUp })
}

func (w *worker) receiveUntilMarker() error {
	isMarker := func(event *clientv3.Event) bool { return string(event.Kv.Value) == endMarker }
	for received := int64(0); ; {
		events, err := w.nextEvents()
		if len(events) > 0 {
			if first := events[0].Kv.ModRevision; first <= received {
				return fmt.Errorf("a watcher received revision %d after revision %d", first, received)
			}
			received = events[len(events)-1].Kv.ModRevision
		}
		w.recordCompleted(len(events))
		if err != nil || slices.ContainsFunc(events, isMarker) {
			return err
		}
	}
}

// awaitOwnEvents measures a put, and then the wait for its event.
func (w *worker) awaitOwnEvents(ctx context.Context) {
	w.repeat(func(int) {
		if _, ok := w.do(ctx, clientv3.OpPut(w.key(w.first), "")); ok {
			w.measure(ctx, func() error { return errorOf(w.nextEvents()) })
		}
	})
}

func errorOf[Result any](_ Result, err error) error { return err }
