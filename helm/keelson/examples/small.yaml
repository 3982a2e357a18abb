# helm install keelson helm/keelson --values helm/keelson/examples/small.yaml
# For about 10 MB of data and 100 requests a second. The release requests 512 MiB in total.
resources:
  requests: { cpu: 200m, memory: 128Mi }
  limits: { memory: 384Mi } # the lowest limit that holds all of a member's budgets under overload
# You can undo a mistake for one hour. At this load, a longer history would exceed the memory request.
autoCompaction: { mode: periodic, retention: 1h } # omit if an API server compacts
compactToFit: always # a heavier load shortens the history instead of stopping writes
controller:
  replicas: 1 # members keep serving while the controller restarts
