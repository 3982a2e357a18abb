package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"keelson.invalid/bench/internal/report"
)

const quietTimeout = 5 * time.Second

type quietResult struct {
	Put    report.Latency `json:"put"`
	Get    report.Latency `json:"get"`
	Event  report.Latency `json:"event"`
	Failed int            `json:"failed"`
}

// measureQuiet sends 200 puts and 200 linearizable gets a second, and watches its own keys. Latency is counted from the
// scheduled time, so a stall counts for every request that it delays.
func measureQuiet(ctx context.Context, client *clientv3.Client) quietResult {
	var mutex sync.Mutex
	var puts, gets, events []time.Duration
	failed := 0
	record := func(into *[]time.Duration, due time.Time, err error) {
		latency := time.Since(due)
		mutex.Lock()
		defer mutex.Unlock()
		*into = append(*into, latency)
		if err != nil {
			failed++
		}
	}
	watch := client.Watch(context.Background(), "/quiet/", clientv3.WithPrefix())
	go func() {
		for response := range watch {
			for _, event := range response.Events {
				record(&events, time.Unix(0, int64(binary.LittleEndian.Uint64(event.Kv.Value))), nil)
			}
		}
	}()
	padding := value(0, 300)
	atRate(ctx, 400, func(n int, due time.Time) {
		call, cancel := context.WithTimeout(context.Background(), quietTimeout)
		defer cancel()
		key := fmt.Sprintf("/quiet/%d", n/2%100)
		if n%2 == 1 {
			_, err := client.Get(call, key)
			record(&gets, due, err)
			return
		}
		stamp := binary.LittleEndian.AppendUint64(nil, uint64(due.UnixNano()))
		_, err := client.Put(call, key, string(stamp)+padding)
		record(&puts, due, err)
	})
	mutex.Lock()
	defer mutex.Unlock()
	return quietResult{report.Summarize(puts), report.Summarize(gets), report.Summarize(events), failed}
}
