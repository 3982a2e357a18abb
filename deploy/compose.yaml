# Three members on this machine, each in its own container with its own volume.
#
#   docker compose -f deploy/compose.yaml up --build
#   etcdctl --endpoints 127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379 endpoint status -w table
#
# Clients inside the Compose network use m1:2379, m2:2379 and m3:2379. Clients outside use the published ports, and must
# disable endpoint auto-sync, because the members advertise names that resolve only inside the network.
name: keelson

x-member: &member
  image: keelson
  # The image is built by m1. Never pull it: there is no public image of this name.
  pull_policy: never
  restart: unless-stopped
  environment:
    # Remove the oldest history before it fills the quota, in a store that was created with this setting.
    KEELSON_COMPACT_TO_FIT: if-new
  # Time to transfer leadership and finish the requests in flight.
  stop_grace_period: 10s
  init: false
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  m1:
    <<: *member
    build:
      context: ..
      dockerfile: deploy/Dockerfile
    hostname: m1
    command:
      - --name=m1
      - --data-dir=/var/lib/keelson
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://m1:2379
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://m1:2380
      - --initial-cluster=m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380
      - --initial-cluster-token=keelson-compose
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["m1:/var/lib/keelson"]
  m2:
    <<: *member
    depends_on: [m1]
    hostname: m2
    command:
      - --name=m2
      - --data-dir=/var/lib/keelson
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://m2:2379
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://m2:2380
      - --initial-cluster=m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380
      - --initial-cluster-token=keelson-compose
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["m2:/var/lib/keelson"]
  m3:
    <<: *member
    depends_on: [m1]
    hostname: m3
    command:
      - --name=m3
      - --data-dir=/var/lib/keelson
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://m3:2379
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://m3:2380
      - --initial-cluster=m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380
      - --initial-cluster-token=keelson-compose
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["m3:/var/lib/keelson"]

volumes:
  m1:
  m2:
  m3:
