// Command large uses a store that is larger than its caches as kube-apiserver does, and prints the result as JSON.
//
//	large -endpoints a -objects 200000 -size 5000 COMMAND
//
// Objects are distinct and half compressible, or with -pods resemble stored pods. The commands are:
//
//	fill           create all objects in random order, one transaction each
//	bulk-fill      put all objects, or -requests of them, in random order, 100 per transaction
//	list           read all objects in pages
//	get            read random objects
//	update         replace random objects by compare-and-put, while a watcher follows them
//	steady-put     put random objects at a fixed rate (see steady.go)
//	steady-update  the same with the transactions and the watcher of update
//	snapshot       download a snapshot and discard it
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand"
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
	prefix          = "/registry/pods/"
	namespaces      = 500
	podsPerWorkload = 20
	workers         = 64
)

var (
	endpoints  = flag.String("endpoints", "127.0.0.1:2379", "comma-separated members")
	certs      = flag.String("certs", "", "directory with ca.crt, quiet.crt and quiet.key, for mutual TLS")
	objects    = flag.Int("objects", 200000, "objects in the store")
	valueBytes = flag.Int("size", 5000, "bytes per object")
	longKeys   = flag.Bool("long-keys", false, "use keys of 60 bytes instead of 33")
	likePods   = flag.Bool("pods", false, "use values that resemble stored pods")
	prevKV     = flag.Bool("prev-kv", true, "the watcher requests previous values, as kube-apiserver does before 1.38")
	pageSize   = flag.Int64("page", 10000, "objects per page of a list")
	requests   = flag.Int("requests", 0, "gets (default 40000), updates (default 20000) or puts of bulk-fill (default all)")
	rate       = flag.Int("rate", 1000, "requests per second of a steady load")
	seed       = flag.Int64("seed", 1, "selects the order of a fill")
)

type result struct {
	report.Throughput
	report.Latency
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	if *objects < 1 || *rate < 1 || *requests < 0 || *valueBytes < 0 {
		log.Fatal("-objects and -rate must be at least 1, and -requests and -size at least 0")
	}
	config := clientv3.Config{
		Endpoints:   strings.Split(*endpoints, ","),
		DialTimeout: 5 * time.Second,
		// The default logger prints a line for each failed request.
		Logger: zap.NewNop(),
	}
	if *certs != "" {
		var err error
		if config.TLS, err = secure.Config(*certs, "quiet"); err != nil {
			log.Fatalf("cannot load the certificates in %s: %v", *certs, err)
		}
	}
	client, err := clientv3.New(config)
	if err != nil {
		log.Fatalf("cannot connect to %s: %v", *endpoints, err)
	}
	outcome, err := run(context.Background(), client, flag.Arg(0))
	if err == nil && outcome != nil {
		err = report.Print(outcome)
	}
	if err != nil {
		log.Fatalf("%s: %v", flag.Arg(0), err)
	}
}

// run returns the result to print, or nil if the command prints its own.
func run(ctx context.Context, client *clientv3.Client, command string) (any, error) {
	switch command {
	case "fill":
		order := shuffledObjects()
		return measure(*objects, func(i int, random *rand.Rand) error {
			return create(ctx, client, key(order[i]), value(random))
		})
	case "bulk-fill":
		order := shuffledObjects()
		count := min(cmp.Or(*requests, *objects), *objects)
		return bulk.Fill([]*clientv3.Client{client}, count, *seed, func(i int, random *rand.Rand) clientv3.Op {
			return clientv3.OpPut(key(order[i]), value(random))
		})
	case "list":
		return list(ctx, client)
	case "get":
		return measure(cmp.Or(*requests, 40000), func(_ int, random *rand.Rand) error {
			return get(ctx, client, randomKey(random))
		})
	case "update":
		go watch(ctx, client)
		return measure(cmp.Or(*requests, 20000), func(_ int, random *rand.Rand) error {
			return update(ctx, client, randomKey(random), value(random))
		})
	case "steady-put":
		return nil, steady(ctx, client, put)
	case "steady-update":
		go watch(ctx, client)
		return nil, steady(ctx, client, update)
	case "snapshot":
		return snapshot(ctx, client)
	}
	return nil, fmt.Errorf("unknown command %q: use fill, bulk-fill, list, get, update, steady-put, steady-update or snapshot", command)
}

// key returns the key of object i. A long key names a Deployment's pod: workload, template hash and pod suffix.
func key(i int) string {
	namespace := i % namespaces
	if !*longKeys {
		return fmt.Sprintf("%sns-%03d/pod-%07d", prefix, namespace, i)
	}
	// Multiplication by an odd number permutes the low bits, so the pods of a workload get distinct suffixes.
	const scatter = 0x9e3779b97f4a7c15
	workload := i / namespaces / podsPerWorkload
	templateHash := (uint64(workload*namespaces+namespace+1) * scatter) >> 24
	suffix := (uint64(i) * scatter) & 0xfffff
	return fmt.Sprintf("%snamespace-%03d/workload-%05d-%010x-%05x", prefix, namespace, workload, templateHash, suffix)
}

func randomKey(random *rand.Rand) string {
	return key(random.Intn(*objects))
}

func shuffledObjects() []int {
	return rand.New(rand.NewSource(*seed)).Perm(*objects)
}

// value returns random bytes followed by as many zeros.
func value(random *rand.Rand) string {
	if *likePods {
		return pods()[random.Intn(distinctPods)]
	}
	bytes := make([]byte, *valueBytes)
	random.Read(bytes[:*valueBytes/2])
	return string(bytes)
}

// measure calls request(i) for each i below count, on all workers. It stops at the first error.
func measure(count int, request func(i int, random *rand.Rand) error) (result, error) {
	var next atomic.Int64
	var firstError atomic.Pointer[error]
	latencies := make([]time.Duration, count)
	var group sync.WaitGroup
	start := time.Now()
	for worker := range workers {
		group.Go(func() {
			random := rand.New(rand.NewSource(int64(worker)))
			for firstError.Load() == nil {
				i := int(next.Add(1)) - 1
				if i >= count {
					return
				}
				sent := time.Now()
				if err := request(i, random); err != nil {
					firstError.CompareAndSwap(nil, &err)
				}
				latencies[i] = time.Since(sent)
			}
		})
	}
	group.Wait()
	if err := firstError.Load(); err != nil {
		return result{}, *err
	}
	throughput := report.Since(start, int64(count))
	return result{throughput, report.Summarize(latencies)}, nil
}

func create(ctx context.Context, client *clientv3.Client, key, value string) error {
	response, err := client.Txn(ctx).
		If(clientv3.Compare(clientv3.ModRevision(key), "=", 0)).
		Then(clientv3.OpPut(key, value)).
		Commit()
	if err == nil && !response.Succeeded {
		return fmt.Errorf("%s already exists", key)
	}
	return err
}

func get(ctx context.Context, client *clientv3.Client, key string) error {
	response, err := client.Get(ctx, key)
	if err == nil && len(response.Kvs) == 0 {
		return fmt.Errorf("%s does not exist", key)
	}
	return err
}

func put(ctx context.Context, client *clientv3.Client, key, value string) error {
	_, err := client.Put(ctx, key, value)
	return err
}

func update(ctx context.Context, client *clientv3.Client, key, value string) error {
	response, err := client.Txn(ctx).
		If(clientv3.Compare(clientv3.ModRevision(key), ">", 0)).
		Then(clientv3.OpPut(key, value)).
		Else(clientv3.OpGet(key)).
		Commit()
	if err == nil && !response.Succeeded {
		return fmt.Errorf("%s does not exist", key)
	}
	return err
}

// watch discards the events of all objects. If a compaction overtakes the watcher, it restarts at the current revision.
func watch(ctx context.Context, client *clientv3.Client) {
	options := []clientv3.OpOption{clientv3.WithPrefix()}
	if *prevKV {
		options = append(options, clientv3.WithPrevKV())
	}
	for ctx.Err() == nil {
		for response := range client.Watch(ctx, prefix, options...) {
			if err := response.Err(); err != nil && response.CompactRevision == 0 {
				log.Fatalf("the watch failed: %v", err)
			}
		}
	}
}

// list reads all pages at the revision of the first. Its latencies are those of the pages.
func list(ctx context.Context, client *clientv3.Client) (result, error) {
	var count, revision int64
	var latencies []time.Duration
	from, end := prefix, clientv3.GetPrefixRangeEnd(prefix)
	start := time.Now()
	for {
		sent := time.Now()
		page, err := client.Get(ctx, from, clientv3.WithRange(end), clientv3.WithLimit(*pageSize), clientv3.WithRev(revision))
		if err != nil {
			return result{}, err
		}
		latencies = append(latencies, time.Since(sent))
		count += int64(len(page.Kvs))
		if !page.More || len(page.Kvs) == 0 {
			break
		}
		revision = cmp.Or(revision, page.Header.Revision)
		from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	}
	if count != int64(*objects) {
		return result{}, fmt.Errorf("listed %d objects, expected %d", count, *objects)
	}
	return result{report.Since(start, count), report.Summarize(latencies)}, nil
}

// snapshot returns a throughput in bytes.
func snapshot(ctx context.Context, client *clientv3.Client) (report.Throughput, error) {
	start := time.Now()
	response, err := client.SnapshotWithVersion(ctx)
	if err != nil {
		return report.Throughput{}, err
	}
	defer response.Snapshot.Close()
	bytes, err := io.Copy(io.Discard, response.Snapshot)
	return report.Since(start, bytes), err
}
