package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// busyWatch requests progress as often as the Kubernetes API server does, while it writes a second watched key.
// It fails if an event of that key is lost or repeated, or follows a notification of its revision.
func (c command) busyWatch(ctx context.Context, client *clientv3.Client) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	counter := c.Key + "\x00"
	watcher := clientv3.NewWatcher(client)
	responses := watcher.Watch(ctx, c.Key, clientv3.WithRange(c.Key+"\x01"), clientv3.WithProgressNotify())
	go c.repeat(ctx, 100*time.Millisecond, watcher.RequestProgress)
	go c.repeat(ctx, 500*time.Millisecond, func(ctx context.Context) error {
		return c.call(ctx, client, clientv3.OpPut(counter, ""))
	})

	var version, notified int64
	for response := range responses {
		if err := response.Err(); err != nil {
			return err
		}
		if response.IsProgressNotify() {
			notified = max(notified, response.Header.Revision)
		}
		for _, event := range response.Events {
			switch kv := event.Kv; {
			case kv.ModRevision <= notified:
				return fmt.Errorf("the event of revision %d follows a notification of revision %d", kv.ModRevision, notified)
			case string(kv.Key) != counter:
				c.reply("event", string(kv.Value))
			case kv.Version != version+1:
				return fmt.Errorf("version %d follows version %d", kv.Version, version)
			default:
				version = kv.Version
			}
		}
	}
	return errors.New("the watch channel closed")
}

func (c command) repeat(ctx context.Context, period time.Duration, call func(context.Context) error) {
	for range time.Tick(period) {
		if ctx.Err() != nil {
			return
		}
		if err := call(ctx); err != nil {
			c.reply("warning", err.Error())
		}
	}
}
