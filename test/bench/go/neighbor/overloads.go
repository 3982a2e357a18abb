package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"keelson.invalid/bench/internal/report"
)

const (
	objectPrefix = "/noisy/objects/"
	fanoutPrefix = "/noisy/fanout/"
	objectBytes  = 5000
	// inFlightBytes limits the generator's own memory when values are large.
	inFlightBytes = 200 << 20
)

var overloads = map[string]func(context.Context, *load){
	"lists":   lists,
	"replay":  replay,
	"fanout":  fanout,
	"flood":   flood,
	"stalled": stalled,
	"compact": compact,
}

// load counts the operations of an overload: lists, replays, events, puts or stalled streams.
type load struct {
	clients      []*clientv3.Client
	done, failed atomic.Int64
}

type loadResult struct {
	report.Throughput
	Failed int64 `json:"failed"`
}

func (l *load) client(worker int) *clientv3.Client {
	return l.clients[worker%len(l.clients)]
}

// repeat runs work in a loop on each of count workers until ctx ends.
func (l *load) repeat(ctx context.Context, count int, work func(worker int) error) {
	parallel(count, func(worker int) {
		for ctx.Err() == nil {
			if work(worker) == nil {
				l.done.Add(1)
			} else if ctx.Err() == nil {
				l.failed.Add(1)
				time.Sleep(20 * time.Millisecond)
			}
		}
	})
}

// fill stores the objects. It also waits for a cluster that is still starting.
func fill(client *clientv3.Client) (loadResult, error) {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	ready, stop := context.WithTimeout(ctx, 2*time.Minute)
	defer stop()
	if _, err := client.Get(ready, objectPrefix); err != nil {
		return loadResult{}, fmt.Errorf("the cluster does not serve reads: %w", err)
	}
	start := time.Now()
	sizes := values(objectBytes)
	parallel(16, func(worker int) {
		for i := worker; i < *objects && ctx.Err() == nil; i += 16 {
			if _, err := client.Put(ctx, fmt.Sprintf("%s%07d", objectPrefix, i), value(i, len(sizes[i%len(sizes)]))); err != nil {
				cancel(err)
			}
		}
	})
	return loadResult{Throughput: report.Since(start, int64(*objects))}, context.Cause(ctx)
}

// lists reads all objects without paging, 16 lists at a time.
func lists(ctx context.Context, l *load) {
	l.repeat(ctx, 16, func(worker int) error {
		_, err := l.client(worker).Get(ctx, objectPrefix, clientv3.WithPrefix())
		return err
	})
}

// replay restarts 16 watchers of all keys from the oldest revision, until each has seen as many events as there are objects.
func replay(ctx context.Context, l *load) {
	var oldest atomic.Int64
	oldest.Store(1)
	l.repeat(ctx, 16, func(worker int) error {
		watch, cancel := context.WithCancel(ctx)
		defer cancel()
		seen := 0
		for response := range l.client(worker).Watch(watch, "/", clientv3.WithPrefix(), clientv3.WithRev(oldest.Load())) {
			if response.CompactRevision != 0 {
				oldest.Store(response.CompactRevision)
				return nil
			}
			if seen += len(response.Events); seen >= *objects {
				return nil
			}
		}
		return context.Canceled
	})
}

// fanout has 2,000 watchers on one prefix, and writes 100 objects a second there. The writes begin once all watchers
// exist, or after a quarter of the time, because creating them is slow on an overloaded member.
func fanout(ctx context.Context, l *load) {
	creating, created := context.WithTimeout(ctx, time.Duration(*seconds*float64(time.Second))/4)
	go func() {
		defer created()
		for i := range 2000 {
			go l.countEvents(ctx, l.client(i), l.client(i).Watch(ctx, fanoutPrefix, clientv3.WithPrefix()))
		}
	}()
	<-creating.Done()
	l.write(ctx, fanoutPrefix, 100)
}

// countEvents reads a watch of fanoutPrefix, and replaces it whenever it is canceled.
func (l *load) countEvents(ctx context.Context, client *clientv3.Client, responses clientv3.WatchChan) {
	for ; ctx.Err() == nil; responses = client.Watch(ctx, fanoutPrefix, clientv3.WithPrefix()) {
		for response := range responses {
			l.done.Add(int64(len(response.Events)))
		}
	}
}

// stalled opens 300 watch streams that are never read, and writes to the keys that they watch.
func stalled(ctx context.Context, l *load) {
	for i := range 300 {
		// A stream of the generated client, because etcd's client would read and buffer every event.
		stream, err := pb.NewWatchClient(l.client(i).ActiveConnection()).Watch(ctx)
		if err == nil {
			create := &pb.WatchCreateRequest{Key: fmt.Appendf(nil, "/noisy/stalled/%d", i%100), PrevKv: true}
			err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
		}
		if err != nil {
			l.failed.Add(1)
		} else {
			l.done.Add(1)
		}
	}
	l.write(ctx, "/noisy/stalled/", 50)
}

func (l *load) write(ctx context.Context, prefix string, perSecond int) {
	sizes := values(objectBytes)
	slots := make(chan struct{}, 100)
	atRate(ctx, perSecond, func(n int, _ time.Time) {
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		default:
			return
		}
		if _, err := l.clients[0].Put(ctx, fmt.Sprintf("%s%d", prefix, n%100), sizes[n%len(sizes)]); err != nil && ctx.Err() == nil {
			l.failed.Add(1)
		}
	})
}

// flood keeps 1,000 puts of 50 KB in flight.
func flood(ctx context.Context, l *load) {
	sizes := values(50_000)
	totalBytes := 0
	for _, each := range sizes {
		totalBytes += len(each)
	}
	l.repeat(ctx, min(1000, inFlightBytes/(1+totalBytes/len(sizes))), func(worker int) error {
		_, err := l.client(worker).Put(ctx, fmt.Sprintf("/noisy/flood/%d", worker), sizes[worker%len(sizes)])
		return err
	})
}

// compact discards the history every ten seconds, as an operator must under these loads.
func compact(ctx context.Context, l *load) {
	l.repeat(ctx, 1, func(int) error {
		before, err := l.clients[0].Get(ctx, objectPrefix)
		if err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(10 * time.Second):
		}
		_, err = l.clients[0].Compact(ctx, before.Header.Revision)
		return err
	})
}
