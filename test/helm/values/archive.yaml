# An encrypted archive in S3 with monitoring, in a release that is restored from an earlier archive.
backup:
  target: s3
  s3: { bucket: backups, endpoint: 'https://minio.example:9000', existingSecret: keelson-s3 }
  archive:
    enabled: true
    keep: 3
    takeOver: cdf818194e3a8c32
    recipients: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]
restore:
  from: s3://backups/old/keelson-archive
  identitySecret: archive-key
  toTime: '2026-12-17T14:05:00Z'
metrics:
  serviceMonitor: { enabled: true }
