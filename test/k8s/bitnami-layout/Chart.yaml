apiVersion: v2
name: etcd
description: Real etcd with the names, labels, user and paths that Bitnami's chart gives it
version: 12.0.0
