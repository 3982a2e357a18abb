# An archive in S3 with monitoring, in a release that is restored from an earlier archive.
backup:
  target: s3
  s3: { bucket: backups, endpoint: 'https://minio.example:9000', existingSecret: keelson-s3 }
  archive: { enabled: true, keep: 3 }
restore:
  from: s3://backups/old/keelson-archive
  toTime: '2026-12-17T14:05:00Z'
metrics:
  serviceMonitor: { enabled: true }
