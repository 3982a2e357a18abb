// Command tenant holds a lease, contends for a lock and watches a prefix, as an application of etcd's Go client does.
//
//	tenant -endpoints a,b,c -certs DIR -prefix c/ -revision 100
//
// It connects with the certificate DIR/tenant.crt, and runs until stdin closes. Each line on stdin is a command: status,
// stop-watchers or start-watchers. After each command, it prints its status as JSON.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"keelson.invalid/bench/internal/report"
	"keelson.invalid/bench/internal/secure"
)

var (
	endpoints    = flag.String("endpoints", "https://127.0.0.1:2379", "comma-separated members")
	certs        = flag.String("certs", "", "directory with ca.crt, tenant.crt and tenant.key")
	prefix       = flag.String("prefix", "c/", "the keys to watch")
	revision     = flag.Int64("revision", 1, "the watchers start after this revision")
	watcherCount = flag.Int("watchers", 50, "watchers of the prefix")
	ttlSeconds   = flag.Int("ttl", 45, "the TTL of the lease, in seconds")
	lockName     = flag.String("lock", "c/lock", "the lock to contend for")
	guardedKey   = flag.String("guarded", "c/guarded", "a key that only the lock's holder may write")
)

type status struct {
	// Locks counts the writes under the lock.
	Locks    int        `json:"locks"`
	Watchers []position `json:"watchers"`
	// LostLeases counts the sessions that ended. The rehearsal decides whether an outage explains them.
	LostLeases int `json:"lostLeases"`
	// Violation describes the first broken guarantee.
	Violation string `json:"violation,omitempty"`
}

var (
	// mutex guards current.
	mutex   sync.Mutex
	current status
)

func violate(format string, values ...any) {
	mutex.Lock()
	defer mutex.Unlock()
	if current.Violation == "" {
		current.Violation = fmt.Sprintf(format, values...)
	}
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	if err := run(); err != nil {
		log.Fatalf("tenant: %v", err)
	}
}

func run() error {
	for range *watcherCount {
		current.Watchers = append(current.Watchers, position{Revision: *revision})
	}
	if err := startLocking(); err != nil {
		return err
	}
	stopWatchers, err := startWatchers()
	if err != nil {
		return err
	}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		switch lines.Text() {
		case "status":
		case "stop-watchers":
			stopWatchers()
		case "start-watchers":
			stopWatchers()
			if stopWatchers, err = startWatchers(); err != nil {
				return err
			}
		default:
			return fmt.Errorf("unknown command %q: use status, stop-watchers or start-watchers", lines.Text())
		}
		mutex.Lock()
		err = report.Print(current)
		mutex.Unlock()
		if err != nil {
			return err
		}
	}
	return lines.Err()
}

func connect() (*clientv3.Client, error) {
	config, err := secure.Config(*certs, "tenant")
	if err != nil {
		return nil, err
	}
	return clientv3.New(clientv3.Config{
		Endpoints: strings.Split(*endpoints, ","),
		TLS:       config,
		// The client reports a lease as lost if its first renewal takes longer than this, whatever the TTL.
		DialTimeout: time.Duration(*ttlSeconds) * time.Second,
		// Only pings make this client leave a frozen member. gRPC allows no shorter interval.
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: 3 * time.Second,
		Logger:               zap.NewNop(),
	})
}
