// Command everyday puts the load of a small Kubernetes cluster on a store, and prints the latencies as JSON.
//
//	everyday -endpoints a,b,c -certs DIR fill|run
//
// Requests arrive at random times, whether or not earlier ones have returned. Of 100 requests, 40 renew a lease object,
// 10 update a large object, 45 get one, 3 count a kind and 2 list it. Every kind is watched, and the history is
// compacted twice a minute.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"keelson.invalid/bench/internal/report"
	"keelson.invalid/bench/internal/secure"
)

const (
	kinds              = 60
	nodes              = 50
	leaseBytes         = 500
	requestTimeout     = 10 * time.Second
	compactionInterval = 30 * time.Second
)

var (
	endpoints = flag.String("endpoints", "127.0.0.1:2379", "comma-separated members")
	certs     = flag.String("certs", ".", "a directory with ca.crt, quiet.crt and quiet.key")
	objects   = flag.Int("objects", 3000, "large objects")
	size      = flag.Int("size", 4000, "bytes of a large object")
	rate      = flag.Float64("rate", 100, "mean requests per second")
	seconds   = flag.Float64("seconds", 40, "duration of run")
)

type load struct {
	client *clientv3.Client
	random *rand.Rand

	mutex     sync.Mutex
	durations map[string][]time.Duration
	failed    int
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	command := map[string]func(*load){"fill": (*load).fill, "run": (*load).run}[flag.Arg(0)]
	if command == nil || *objects < 1 || *rate <= 0 {
		log.Fatal("expected the command fill or run, with -objects and -rate above 0")
	}
	tls, err := secure.Config(*certs, "quiet")
	check("read the certificates", err)
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(*endpoints, ","), TLS: tls, Logger: zap.NewNop()})
	check("connect", err)
	l := &load{client: client, random: rand.New(rand.NewSource(1)), durations: map[string][]time.Duration{}}
	command(l)
	result := map[string]any{"failed": l.failed}
	for _, name := range []string{"write", "get", "list"} {
		result[name] = report.Summarize(l.durations[name])
	}
	check("print the result", report.Print(result))
}

func check(action string, err error) {
	if err != nil {
		log.Fatalf("cannot %s: %v", action, err)
	}
}

func (l *load) fill() {
	for n := range *objects {
		l.send("write", l.update(objectKey(n), *size))
	}
}

func (l *load) run() {
	for n := range kinds {
		events := l.client.Watch(context.Background(), kindPrefix(n),
			clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithProgressNotify())
		go func() {
			for response := range events {
				check("watch", response.Err())
			}
		}()
	}
	go l.compactRegularly()
	// The client connects to the other members in the background.
	time.Sleep(300 * time.Millisecond)

	var pending sync.WaitGroup
	start := time.Now()
	for due := 0.0; due < *seconds; due += l.random.ExpFloat64() / *rate {
		time.Sleep(time.Duration(due*float64(time.Second)) - time.Since(start))
		name, op := l.draw()
		pending.Go(func() { l.send(name, op) })
	}
	pending.Wait()
}

func (l *load) draw() (string, clientv3.Op) {
	switch n, share := l.random.Intn(*objects), l.random.Intn(100); {
	case share < 40:
		return "write", l.update(fmt.Sprintf("%sleases/node-%d", kindPrefix(0), n%nodes), leaseBytes)
	case share < 50:
		return "write", l.update(objectKey(n), *size)
	case share < 95:
		return "get", clientv3.OpGet(objectKey(n))
	case share < 98:
		return "list", clientv3.OpGet(kindPrefix(n), clientv3.WithPrefix(), clientv3.WithCountOnly())
	default:
		return "list", clientv3.OpGet(kindPrefix(n), clientv3.WithPrefix(), clientv3.WithLimit(500))
	}
}

// update has the shape of the API server's transaction. Its comparison always holds, and its value is half compressible.
func (l *load) update(key string, bytes int) clientv3.Op {
	value := make([]byte, bytes)
	l.random.Read(value[:bytes/2])
	return clientv3.OpTxn(
		[]clientv3.Cmp{clientv3.Compare(clientv3.ModRevision(key), "<", 1<<40)},
		[]clientv3.Op{clientv3.OpPut(key, string(value))},
		[]clientv3.Op{clientv3.OpGet(key)},
	)
}

func (l *load) send(name string, op clientv3.Op) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	start := time.Now()
	_, err := l.client.Do(ctx, op)
	took := time.Since(start)
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.durations[name] = append(l.durations[name], took)
	if err != nil {
		l.failed++
	}
}

func (l *load) compactRegularly() {
	for {
		current, err := l.client.Get(context.Background(), "compact_rev_key")
		check("read the revision", err)
		time.Sleep(compactionInterval)
		_, err = l.client.Compact(context.Background(), current.Header.Revision)
		check("compact", err)
	}
}

func kindPrefix(n int) string { return fmt.Sprintf("/registry/kind-%d/", n%kinds) }

func objectKey(n int) string { return fmt.Sprintf("%sdefault/object-%d", kindPrefix(n), n) }
