# A service as Milvus defines it for etcd's image: a command that names the program, and a health check of its own.
services:
  etcd:
    image: keelson
    command: etcd -data-dir /etcd -listen-client-urls http://0.0.0.0:2379 --advertise-client-urls=http://etcd:2379
    environment: [ETCD_SNAPSHOT_COUNT=20000, ETCD_AUTO_COMPACTION_MODE=revision, ETCD_AUTO_COMPACTION_RETENTION=500]
    healthcheck: { test: [CMD, etcdctl, endpoint, health], interval: 3s, start_period: 5m }
    ports: ["2379:2379"]
    volumes: ["data:/etcd"]
volumes:
  data:
