// Package bulk fills a store with multi-put transactions.
package bulk

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"keelson.invalid/bench/internal/report"
)

// PutsPerTxn stays below etcd's limit of 128 operations.
const PutsPerTxn = 100

const (
	workers    = 16
	retryDelay = 50 * time.Millisecond
	// txnTimeout covers all attempts of one transaction.
	txnTimeout = 2 * time.Minute
)

// Result describes a fill. Its throughput counts puts, and Failed counts the attempts that were retried.
type Result struct {
	report.Throughput
	Failed int64 `json:"failed"`
}

// Fill applies put(i) for each i below count. Each worker passes its own generator, derived from seed.
// Failed transactions are retried, so a fill survives an election.
func Fill(clients []*clientv3.Client, count int, seed int64, put func(i int, random *rand.Rand) clientv3.Op) (Result, error) {
	ctx, abort := context.WithCancelCause(context.Background())
	defer abort(nil)
	var next, failed atomic.Int64
	var group sync.WaitGroup
	start := time.Now()
	for worker := range workers {
		group.Go(func() {
			random := rand.New(rand.NewSource(seed*workers + int64(worker)))
			for {
				first := int(next.Add(PutsPerTxn)) - PutsPerTxn
				if first >= count {
					return
				}
				var puts []clientv3.Op
				for i := first; i < min(first+PutsPerTxn, count); i++ {
					puts = append(puts, put(i, random))
				}
				if err := commit(ctx, clients[worker%len(clients)], puts, &failed); err != nil {
					abort(err)
					return
				}
			}
		})
	}
	group.Wait()
	return Result{report.Since(start, int64(count)), failed.Load()}, context.Cause(ctx)
}

// Value returns a value of which half is compressible.
func Value(random *rand.Rand, size int) string {
	bytes := make([]byte, size)
	random.Read(bytes[:size/2])
	return string(bytes)
}

func commit(ctx context.Context, client *clientv3.Client, puts []clientv3.Op, failed *atomic.Int64) error {
	// The timeout is not a deadline, because gRPC would send a deadline to the server as a header.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(txnTimeout, cancel).Stop()
	for {
		_, err := client.Txn(ctx).Then(puts...).Commit()
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("no transaction succeeded within %v: %w", txnTimeout, err)
		}
		if failed.Add(1) == 1 {
			log.Printf("retrying failed transactions; the first error is: %v", err)
		}
		time.Sleep(retryDelay)
	}
}
