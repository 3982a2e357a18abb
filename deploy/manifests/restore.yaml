# Restores a cluster from a backup that only one node can read. For other backups, use the chart's `restore.from` value.
# Run it before creating the StatefulSet, while the claim data-keelson-0 does not exist.
#
#   kubectl apply -f restore.yaml && kubectl wait --for=condition=complete job/keelson-restore --timeout=1h
#   kubectl delete job keelson-restore
#   helm install ...                 (or kubectl apply -f keelson.yaml)
#
# The controller finds the restored member in pod 0, adopts its cluster and adds the other members. Delete the old members'
# volumes first: the controller takes no action if a StatefulSet holds two clusters (SplitBrain).
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-keelson-0 # data-NAME-0
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 10Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: keelson-restore
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: keelson
        app.kubernetes.io/component: script
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: restore
          image: keelson:0.5.0
          command:
            - keelsonctl
            - snapshot
            - restore
            # The backup file. Backup Jobs log its name, and `keelsonctl snapshot status` inspects it. For s3://BUCKET/KEY, set
            # AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_ENDPOINT_URL_S3 in the environment.
            - /backup/keelson-20260131T235959Z.db
            - --data-dir=/data/keelson
            - --name=keelson-0
            # NAME-0.NAME-peers.NAMESPACE.svc. Use http if peer TLS is off.
            - --initial-cluster=keelson-0=https://keelson-0.keelson-peers.keelson.svc:2380
            - --initial-advertise-peer-urls=https://keelson-0.keelson-peers.keelson.svc:2380
            # Use a new token for each restore. The cluster and member IDs are derived from it.
            - --initial-cluster-token=restored-2026-02-01
            # Must exceed the number of writes since the backup, so that no revision is reused.
            - --bump-revision=1000000000
            - --mark-compacted
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 2Gi }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: backup, mountPath: /backup, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: data
          persistentVolumeClaim: { claimName: data-keelson-0 }
        - name: backup
          persistentVolumeClaim: { claimName: keelson-backup }
        - name: tmp
          emptyDir: {}
