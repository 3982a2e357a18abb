// Command kubeload renews node leases as the API servers of a large Kubernetes cluster do.
//
//	kubeload -endpoints a,b,c -objects 50000 -nodes 5000 -seconds 10
//
// It first creates the objects and the leases, unless they exist. It then renews each node's lease in turn with a
// compare-and-put transaction, while watchers follow all leases with progress notifications and, by default, previous values.
// It prints the result as JSON, and fails if a watcher misses an event.
package main

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"keelson.invalid/bench/internal/bulk"
	"keelson.invalid/bench/internal/report"
	"keelson.invalid/bench/internal/secure"
)

const (
	objectPrefix   = "/registry/pods/"
	leasePrefix    = "/registry/leases/kube-node-lease/"
	watchPrefix    = "/registry/leases/"
	objectBytes    = 1024
	leaseBytes     = 300
	requestTimeout = 10 * time.Second
	// eventTimeout is how long the watchers may need for their remaining events after the last renewal.
	eventTimeout = 10 * time.Second
)

var (
	endpoints   = flag.String("endpoints", "127.0.0.1:2379", "comma-separated members")
	certs       = flag.String("certs", "", "for mutual TLS: a directory with ca.crt, quiet.crt and quiet.key")
	objects     = flag.Int("objects", 0, "objects of 1 KiB to create first")
	nodes       = flag.Int("nodes", 10000, "node leases")
	rate        = flag.Int("rate", 0, "renewals per second; 0 is unlimited")
	seconds     = flag.Float64("seconds", 20, "duration of the renewals")
	workers     = flag.Int("workers", 64, "renewals in flight")
	clientCount = flag.Int("conns", 4, "clients, each with a connection to every member")
	watchCount  = flag.Int("watchers", 3, "watchers of all leases")
	prevKV      = flag.Bool("prev-kv", true, "watchers request previous values, as kube-apiserver does before 1.38")
)

type renewals struct {
	report.Throughput
	report.Latency
	Conflicts int64 `json:"conflicts"`
	Failed    int64 `json:"failed"`
}

type result struct {
	// Fill describes the creation of the objects, and is absent if they existed.
	Fill       *bulk.Result   `json:"fill,omitempty"`
	Renewals   renewals       `json:"renewals"`
	EventDelay report.Latency `json:"eventDelay"`
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	if *nodes < 1 || *workers < 1 || *clientCount < 1 {
		log.Fatal("-nodes, -workers and -conns must be at least 1")
	}
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	clients, err := connect()
	if err != nil {
		return fmt.Errorf("cannot connect to %s: %w", *endpoints, err)
	}
	value := make([]byte, objectBytes)
	rand.New(rand.NewSource(1)).Read(value)
	filled, err := fill(clients, objectPrefix, *objects, value)
	if err != nil {
		return fmt.Errorf("cannot create the objects: %w", err)
	}
	if _, err := fill(clients, leasePrefix, *nodes, value[:leaseBytes]); err != nil {
		return fmt.Errorf("cannot create the leases: %w", err)
	}

	leases, err := clients[0].Get(context.Background(), leasePrefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
	if err != nil {
		return fmt.Errorf("cannot list the leases: %w", err)
	}
	if len(leases.Kvs) < *nodes {
		return fmt.Errorf("listed %d of %d leases", len(leases.Kvs), *nodes)
	}
	revisions := make([]atomic.Int64, *nodes)
	for node := range revisions {
		revisions[node].Store(leases.Kvs[node].ModRevision)
	}

	var watchers []*watcher
	for i := range *watchCount {
		watchers = append(watchers, startWatcher(clients[i%len(clients)], leases.Header.Revision+1))
	}
	renewed := renew(clients, revisions, value[:leaseBytes])
	var delays []time.Duration
	for i, w := range watchers {
		if err := w.finish(renewed.Count); err != nil {
			return fmt.Errorf("watcher %d: %w", i, err)
		}
		delays = append(delays, w.delays...)
	}
	return report.Print(result{Fill: filled, Renewals: renewed, EventDelay: report.Summarize(delays)})
}

func connect() ([]*clientv3.Client, error) {
	var config *tls.Config
	if *certs != "" {
		var err error
		if config, err = secure.Config(*certs, "quiet"); err != nil {
			return nil, err
		}
	}
	var clients []*clientv3.Client
	for range *clientCount {
		client, err := clientv3.New(clientv3.Config{
			Endpoints:          strings.Split(*endpoints, ","),
			TLS:                config,
			DialTimeout:        5 * time.Second,
			MaxCallSendMsgSize: 8 << 20,
			// The default logger prints a line for each failed request.
			Logger: zap.NewNop(),
		})
		if err != nil {
			return nil, err
		}
		clients = append(clients, client)
	}
	return clients, nil
}

func key(prefix string, i int) string {
	return fmt.Sprintf("%s%07d", prefix, i)
}

// fill puts count keys with the same value. It returns nil if the prefix already has that many keys.
func fill(clients []*clientv3.Client, prefix string, count int, value []byte) (*bulk.Result, error) {
	existing, err := clients[0].Get(context.Background(), prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil || existing.Count >= int64(count) {
		return nil, err
	}
	filled, err := bulk.Fill(clients, count, 0, func(i int, _ *rand.Rand) clientv3.Op {
		return clientv3.OpPut(key(prefix, i), string(value))
	})
	return &filled, err
}

// renew runs the load. revisions holds the last known revision of each node's lease.
func renew(clients []*clientv3.Client, revisions []atomic.Int64, template []byte) renewals {
	var next, succeeded, conflicts, failed atomic.Int64
	latencies := make([][]time.Duration, *workers)
	start := time.Now()
	end := start.Add(toDuration(*seconds))
	var group sync.WaitGroup
	for worker := range *workers {
		group.Go(func() {
			client, value := clients[worker%len(clients)], slices.Clone(template)
			for time.Now().Before(end) {
				sequence := int(next.Add(1)) - 1
				if *rate > 0 {
					time.Sleep(time.Until(start.Add(toDuration(float64(sequence) / float64(*rate)))))
				}
				node := sequence % len(revisions)
				lease := key(leasePrefix, node)
				sent := time.Now()
				// The watchers compute the delay of an event from this timestamp.
				binary.LittleEndian.PutUint64(value, uint64(sent.UnixNano()))
				renewed, err := compareAndPut(client, lease, value, &revisions[node])
				switch {
				case err != nil:
					if failed.Add(1) == 1 {
						log.Printf("the first failed renewal: %v", err)
					}
					continue
				case renewed:
					succeeded.Add(1)
				default:
					conflicts.Add(1)
				}
				latencies[worker] = append(latencies[worker], time.Since(sent))
			}
		})
	}
	group.Wait()
	throughput := report.Since(start, succeeded.Load())
	return renewals{throughput, report.Summarize(slices.Concat(latencies...)), conflicts.Load(), failed.Load()}
}

// compareAndPut puts value if the key is still at revision. In both cases it stores the key's new revision.
func compareAndPut(client *clientv3.Client, key string, value []byte, revision *atomic.Int64) (bool, error) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	response, err := client.Txn(ctx).
		If(clientv3.Compare(clientv3.ModRevision(key), "=", revision.Load())).
		Then(clientv3.OpPut(key, string(value))).
		Else(clientv3.OpGet(key)).
		Commit()
	if err != nil {
		return false, err
	}
	if response.Succeeded {
		revision.Store(response.Header.Revision)
		return true, nil
	}
	current := response.Responses[0].GetResponseRange().Kvs
	if len(current) == 0 {
		return false, fmt.Errorf("%s does not exist", key)
	}
	revision.Store(current[0].ModRevision)
	return false, nil
}

func toDuration(seconds float64) time.Duration {
	return time.Duration(seconds * float64(time.Second))
}

// watcher counts the events of all leases. Read delays and err only after done is closed.
type watcher struct {
	events atomic.Int64
	// delays holds the age of the last event of each response.
	delays []time.Duration
	err    error
	cancel context.CancelFunc
	done   chan struct{}
}

func startWatcher(client *clientv3.Client, revision int64) *watcher {
	ctx, cancel := context.WithCancel(context.Background())
	w := &watcher{cancel: cancel, done: make(chan struct{})}
	options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithRev(revision), clientv3.WithProgressNotify()}
	if *prevKV {
		options = append(options, clientv3.WithPrevKV())
	}
	responses := client.Watch(ctx, watchPrefix, options...)
	go func() {
		defer close(w.done)
		for response := range responses {
			if err := response.Err(); err != nil && ctx.Err() == nil {
				w.err = err
			}
			if count := len(response.Events); count > 0 {
				sentNs := int64(binary.LittleEndian.Uint64(response.Events[count-1].Kv.Value))
				w.delays = append(w.delays, time.Since(time.Unix(0, sentNs)))
				w.events.Add(int64(count))
			}
		}
	}()
	return w
}

// finish waits for the expected events and stops the watcher. More events are possible, because a renewal that
// failed may still have been applied.
func (w *watcher) finish(expected int64) error {
	deadline := time.Now().Add(eventTimeout)
	for w.events.Load() < expected && time.Now().Before(deadline) {
		time.Sleep(time.Millisecond)
	}
	w.cancel()
	<-w.done
	if received := w.events.Load(); w.err == nil && received < expected {
		return fmt.Errorf("missed events: received %d of %d", received, expected)
	}
	return w.err
}
