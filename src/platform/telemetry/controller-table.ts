/**
 * Defines every metric of `keelson-controller`. No label holds user data, and per-pod series are bounded by the replica
 * count.
 */
import { counter, doublingBuckets, gauge, histogram } from './metric-table.ts'

const changeSeconds = doublingBuckets(0.01, 14)

export const controllerMetricTable = {
  desiredReplicas: gauge(
    'keelson_controller_desired_replicas',
    'Desired number of members (spec.replicas of the StatefulSet).',
  ),
  voters: gauge('keelson_controller_voters', 'Number of voters in the cluster.'),
  learners: gauge('keelson_controller_learners', 'Number of learners in the cluster.'),
  membersAway: gauge('keelson_controller_members_away', 'Number of desired voters that are unreachable.'),
  podsByState: gauge('keelson_controller_slot_state', 'Number of pods in each state.', ['state']),
  membershipSynced: gauge('keelson_controller_membership_synced', 'Whether the voters match the desired pods: 1 or 0.'),
  changes: counter('keelson_controller_changes_total', 'Reconcile steps executed, by type and result.', [
    'type',
    'result',
  ]),
  changeDuration: histogram(
    'keelson_controller_change_duration_seconds',
    'Time to execute one reconcile step.',
    changeSeconds,
    ['type'],
  ),
  heldSeconds: gauge(
    'keelson_controller_held_seconds',
    'Time for which the next step has been blocked, by reason; 0 if it is not blocked.',
    ['reason'],
  ),
  holdsActive: gauge(
    'keelson_controller_holds_active',
    'Terminating pods that are waiting to be removed from the cluster.',
  ),
  holdDuration: histogram(
    'keelson_controller_hold_duration_seconds',
    'Time from the first intent request of a scaled-down pod to its removal.',
    doublingBuckets(0.25, 13),
  ),
  learnerLag: gauge(
    'keelson_controller_learner_lag_entries',
    'Number of log entries by which the learner lags; 0 if there is no learner.',
  ),
  catchupDuration: histogram(
    'keelson_controller_catchup_duration_seconds',
    'Time from adding a learner to promoting it.',
    doublingBuckets(0.5, 14),
  ),
  replacements: counter(
    'keelson_controller_replacements_total',
    'Members removed because of a problem with their data, by cause.',
    ['cause'],
  ),
  accessFailing: gauge(
    'keelson_controller_access_failing',
    'Whether a declared user, role or quota cannot be applied: 1 or 0.',
  ),
  backupsNotContinued: gauge(
    'keelson_controller_backups_not_continued',
    'Snapshots in the backup target that this cluster neither continues nor has replaced, according to the latest backup Job.',
  ),
  backupLastSuccess: gauge(
    'keelson_controller_backup_last_success_timestamp_seconds',
    'Unix time of the last successful backup Job; 0 if none is known.',
    ['cronjob'],
  ),
  backupFailing: gauge(
    'keelson_controller_backup_failing',
    'Whether a backup Job has failed since the last successful one: 1 or 0.',
    ['cronjob'],
  ),
  backupInterval: gauge(
    'keelson_controller_backup_interval_seconds',
    'Longest time between two scheduled backups. Absent while the CronJob is suspended.',
    ['cronjob'],
  ),
  backupEnabled: gauge(
    'keelson_controller_backup_enabled_timestamp_seconds',
    'Unix time at which the backup CronJob was created.',
    ['cronjob'],
  ),
  condition: gauge(
    'keelson_controller_condition',
    '1 for the current status and reason of each condition. Only the holder of the lease exports it.',
    ['type', 'status', 'reason'],
  ),
  splitBrain: gauge('keelson_controller_split_brain', 'Whether more than one cluster ID is observed: 1 or 0.'),
  quorumMargin: gauge('keelson_controller_quorum_margin', 'Active voters beyond a quorum; -1 if there is no quorum.'),
  intentRequests: counter(
    'keelson_controller_intent_requests_total',
    'Intent requests from terminating pods, by response.',
    ['answer'],
  ),
  reconciles: counter('keelson_controller_reconcile_total', 'Reconcile passes, by result.', ['result']),
  reconcileDuration: histogram(
    'keelson_controller_reconcile_duration_seconds',
    'Duration of one reconcile pass.',
    changeSeconds,
  ),
  kubeApiErrors: counter('keelson_controller_kube_api_errors_total', 'Failed calls to the Kubernetes API server.', [
    'verb',
    'resource',
    'code',
  ]),
  leaseHeld: gauge('keelson_controller_lease_held', 'Whether this controller holds the leader election lease: 1 or 0.'),
  lastSuccess: gauge(
    'keelson_controller_last_success_timestamp_seconds',
    'Unix time of the last successful reconcile pass.',
  ),
}
