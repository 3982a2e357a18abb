/** Defines every metric of `keelsonctl archive run`. */
import { counter, gauge } from './metric-table.ts'

export const archiveMetricTable = {
  lag: gauge('keelson_archive_lag_seconds', 'Time since the archive was last known to hold every change.'),
  revision: gauge('keelson_archive_revision', 'The newest revision in the archive.'),
  baseSnapshots: counter('keelson_archive_bases_total', 'Base snapshots saved.'),
  gaps: counter('keelson_archive_gaps_total', 'Times that the archive could not be continued without a new base.'),
  lastGap: gauge(
    'keelson_archive_last_gap_timestamp_seconds',
    'Unix time of the latest gap since the archiver started, or 0.',
  ),
  baseAge: gauge('keelson_archive_base_age_seconds', 'Age of the newest base snapshot.'),
  baseInterval: gauge('keelson_archive_base_interval_seconds', 'The value of --base-every.'),
  verifiedTime: gauge(
    'keelson_archive_verified_timestamp_seconds',
    'Unix time of the newest point that a verification found restorable, or 0.',
  ),
  verifiedRevision: gauge('keelson_archive_verified_revision', 'The revision of that point, or 0.'),
  verifyInterval: gauge(
    'keelson_archive_verify_interval_seconds',
    'The value of --verify-every: 0 without scheduled verification.',
  ),
  damagedFiles: gauge(
    'keelson_archive_damaged_files_count',
    'Missing or damaged files that the latest verification found.',
  ),
  failures: counter('keelson_archive_failures_total', 'Failed requests to the cluster or the store.'),
} as const
