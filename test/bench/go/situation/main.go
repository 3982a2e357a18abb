// Command situation runs groups of clients against a store, and prints what each group experienced as JSON.
//
//	situation -endpoints a,b,c -certs DIR -groups JSON [-seconds N]
//
// After the load, the impaired links stay impaired until the clients on fast links have their responses, so that a
// stall shows its length. The links then heal, and the remaining clients finish.
//
// The results of the groups on fast links are also printed before the links heal, because the rush that follows may
// kill the store. That first line is an empty object if some of those clients are still waiting.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"keelson.invalid/bench/internal/bulk"
	"keelson.invalid/bench/internal/report"
)

const (
	setupTimeout = 2 * time.Minute
	// drainTimeout limits the wait for the last responses, before the links heal and again afterwards.
	drainTimeout = 6 * time.Second
)

var (
	endpoints  = flag.String("endpoints", "https://127.0.0.1:2379", "comma-separated members")
	certs      = flag.String("certs", "", "directory with ca.crt and the clients' certificates and keys")
	groupsJSON = flag.String("groups", "[]", "the groups of clients")
	seconds    = flag.Float64("seconds", 4, "duration of the load")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	var groups []*group
	decoder := json.NewDecoder(strings.NewReader(*groupsJSON))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&groups); err != nil {
		return fmt.Errorf("-groups: %w", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	phases := newPhases()
	setupTimer := time.AfterFunc(setupTimeout, cancel)
	var fast, impaired sync.WaitGroup
	for _, g := range groups {
		kind, known := kinds[g.Kind]
		if !known {
			return fmt.Errorf("unknown kind %q", g.Kind)
		}
		g.phases = phases
		running := &impaired
		if g.Link.isFast() {
			running = &fast
		}
		if err := g.connect(ctx, strings.Split(*endpoints, ",")); err != nil {
			return err
		}
		if kind.needsData {
			g.fill()
		}
		for index := range g.Workers {
			w := newWorker(g, index)
			if err := w.prepare(ctx); err != nil {
				g.recordFailure(err)
				continue
			}
			running.Go(func() {
				<-phases.started.done
				kind.run(w, ctx)
			})
		}
	}
	setupTimer.Stop()

	phases.started.reach()
	time.Sleep(time.Duration(*seconds * float64(time.Second)))
	phases.stopped.reach()
	isDrained := drain(&fast)
	if err := printResults(groups, func(g *group) bool { return isDrained && g.Link.isFast() }); err != nil {
		return err
	}
	phases.healed.reach()
	drain(&impaired)
	cancel()
	fast.Wait()
	impaired.Wait()
	return printResults(groups, func(*group) bool { return true })
}

func printResults(groups []*group, isFinished func(*group) bool) error {
	results := map[string]result{}
	for _, g := range groups {
		if isFinished(g) {
			results[g.Name] = g.result
		}
	}
	return report.Print(results)
}

func (g *group) fill() {
	filled, err := bulk.Fill(g.clients, g.Keys, 1, func(i int, random *rand.Rand) clientv3.Op {
		return clientv3.OpPut(g.key(i), bulk.Value(random, g.ValueBytes))
	})
	if err == nil && filled.Failed > 0 {
		err = fmt.Errorf("%d transactions failed while the store was filled", filled.Failed)
	}
	if err != nil {
		g.recordFailure(err)
	}
}

// drain reports whether the workers finished in time.
func drain(workers *sync.WaitGroup) bool {
	done := make(chan struct{})
	go func() {
		workers.Wait()
		close(done)
	}()
	select {
	case <-done:
		return true
	case <-time.After(drainTimeout):
		return false
	}
}
