#!/usr/bin/env bash
# Starts a Docker engine in the sandbox.
set -euo pipefail
. "$(dirname "$0")/lib.sh"
mkdir -p "$HOME/.docker/cli-plugins"
ln -s "$(command -v docker-compose)" "$HOME/.docker/cli-plugins/"
echo '{}' >"$HOME/daemon.json" # ignores the configuration of an engine on the machine
daemon dockerd --config-file="$HOME/daemon.json" --storage-driver=overlay2 --exec-opt=native.cgroupdriver=cgroupfs --oom-score-adjust=0 \
  --bip=198.18.8.1/24 --default-address-pool=base=198.18.16.0/20,size=24
retry docker info
