/** Defines every metric of `keelsonctl archive run`. */
import { counter, gauge } from './metric-table.ts'

export const archiveMetricTable = {
  lag: gauge('keelson_archive_lag_seconds', 'Time since the archive was last known to hold every change.'),
  revision: gauge('keelson_archive_revision', 'The newest revision in the archive.'),
  baseSnapshots: counter('keelson_archive_bases_total', 'Base snapshots saved.'),
  gaps: counter('keelson_archive_gaps_total', 'Times that the archive could not be continued without a new base.'),
  failures: counter('keelson_archive_failures_total', 'Failed requests to the cluster or the store.'),
} as const
