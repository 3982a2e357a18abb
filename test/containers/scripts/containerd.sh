#!/usr/bin/env bash
# containerd.sh CNI_PLUGINS: starts containerd in the sandbox, configured for a kubelet.
set -euo pipefail
. "$(dirname "$0")/lib.sh"
rm -rf /etc/containerd /etc/cni /etc/kubernetes # only in the sandbox's overlay
mkdir -p /etc/containerd /etc/cni/net.d /etc/kubernetes/manifests
cat >/etc/containerd/config.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:local"
  # No pod is better protected from the OOM killer than the machine's other processes. That would also need CAP_SYS_RESOURCE.
  restrict_oom_score_adj = true
  cni = { bin_dir = "$1", conf_dir = "/etc/cni/net.d" }
END
cat >/etc/cni/net.d/10-pods.conflist <<END
{ "cniVersion": "1.0.0", "name": "pods", "plugins": [{ "type": "bridge", "bridge": "cni0", "isDefaultGateway": true, "hairpinMode": true,
  "ipam": { "type": "host-local", "subnet": "$pods" } }] }
END
daemon containerd
retry ctr version
