//go:build tools

// Package tools names the programs that the replica tests run, so that go.mod keeps them and their versions.
package tools

import (
	_ "go.etcd.io/etcd/etcdutl/v3"
	_ "go.etcd.io/etcd/server/v3"
)
