/** The conditions that the controller reports, with what each means when it is `True`. `k8s status --help` prints the table. */
export const controllerConditions = {
  Available: 'The cluster has a leader',
  Progressing: 'The controller is taking a step, which the reason names',
  Degraded: 'A pod cannot start, is away or has lost its data, or the members have no quorum',
  MembershipSynced: 'The voters are exactly the pods that the replica count asks for',
  QuorumHealthy: 'A quorum of the voters is connected to the leader and up to date',
  ScaleHeld: 'A change of the membership waits, because it would endanger the quorum',
  Hibernated: 'The StatefulSet is scaled to 0',
  Paused: 'controller.paused or the annotation keelson/paused=true has suspended the controller',
  SplitBrain: 'The pods hold the data of more than one cluster',
  VolumesSynced: 'The volumes have the size, the storage class and the access modes of the values',
  AccessSynced: 'The users, roles and quotas match the values',
  CertificatesSynced: 'The certificates are issued and renewed on time, and no change of a CA needs you',
  Initialized: 'The cluster exists. The reason says whether it began empty, restored, recovered, copied or promoted',
  Restoring: 'A restore has stopped the members, and has not finished',
  Settled: 'All pods are ready and updated, and no other condition reports a change or a problem',
} as const

export type ConditionType = keyof typeof controllerConditions
