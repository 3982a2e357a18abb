# A service as APISIX defines it for Bitnami's image: no command, and no data directory.
services:
  etcd:
    image: keelson
    environment:
      ALLOW_NONE_AUTHENTICATION: "yes"
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd:2379
      ETCD_ENABLE_V2: "true"
    ports: ["2379:2379"]
    volumes: ["data:/bitnami/etcd"]
volumes:
  data:
