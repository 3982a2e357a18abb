package main

import (
	"context"
	"fmt"
	"hash/crc32"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	watchersPerClient = 10
	resumePause       = 100 * time.Millisecond
)

// position summarizes what a watcher has received. It mirrors WatchPosition in test/chaos/rehearsal.
type position struct {
	Revision int64  `json:"revision"`
	Events   int    `json:"events"`
	Checksum uint32 `json:"checksum"`
}

func (p *position) add(event *clientv3.Event) {
	text := fmt.Appendf(nil, "%d put %s=%s", event.Kv.ModRevision, event.Kv.Key, event.Kv.Value)
	if event.Type == clientv3.EventTypeDelete {
		text = fmt.Appendf(nil, "%d delete %s", event.Kv.ModRevision, event.Kv.Key)
	}
	*p = position{event.Kv.ModRevision, p.Events + 1, crc32.Update(p.Checksum, crc32.IEEETable, text)}
}

// startWatchers resumes every watcher at its position, on new connections. It returns a function that stops them.
func startWatchers() (func(), error) {
	var clients []*clientv3.Client
	for len(clients)*watchersPerClient < *watcherCount {
		client, err := connect()
		if err != nil {
			return nil, err
		}
		clients = append(clients, client)
	}
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(context.Background()))
	var group sync.WaitGroup
	for i := range *watcherCount {
		group.Go(func() { watch(ctx, clients[i/watchersPerClient], &current.Watchers[i]) })
	}
	return func() {
		cancel()
		group.Wait()
		for _, client := range clients {
			client.Close()
		}
	}, nil
}

// watch follows the prefix until ctx ends. It resumes after errors, such as that of a member without a leader.
func watch(ctx context.Context, client *clientv3.Client, at *position) {
	for ; ctx.Err() == nil; time.Sleep(resumePause) {
		for response := range client.Watch(ctx, *prefix, clientv3.WithPrefix(), clientv3.WithRev(at.Revision+1)) {
			if response.CompactRevision != 0 {
				violate("a watcher at revision %d was overtaken by the compaction at %d", at.Revision, response.CompactRevision)
				return
			}
			mutex.Lock()
			for _, event := range response.Events {
				at.add(event)
			}
			mutex.Unlock()
		}
	}
}
