# helm install keelson helm/keelson --values helm/keelson/examples/small.yaml
# For about 10 MB of data and 100 requests a second. The release requests 512 MiB in total.
resources:
  requests: { cpu: 200m, memory: 128Mi }
  limits: { memory: 384Mi } # the lowest limit that holds all of a member's budgets under overload
autoCompaction: { mode: periodic, retention: 5m } # old revisions use memory and disk; omit if an API server compacts
controller:
  replicas: 1 # members keep serving while the controller restarts
