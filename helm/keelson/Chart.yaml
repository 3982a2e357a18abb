apiVersion: v2
name: keelson
description: An etcd v3 compatible key-value server that scales with kubectl scale
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: '>=1.27.0-0'
keywords: [etcd, key-value, raft]
