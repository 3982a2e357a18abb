# One key space across three regions (docs/guides/experimental.md#c-raft): one release per region, all in one namespace.
#
#   for region in east west south; do
#     helm install keelson-$region helm/keelson -f helm/keelson/examples/regions.yaml \
#       --set extraFlags.c-raft-cluster=$region --set "nodeSelector.topology\.kubernetes\.io/region=$region"
#   done
#
# Omit --wait, because no pod is ready until two regions are running. With one Kubernetes cluster per region, use names that
# resolve in all clusters for initial-cluster and initial-advertise-peer-urls, and allow their addresses in the policy below.
replicaCount: 3
replicaPolicy: chart
# The controller does not support regions. Use keelsonctl to change members and regions.
controller: { enabled: false }
tls:
  # Create this Secret first, with tls.crt, tls.key and ca.crt. The certificate needs *.keelson-REGION-peers.NAMESPACE.svc for each region.
  peer: { mode: secret, existingSecret: keelson-regions-peer }
podLabels: { keelson/cluster: regions }
extraFlags:
  enable-c-raft: true
  c-raft-cluster: east
  initial-cluster-token: keelson-regions
  c-raft-initial-topology: "\
    east=keelson-east-0,keelson-east-1,keelson-east-2;\
    west=keelson-west-0,keelson-west-1,keelson-west-2;\
    south=keelson-south-0,keelson-south-1,keelson-south-2"
  initial-cluster: "\
    keelson-east-0=https://keelson-east-0.keelson-east-peers.$(POD_NAMESPACE).svc:2380,\
    keelson-east-1=https://keelson-east-1.keelson-east-peers.$(POD_NAMESPACE).svc:2380,\
    keelson-east-2=https://keelson-east-2.keelson-east-peers.$(POD_NAMESPACE).svc:2380,\
    keelson-west-0=https://keelson-west-0.keelson-west-peers.$(POD_NAMESPACE).svc:2380,\
    keelson-west-1=https://keelson-west-1.keelson-west-peers.$(POD_NAMESPACE).svc:2380,\
    keelson-west-2=https://keelson-west-2.keelson-west-peers.$(POD_NAMESPACE).svc:2380,\
    keelson-south-0=https://keelson-south-0.keelson-south-peers.$(POD_NAMESPACE).svc:2380,\
    keelson-south-1=https://keelson-south-1.keelson-south-peers.$(POD_NAMESPACE).svc:2380,\
    keelson-south-2=https://keelson-south-2.keelson-south-peers.$(POD_NAMESPACE).svc:2380"
# The chart's policy opens the peer port only to members of the same release.
extraObjects:
  - apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata: { name: '{{ .Release.Name }}-regions' }
    spec:
      podSelector: { matchLabels: { keelson/cluster: regions } }
      ingress:
        - from: [{ podSelector: { matchLabels: { keelson/cluster: regions } } }]
          ports: [{ port: 2380 }]
