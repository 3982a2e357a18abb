#!/usr/bin/env bash
# kubernetes.sh [PATCHES]: starts a one-node cluster with a kubelet, kube-proxy and CoreDNS, on the runtime of containerd.sh.
# The control plane runs as plain processes. With PATCHES, a directory of kubeadm patches, a whole `kubeadm init` creates it instead.
set -euo pipefail
. "$(dirname "$0")/lib.sh"
patches=${1:-} version=$(kubeadm version -o short)
k=/etc/kubernetes pki=/etc/kubernetes/pki
plugins=/var/lib/kubelet/volume-plugins # the default is below /usr, which is read-only here
ip route add $services dev node0
sysctl -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1

cat >$k/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: { KubeletInUserNamespace: true } # tolerates the read-only /proc/sys
cgroupDriver: cgroupfs
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
failSwapOn: false
clusterDNS: [$node]
clusterDomain: cluster.local
resolvConf: ''
volumePluginDir: $plugins
authentication: { x509: { clientCAFile: $pki/ca.crt } }
# The disk is shared with the machine, and an image that is collected cannot be pulled again.
imageGCHighThresholdPercent: 100
evictionHard: { memory.available: 100Mi }
END
# With a fixed version and these names, kubeadm looks nothing up and pulls nothing.
cat >$k/kubeadm.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: $node }
nodeRegistration: { name: node, criSocket: 'unix:///run/containerd/containerd.sock', imagePullPolicy: Never, taints: [] }
skipPhases: [addon] # kube-proxy's pod would be privileged
${patches:+patches: { directory: $patches \}}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $version
imageRepository: localhost
controllerManager: { extraArgs: [{ name: flex-volume-plugin-dir, value: $plugins }] }
networking: { podSubnet: $pods, serviceSubnet: $services }
---
$(<$k/kubelet.yaml)
END

if [ -n "$patches" ]; then
  for name in kube-{apiserver,controller-manager,scheduler}:$version; do
    ctr -n k8s.io images tag localhost/control-plane:local "localhost/$name"
  done
  # Does what the kubelet's systemd unit would: it restarts the kubelet until kubeadm has written its configuration.
  daemon sh -c "while sleep 1; do [ -e /var/lib/kubelet/config.yaml ] &&
    kubelet --config=/var/lib/kubelet/config.yaml --kubeconfig=$k/kubelet.conf --node-ip=$node; done"
  kubeadm init --config=$k/kubeadm.yaml --skip-token-print
else
  for phase in certs kubeconfig; do kubeadm init phase $phase all --config=$k/kubeadm.yaml >/dev/null; done
  daemon etcd --data-dir=/var/lib/etcd --listen-client-urls=http://127.0.0.1:12379 --advertise-client-urls=http://127.0.0.1:12379 \
    --listen-peer-urls=http://127.0.0.1:12380
  daemon kube-apiserver --etcd-servers=http://127.0.0.1:12379 --advertise-address=$node --service-cluster-ip-range=$services \
    --authorization-mode=Node,RBAC --client-ca-file=$pki/ca.crt --tls-cert-file=$pki/apiserver.crt --tls-private-key-file=$pki/apiserver.key \
    --kubelet-client-certificate=$pki/apiserver-kubelet-client.crt --kubelet-client-key=$pki/apiserver-kubelet-client.key \
    --kubelet-preferred-address-types=InternalIP --service-account-issuer=https://kubernetes.default.svc \
    --service-account-key-file=$pki/sa.pub --service-account-signing-key-file=$pki/sa.key
  retry kubectl get --raw=/readyz
  kubectl create clusterrolebinding kubeadm:cluster-admins --clusterrole=cluster-admin --group=kubeadm:cluster-admins
  daemon kube-controller-manager --kubeconfig=$k/controller-manager.conf --leader-elect=false --secure-port=0 \
    --use-service-account-credentials --root-ca-file=$pki/ca.crt --service-account-private-key-file=$pki/sa.key \
    --flex-volume-plugin-dir=$plugins
  daemon kube-scheduler --kubeconfig=$k/scheduler.conf --leader-elect=false --secure-port=0
  daemon kubelet --config=$k/kubelet.yaml --kubeconfig=$k/kubelet.conf --node-ip=$node
fi

# The conntrack limits belong to the whole machine. 0 leaves them alone.
daemon kube-proxy --kubeconfig="$KUBECONFIG" --cluster-cidr=$pods --oom-score-adj=0 --conntrack-max-per-core=0 --conntrack-min=0 \
  --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0
# Caches for 30 seconds, as many clusters do. No other names exist. A test can override an address in the file `dns-overrides`.
touch $k/dns-overrides
cat >$k/Corefile <<END
cluster.local {
  bind $node
  hosts $k/dns-overrides {
    ttl 30
    reload 1s
    fallthrough
  }
  kubernetes {
    kubeconfig $KUBECONFIG
    ttl 30
  }
  cache 30
}
. {
  bind $node
  template ANY ANY {
    rcode NXDOMAIN
  }
}
END
daemon coredns -conf $k/Corefile

# Local volumes, unlike hostPath ones, get the pod's fsGroup. They are not reused after their claim is deleted.
{
  echo '---
{ apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer,
    metadata: { name: local, annotations: { storageclass.kubernetes.io/is-default-class: "true" } } }'
  for n in $(seq 100); do
    mkdir -p /var/lib/volumes/$n
    echo "---
{ apiVersion: v1, kind: PersistentVolume, metadata: { name: local-$n }, spec: { storageClassName: local, capacity: { storage: 20Gi },
  accessModes: [ReadWriteOnce], local: { path: /var/lib/volumes/$n },
  nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }] }] } } } }"
  done
} | kubectl create -f - >/dev/null
retry kubectl wait --for=condition=Ready node/node
retry kubectl get serviceaccount default
