package main

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"keelson.invalid/bench/internal/secure"
)

const (
	// retryDelay keeps a client whose requests are rejected from spinning.
	retryDelay = 20 * time.Millisecond
	// concurrentDials keeps the setup from becoming a burst of TLS handshakes.
	concurrentDials = 16
)

// group is a number of clients that do the same. Its exported fields mirror Group in compare/situation.ts.
type group struct {
	Name        string
	Kind        string
	Identities  []string
	Connections int
	Workers     int
	IntervalMs  int
	Link        link
	Prefix      string
	Keys        int
	ValueBytes  int
	Span        int

	phases  *phases
	clients []*clientv3.Client
	mutex   sync.Mutex
	result  result
}

type result struct {
	// Completed counts the successful requests, or the events, until the load stopped.
	Completed     int     `json:"completed"`
	Failed        int     `json:"failed"`
	FirstError    string  `json:"firstError"`
	LongestWaitMs float64 `json:"longestWaitMs"`
}

// connect opens the connections, which use the endpoints and the identities in turn.
func (g *group) connect(ctx context.Context, endpoints []string) error {
	var dials sync.WaitGroup
	defer dials.Wait()
	slots := make(chan struct{}, concurrentDials)
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		return g.Link.dial(ctx, address, g.phases)
	}
	for i := range g.Connections {
		config, err := secure.Config(*certs, g.Identities[i%len(g.Identities)])
		if err != nil {
			return err
		}
		client, err := clientv3.New(clientv3.Config{
			Endpoints:   []string{endpoints[i%len(endpoints)]},
			TLS:         config,
			DialOptions: []grpc.DialOption{grpc.WithContextDialer(dial)},
			Logger:      zap.NewNop(),
		})
		if err != nil {
			return err
		}
		g.clients = append(g.clients, client)
		slots <- struct{}{}
		dials.Go(func() {
			if _, err := client.Get(ctx, g.Prefix); err != nil {
				g.recordFailure(err)
			}
			<-slots
		})
	}
	return nil
}

func (g *group) key(index int) string { return fmt.Sprintf("%s%07d", g.Prefix, index) }

// repeat calls step once per interval, or back to back, until the load stops.
func (g *group) repeat(step func(round int)) {
	for round := 0; !g.phases.stopped.reached(); round++ {
		next := time.After(time.Duration(g.IntervalMs) * time.Millisecond)
		step(round)
		select {
		case <-next:
		case <-g.phases.stopped.done:
		}
	}
}

// measure records one request, and reports whether it succeeded. A request that the end of the run cancels has not
// failed, but its wait so far counts.
func (g *group) measure(ctx context.Context, request func() error) bool {
	start := time.Now()
	err := request()
	g.recordWait(start)
	if err == nil {
		g.recordCompleted(1)
	} else if ctx.Err() == nil {
		g.recordFailure(err)
		time.Sleep(retryDelay)
	}
	return err == nil
}

// recordWait leaves out the time during which the client's own link was impaired.
func (g *group) recordWait(start time.Time) {
	wait := time.Since(start)
	if !g.Link.isFast() {
		if !g.phases.healed.reached() {
			return
		}
		wait = min(wait, time.Since(g.phases.healed.at))
	}
	g.mutex.Lock()
	defer g.mutex.Unlock()
	g.result.LongestWaitMs = max(g.result.LongestWaitMs, 1000*wait.Seconds())
}

func (g *group) recordCompleted(count int) {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	if !g.phases.stopped.reached() {
		g.result.Completed += count
	}
}

func (g *group) recordFailure(err error) {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	if g.result.Failed++; g.result.Failed == 1 {
		g.result.FirstError = err.Error()
	}
}
