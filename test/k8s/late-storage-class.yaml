# Binds a volume only once a pod uses its claim, as the default classes of cloud providers do.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: late
provisioner: minikubelet/directory
volumeBindingMode: WaitForFirstConsumer
