// Command neighbor overloads a store, or measures what a well-behaved client sees meanwhile.
//
//	neighbor -endpoints a,b,c -certs DIR [flags] COMMAND
//
// The commands are fill, quiet, and the overloads in overloads.go. quiet connects with the certificate DIR/quiet.crt,
// and the others with DIR/noisy.crt, so that the store sees two clients. Each prints its result as JSON.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"strconv"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"keelson.invalid/bench/internal/bulk"
	"keelson.invalid/bench/internal/report"
	"keelson.invalid/bench/internal/secure"
)

var (
	endpoints = flag.String("endpoints", "https://127.0.0.1:2379", "comma-separated members")
	certs     = flag.String("certs", "", "directory with ca.crt and the clients' certificates and keys")
	objects   = flag.Int("objects", 10_000, "objects that fill stores, and that lists and replay read")
	sizeList  = flag.String("sizes", "", "comma-separated value sizes to use in turn, instead of each command's own size")
	seconds   = flag.Float64("seconds", 10, "duration")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	result, err := run(flag.Arg(0))
	if err == nil {
		err = report.Print(result)
	}
	if err != nil {
		log.Fatal(err)
	}
}

func run(command string) (any, error) {
	name, connections := "noisy", 4
	if command == "quiet" {
		name, connections = "quiet", 1
	}
	clients := make([]*clientv3.Client, connections)
	for i := range clients {
		var err error
		if clients[i], err = connect(name); err != nil {
			return nil, err
		}
	}
	if command == "fill" {
		return fill(clients[0])
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(*seconds*float64(time.Second)))
	defer cancel()
	if command == "quiet" {
		return measureQuiet(ctx, clients[0]), nil
	}
	overload, ok := overloads[command]
	if !ok {
		return nil, fmt.Errorf("unknown command %q", command)
	}
	start := time.Now()
	load := &load{clients: clients}
	overload(ctx, load)
	return loadResult{report.Since(start, load.done.Load()), load.failed.Load()}, nil
}

func connect(name string) (*clientv3.Client, error) {
	config, err := secure.Config(*certs, name)
	if err != nil {
		return nil, err
	}
	return clientv3.New(clientv3.Config{
		Endpoints:          strings.Split(*endpoints, ","),
		TLS:                config,
		MaxCallSendMsgSize: 8 << 20,
		Logger:             zap.NewNop(),
	})
}

// values returns one value for each of -sizes, or one of the default size. Half of each value is compressible.
func values(defaultBytes int) []string {
	sizes := []int{defaultBytes}
	if *sizeList != "" {
		sizes = nil
		for text := range strings.SplitSeq(*sizeList, ",") {
			size, err := strconv.Atoi(text)
			if err != nil || size < 0 {
				log.Fatalf("-sizes must be a list of byte counts, not %q", *sizeList)
			}
			sizes = append(sizes, size)
		}
	}
	var all []string
	for _, size := range sizes {
		all = append(all, value(size, size))
	}
	return all
}

func value(seed, size int) string {
	return bulk.Value(rand.New(rand.NewSource(int64(seed))), size)
}

func parallel(count int, work func(worker int)) {
	var group sync.WaitGroup
	for worker := range count {
		group.Go(func() { work(worker) })
	}
	group.Wait()
}

// atRate calls work on a fixed schedule until ctx ends, whether or not earlier calls have returned.
func atRate(ctx context.Context, perSecond int, work func(n int, due time.Time)) {
	var group sync.WaitGroup
	start := time.Now()
	for n := 0; ctx.Err() == nil; n++ {
		due := start.Add(time.Duration(n) * time.Second / time.Duration(perSecond))
		time.Sleep(time.Until(due))
		group.Go(func() { work(n, due) })
	}
	group.Wait()
}
