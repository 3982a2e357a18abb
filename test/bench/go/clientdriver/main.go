// Command clientdriver runs etcd's Go client for the comparison of clients.
// test/bench/sick-member/clients/protocol.ts describes its input and output.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"

	"keelson.invalid/bench/internal/report"
)

type command struct {
	ID, TTLSeconds, DeadlineMs int
	Operation, Connection, Key string
	Endpoints                  []string
}

// clients holds a client for each connection.
var clients sync.Map

func main() {
	for input := json.NewDecoder(os.Stdin); ; {
		var c command
		if err := input.Decode(&c); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		go func() {
			if err := c.run(context.Background()); err != nil {
				c.reply("failed", err.Error())
			} else {
				c.reply("done", "")
			}
		}()
	}
}

func (c command) reply(kind, text string) {
	if err := report.Print(map[string]any{"id": c.ID, "kind": kind, "text": text}); err != nil {
		log.Fatal(err)
	}
}

func (c command) run(ctx context.Context) error {
	if c.Operation == "connect" {
		client, err := clientv3.New(clientv3.Config{Endpoints: c.Endpoints, Logger: zap.NewNop()})
		clients.Store(c.Connection, client)
		return err
	}
	stored, _ := clients.Load(c.Connection)
	client := stored.(*clientv3.Client)
	switch c.Operation {
	case "put":
		return c.call(ctx, client, clientv3.OpPut(c.Key, "value"))
	case "get":
		return c.call(ctx, client, clientv3.OpGet(c.Key))
	case "serializable-get":
		return c.call(ctx, client, clientv3.OpGet(c.Key, clientv3.WithSerializable()))
	case "watch":
		return c.watch(client.Watch(ctx, c.Key), false)
	case "leader-watch":
		return c.watch(client.Watch(clientv3.WithRequireLeader(ctx), c.Key), false)
	case "progress-watch":
		// A stream of its own, because it could not move together with the quiet watches.
		return c.watch(clientv3.NewWatcher(client).Watch(ctx, c.Key, clientv3.WithProgressNotify()), true)
	case "busy-watch":
		return c.busyWatch(ctx, client)
	case "lease", "lock", "election":
		return c.runInSession(ctx, client)
	}
	return fmt.Errorf("unknown operation %q", c.Operation)
}

func (c command) call(ctx context.Context, client *clientv3.Client, op clientv3.Op) error {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(c.DeadlineMs)*time.Millisecond)
	defer cancel()
	_, err := client.Do(ctx, op)
	return err
}

func (c command) watch(responses clientv3.WatchChan, wantsProgress bool) error {
	for response := range responses {
		if err := response.Err(); err != nil {
			return err
		}
		if len(response.Events) == 0 && !wantsProgress {
			c.reply("unrequested", "")
		}
		for _, event := range response.Events {
			c.reply("event", string(event.Kv.Value))
		}
	}
	return errors.New("the watch channel closed")
}

func (c command) runInSession(ctx context.Context, client *clientv3.Client) error {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(c.TTLSeconds))
	if err != nil {
		return err
	}
	switch c.Operation {
	case "lock":
		return concurrency.NewMutex(session, c.Key).Lock(ctx)
	case "election":
		return concurrency.NewElection(session, c.Key).Campaign(ctx, "value")
	}
	if _, err := client.Put(ctx, c.Key, "value", clientv3.WithLease(session.Lease())); err != nil {
		return err
	}
	<-session.Done()
	return errors.New("the keep-alive channel closed")
}
