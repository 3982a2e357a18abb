// Package report prints the results of the load generators as JSON, one object per line.
package report

import (
	"encoding/json"
	"os"
	"slices"
	"time"
)

// Latency summarizes a set of durations.
type Latency struct {
	P50Ms float64 `json:"p50Ms"`
	P99Ms float64 `json:"p99Ms"`
	MaxMs float64 `json:"maxMs"`
}

// Summarize sorts durations in place. The summary of no durations is all zeros.
func Summarize(durations []time.Duration) Latency {
	if len(durations) == 0 {
		return Latency{}
	}
	slices.Sort(durations)
	quantileMs := func(q float64) float64 {
		return 1000 * durations[int(q*float64(len(durations)-1))].Seconds()
	}
	return Latency{P50Ms: quantileMs(0.5), P99Ms: quantileMs(0.99), MaxMs: quantileMs(1)}
}

// Throughput describes a finished load.
type Throughput struct {
	Count     int64   `json:"count"`
	Seconds   float64 `json:"seconds"`
	PerSecond float64 `json:"perSecond"`
}

// Since returns the throughput of count operations between start and now.
func Since(start time.Time, count int64) Throughput {
	seconds := time.Since(start).Seconds()
	return Throughput{Count: count, Seconds: seconds, PerSecond: float64(count) / seconds}
}

// Print writes result to stdout as one line.
func Print(result any) error {
	return json.NewEncoder(os.Stdout).Encode(result)
}
