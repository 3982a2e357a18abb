// Command sickmember records what applications see while one member is sick.
//
//	sickmember -sick a -others b,c -service s
//
// One application lists all members, and another only the Service. Both begin with their streams on the sick member,
// which is the worst case. A third client uses only the other members, and writes the key that the applications watch.
// The command prints a line once the load runs, and its result after it has read a line.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"keelson.invalid/bench/internal/report"
)

const (
	// requestTimeout is etcdctl's.
	requestTimeout = 5 * time.Second
	meanInterval   = 100 * time.Millisecond
	watchedKey     = "/watched"
)

var (
	sick    = flag.String("sick", "", "the member that will get the fault")
	others  = flag.String("others", "", "the other members, comma-separated")
	service = flag.String("service", "", "a load balancer that prefers the sick member")
)

type request struct {
	Kind string `json:"kind"`
	// StartMs is Unix time.
	StartMs    int64   `json:"startMs"`
	DurationMs float64 `json:"durationMs"`
	Error      string  `json:"error,omitempty"`
}

type result struct {
	Endpoints experience `json:"endpoints"`
	Service   experience `json:"service"`
	Others    []request  `json:"others"`
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	reference := connect(strings.Split(*others, ",")...)
	revision := must(reference.Put(context.Background(), watchedKey, "")).Header.Revision
	direct := startApplication(connect(*sick), "/endpoints/", revision)
	direct.client.SetEndpoints(append(reference.Endpoints(), *sick)...)
	balanced := startApplication(connect(*service), "/service/", revision)

	load, stop := context.WithCancel(context.Background())
	var all result
	var group sync.WaitGroup
	group.Go(func() { all.Endpoints = direct.run(load, reference) })
	group.Go(func() { all.Service = balanced.run(load, reference) })
	group.Go(func() {
		all.Others = repeat(load, func(ctx context.Context, n int) (string, error) {
			_, err := reference.Put(ctx, watchedKey, fmt.Sprint(n))
			return "put", err
		})
	})
	check(report.Print("running"))
	if !bufio.NewScanner(os.Stdin).Scan() {
		return
	}
	stop()
	group.Wait()
	check(report.Print(all))
}

func connect(endpoints ...string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()}))
}

// repeat starts requests until load ends, whether or not earlier ones have returned. The intervals are random, so that
// the requests do not fall into step with a periodic fault.
func repeat(load context.Context, send func(ctx context.Context, n int) (kind string, err error)) []request {
	var requests []request
	var mutex sync.Mutex
	var group sync.WaitGroup
	for n := 0; load.Err() == nil; n++ {
		group.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
			defer cancel()
			start := time.Now()
			kind, err := send(ctx, n)
			done := request{Kind: kind, StartMs: start.UnixMilli(), DurationMs: 1000 * time.Since(start).Seconds()}
			if err != nil {
				done.Error = err.Error()
			}
			mutex.Lock()
			defer mutex.Unlock()
			requests = append(requests, done)
		})
		time.Sleep(time.Duration((0.5 + rand.Float64()) * float64(meanInterval)))
	}
	group.Wait()
	return requests
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
