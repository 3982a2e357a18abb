package main

import (
	"bufio"
	"context"
	"log"
	"math/rand"
	"os"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"keelson.invalid/bench/internal/report"
)

const steadyTimeout = 10 * time.Second

type writeFunc func(ctx context.Context, client *clientv3.Client, key, value string) error

// interval collects the requests that were sent between two lines of stdin.
type interval struct {
	inFlight  sync.WaitGroup
	mutex     sync.Mutex
	latencies []time.Duration
	failed    int
}

// intervalResult includes the failed requests in its count and its latencies.
type intervalResult struct {
	report.Latency
	Count  int `json:"count"`
	Failed int `json:"failed"`
}

// steady writes random objects at a fixed rate until stdin closes. It does not wait for responses, so a stall of the
// server counts against every request that it delays.
//
// Each line on stdin ends an interval. The interval's result is printed when its last request has finished, while the
// load continues.
func steady(ctx context.Context, client *clientv3.Client, write writeFunc) error {
	// Connect first, so that the handshake is not part of a latency.
	if err := get(ctx, client, key(0)); err != nil {
		return err
	}
	var mutex sync.Mutex
	current := &interval{}
	go func() {
		random := rand.New(rand.NewSource(*seed))
		period := time.Second / time.Duration(*rate)
		for due := time.Now(); ; due = due.Add(period) {
			time.Sleep(time.Until(due))
			key, value := randomKey(random), value(random)
			mutex.Lock()
			owner := current
			owner.inFlight.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, steadyTimeout)
				defer cancel()
				sent := time.Now()
				err := write(ctx, client, key, value)
				owner.record(time.Since(sent), err)
			})
			mutex.Unlock()
		}
	}()
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		mutex.Lock()
		ended := current
		current = &interval{}
		mutex.Unlock()
		ended.inFlight.Wait()
		if err := report.Print(intervalResult{report.Summarize(ended.latencies), len(ended.latencies), ended.failed}); err != nil {
			return err
		}
	}
	return lines.Err()
}

func (i *interval) record(latency time.Duration, err error) {
	i.mutex.Lock()
	defer i.mutex.Unlock()
	i.latencies = append(i.latencies, latency)
	if err == nil {
		return
	}
	i.failed++
	if i.failed == 1 {
		log.Printf("the first failed request of the interval: %v", err)
	}
}
