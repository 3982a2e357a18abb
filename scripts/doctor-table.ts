/** Renders the table of `doctor`'s checks in docs/guides/keelsonctl.md. A check without a row does not compile. */
import type { CheckName } from '../src/operations/doctor/finding.ts'
import { replaceTable } from './replace-table.ts'

// biome-ignore format: one row for each check
const checks: Readonly<Record<CheckName, readonly [warning: string, critical: string]>> = {
  quorum: ['One more failure would stop writes, or the quorum cannot be verified', 'Too few voters respond, and no linearizable read succeeds'],
  members: ['A member does not respond', ''],
  endpoints: ['A given endpoint returns no status, or is not a member', 'The endpoints have different cluster IDs or origins. No other check runs then'],
  directory: ['', 'A member rejects a peer, because one of them is on the [wrong data directory](../runbooks.md#wrong-data-directory)'],
  size: ['Exactly two voters', ''],
  load: ["[One client](../runbooks.md#one-client-overloads-the-cluster) causes most of the load of a member that waits for its disk, CPU or memory. Only a note if the member is merely busy. Names the client and its prefix, for users with the root role", ''],
  learners: ['Only a note: a member is a learner, and whether it has caught up', ''],
  regions: ['A voting [region](../runbooks.md#region-down) is down, or cannot be shown to vote', ''],
  leader: ["Members disagree on the leader, or it changed more than three times in the last hour. A member's first hour also allows for its start and a rolling restart", 'No leader'],
  alarms: ['', 'Any alarm'],
  replica: ['[Copying](migration.md) from or to another cluster is disconnected or 5 seconds behind, the source cluster has an alarm, or copying back (`replica feed`) has stopped', 'The replica has diverged, the source was written to after the promotion, or the hashes differ (with `--hash`)'],
  lag: ['1,000 entries behind', '5,000 entries behind'],
  quota: ['80% of the space quota is used, unless history that is [compacted to fit](operations.md#keep-as-much-history-as-fits) takes the space', '95% is used'],
  memory: ['The same for the memory budget', '95% is used'],
  compaction: ['Only a note: 50% of the quota or the memory budget is used, and `--compact-to-fit` is off, or it is on for only some members', ''],
  defrag: ["Only a note: much of a member's disk space is [unused](../runbooks.md#unused-disk-space)", ''],
  overload: ['Requests are [waiting for memory](../runbooks.md#member-overloaded)', ''],
  sick: ['A member is [slow](../runbooks.md#sick-member) because of its disk, links or CPU', 'A member is stalled or cut off'],
  network: ["A member's round trip to a quorum exceeds 150 ms, in a cluster without regions", ''],
  cpu: ['The main thread was 90% busy in the last minute', ''],
  disk: ['fsync p99 above 10 ms in the last minute, or above 100 ms if there were fewer than 100 syncs', 'fsync p99 above 100 ms on a member that has run for an hour, or a failed or stalled disk'],
  history: ['', "Members have found that [their data differs](../runbooks.md#members-have-different-data). Shows each member's revision"],
  damage: ['A member is repairing its state, or its last [scrub](operations.md#scrubbing) is three days old', "A member's state is damaged"],
  kept: ['A member has [kept data](../runbooks.md#kept-data) that may hold writes that the cluster lacks', ''],
  scrub: ['With `--scrub`: a member repaired its log, or did not finish the scrub', 'The scrub found other damage'],
  versions: ['Members differ in their Keelson version or their etcd API version', ''],
  'early-commit': ['Only a note: a member runs without [early commit](../concepts.md#early-commit)', ''],
  'fast-path': ['Members differ in `--enable-fast-path`', ''],
  clocks: ['2 seconds of skew', '30 seconds of skew'],
  certificates: ['Expires within 30 days, and within a third of its lifetime', 'Expires within 7 days, and within a twelfth'],
  'shared-ca': ["The peer port accepts [certificates from the clients' CA](security.md#separate-a-shared-ca)", ''],
  'tls-files': ['', 'A changed certificate, key, CA or revocation list [cannot be used](../runbooks.md#tls-files-unusable)'],
  files: ['80% of the limit on open files is used', ''],
  connections: ['80% of the limit on connections is used', ''],
  hash: ['', 'With `--hash`: members hold different data'],
  controller: ['Through `kubectl keelson`: no controller is active, or a [condition](kubernetes.md#status) needs you or has been bad for 15 minutes', 'The condition is `Available` or `SplitBrain`'],
  backups: ['Through `kubectl keelson`: the snapshots or the archive are failing, or a [restore would refuse](../runbooks.md#restore-would-refuse)', ''],
}

const header = '| Check | Warning | Critical |\n|---|---|---|\n'

/** Replaces the rows of the table in `page`. */
export function withDoctorTable(page: string): string {
  const rows = Object.entries(checks).map(([name, cells]) => `| \`${name}\` | ${cells.join(' | ')} |`)
  return replaceTable(page, header, rows)
}
