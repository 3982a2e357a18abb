/** The controller's interface to Kubernetes. `kube-client.ts` implements it against an API server. */

export interface VolumeSpec {
  /** A Kubernetes quantity. */
  readonly size: string
  /** '' if unspecified. */
  readonly storageClass: string
  readonly accessModes: readonly string[]
}

/**
 * Why a pod is not running: the pod has not started (`pending`), or a container has failed (`ended`). `text` is a
 * phrase that follows the pod's name in a message.
 */
export interface PodProblem {
  readonly kind: 'pending' | 'ended'
  readonly text: string
}

/** The progress of `recreateSet`. `outdated`: the StatefulSet changed after it was copied, so it was not replaced. */
export type RecreationStatus = 'underWay' | 'done' | 'outdated'

export type PeerScheme = 'http' | 'https'

/**
 * Where a replica count of 1 came from.
 * - `explicit`: a request that named the count, such as `kubectl scale`.
 * - `manifest`: a manifest with a count.
 * - `defaulted`: Kubernetes, because the manifest has no count. Also a count for which that cannot be ruled out.
 * - `unknown`: a manifest of which nothing is recorded.
 */
export type CountSource = 'explicit' | 'manifest' | 'defaulted' | 'unknown'

export interface KubeSet {
  readonly uid: string
  readonly createdMs: number
  /** The first pod ordinal. */
  readonly start: number
  readonly replicas: number
  readonly countSource?: CountSource | undefined
  /** The result of `describeApplies`. */
  readonly applies?: string
  /** Rises with each change of the spec. */
  readonly generation?: number | undefined
  /** True if every outdated pod is due to be replaced without the user. */
  readonly updatesPods?: boolean
  readonly deleting: boolean
  readonly serviceName: string
  /** The revision of the current pod template, or '' while the StatefulSet's status is older than its spec. */
  readonly updateRevision: string
  /** Name of the first claim template; '' for none. */
  readonly claimTemplate: string
  /** The volume spec of the first claim template. */
  readonly volume?: VolumeSpec | undefined
  /** True if the claims outlive the StatefulSet. */
  readonly keepsVolumes?: boolean
  /** Like `KubePod.onlyPeerScheme`, for new pods. */
  readonly onlyPeerScheme?: PeerScheme | undefined
  readonly annotations: Readonly<Record<string, string>>
}

export interface KubePod {
  readonly name: string
  readonly uid: string
  readonly node: string
  /** '' until an IP address is assigned. */
  readonly ip: string
  readonly running: boolean
  readonly ready: boolean
  /** True if the pod's status shows that the member's container is not running. False if the status does not say. */
  readonly isContainerStopped?: boolean
  /** The deletion timestamp in Unix milliseconds. Undefined unless the pod is terminating. */
  readonly deletionMs: number | undefined
  readonly problem?: PodProblem | undefined
  /** Undefined if the peer port accepts both schemes, or the pod's arguments do not say. */
  readonly onlyPeerScheme?: PeerScheme | undefined
  /** True if the member's data is in an `emptyDir`, which Kubernetes deletes with the pod. */
  readonly hasEphemeralData?: boolean
  readonly labels: Readonly<Record<string, string>>
}

export interface KubeClaim {
  readonly name: string
  readonly uid: string
  readonly createdMs: number
  readonly deleting: boolean
  readonly version: string
  /** The requested volume spec. */
  readonly volume: VolumeSpec
  /** The actual capacity, or undefined if no volume is bound yet. */
  readonly capacity: string | undefined
  /** True if the claim is marked as possibly holding the only copy of some writes. */
  readonly isKept?: boolean
  /** The annotations that the claim needs, so that Argo CD leaves it alone. Undefined if it has them. */
  readonly missingProtection?: Readonly<Record<string, string>> | undefined
  readonly expansion?: StalledExpansion | undefined
}

/** Why the expansion of a volume does not finish. */
export interface StalledExpansion {
  /**
   * `infeasible`: the storage driver has given up. `failing`: the driver is retrying after an error. `awaitingNode`:
   * the volume has grown, but its file system has not.
   */
  readonly state: 'infeasible' | 'failing' | 'awaitingNode'
  /** The size that the driver last tried to reach. It may come from an earlier request of the claim. */
  readonly size: string
  /** The driver's error, or ''. */
  readonly message: string
}

/** The StatefulSet's membership ConfigMap. */
export interface MembershipConfigMap {
  readonly data: Readonly<Record<string, string>>
  readonly version: string
}

/** A Secret with its values decoded from base64. */
export interface KubeSecret {
  readonly data: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
  readonly version: string
}

export interface KubeEvent {
  readonly type: 'Normal' | 'Warning'
  readonly reason: string
  readonly message: string
}

export interface Kube {
  /** Returns the informers' cached state, which may be stale. */
  readonly cached: () => {
    set: KubeSet | undefined
    pods: readonly KubePod[]
    claims: readonly KubeClaim[]
    synced: boolean
  }
  /** Reads the StatefulSet live. Returns undefined if it does not exist. */
  readSet(): Promise<KubeSet | undefined>
  /** Reads one of its pods live. Returns undefined if it does not exist. */
  readPod(name: string): Promise<KubePod | undefined>
  readMembership(): Promise<MembershipConfigMap | undefined>
  /** `previous` is the ConfigMap as it was read, or undefined to create it. Returns false on a write conflict. */
  writeMembership(data: Readonly<Record<string, string>>, previous: MembershipConfigMap | undefined): Promise<boolean>
  /** Sets the replica count, and records whether it is only assumed. Returns false if the StatefulSet's count has changed. */
  scaleSet(count: { readonly from: number; readonly to: number; readonly isAssumed: boolean }): Promise<boolean>
  /** Deletes the pod if it still has this uid. */
  deletePod(name: string, uid: string): Promise<void>
  /** Deletes the claim if it still has this uid. Returns false if it is already gone. */
  deleteClaim(claim: KubeClaim): Promise<boolean>
  /** Sets `isKept`. Returns false if the claim has changed since it was seen. */
  markClaim(claim: KubeClaim, isKept: boolean): Promise<boolean>
  /** Adds the claim's `missingProtection`, unless the claim has changed since it was seen. */
  protectClaim(claim: KubeClaim): Promise<void>
  /** Sets the requested size. Returns false if the claim has changed since it was seen. */
  growClaim(claim: KubeClaim, size: string): Promise<boolean>
  /**
   * Returns a copy of the StatefulSet with a new claim template. Save the copy, then call `recreateSet` with it
   * until the recreation is done.
   */
  copySet(volume: VolumeSpec): Promise<string>
  recreateSet(saved: string): Promise<RecreationStatus>
  annotateSet(annotations: Readonly<Record<string, string>>): Promise<void>
  labelPod(name: string, labels: Readonly<Record<string, string>>): Promise<void>
  /** Returns immediately. The event may be dropped. */
  postEvent(event: KubeEvent): void
  readonly lease: LeaseClient
}

/** The pod of a backup Job. */
export interface KubeBackupPod {
  readonly name: string
  readonly phase: string
  readonly createdMs: number
  readonly finishedMs: number
  /** The termination message of the container `backup`. */
  readonly message: string
}

export interface KubeCronJob {
  readonly createdMs: number
  readonly schedule: string
  readonly isSuspended: boolean
  /** True while a scheduled Job has neither succeeded nor failed. */
  readonly isActive: boolean
  readonly lastScheduleMs: number | undefined
  readonly lastSuccessMs: number | undefined
}

export interface KubeBackups {
  listBackupPods(signal: AbortSignal): Promise<readonly KubeBackupPod[]>
  /** Returns undefined if the CronJob does not exist. A Role that is not the chart's may forbid the call. */
  readCronJob(name: string, signal: AbortSignal): Promise<KubeCronJob | 'forbidden' | undefined>
}

/** A Certificate of cert-manager. */
export interface KubeCertificate {
  /** Undefined if the Certificate is ready. */
  readonly notReadySinceMs: number | undefined
  readonly renewalMs: number | undefined
  /** cert-manager's description of the issuance that is under way or has failed, or ''. */
  readonly message: string
}

export interface KubeCertificates {
  /** Returns undefined if the Certificate does not exist, and `notInstalled` if the cluster has no such resource type. */
  readCertificate(name: string): Promise<KubeCertificate | 'forbidden' | 'notInstalled' | undefined>
}

export interface KubeDeclarations {
  /** Reads a ConfigMap that holds a part of a large declaration. */
  readDeclarationPart(name: string): Promise<Buffer>
}

/** The Secrets that the controller maintains: certificates, CAs and the lifecycle secret. */
export interface KubeSecrets {
  readSecret(name: string): Promise<KubeSecret | undefined>
  /**
   * Creates or patches a Secret. Fields that are not given stay unchanged, and `null` removes an annotation. Returns
   * false on a write conflict, or if there is no StatefulSet.
   * @param previous the Secret as it was read, or undefined to create it
   */
  writeSecret(
    name: string,
    content: Pick<KubeSecret, 'data'> & {
      readonly annotations: Readonly<Record<string, string | null>>
      /** For a new Secret. The default is `kubernetes.io/tls`. Such a Secret stays as long as the volumes, because clients trust its CA. */
      readonly type?: 'Opaque'
      /** A login is opaque and has no owner: its user is in the volumes, which outlive an uninstall. */
      readonly isLogin?: boolean
    },
    previous: KubeSecret | undefined,
  ): Promise<boolean>
}

export interface LeaseRecord {
  /** '' if the Lease is not held. */
  readonly holder: string
  readonly durationSeconds: number
  readonly transitions: number
  /** The resource version, which changes with each write. */
  readonly version: string
}

export type LeaseSpec = Omit<LeaseRecord, 'version'>

export interface LeaseClient {
  /** Returns undefined if the Lease does not exist. */
  read(): Promise<LeaseRecord | undefined>
  /** `previous` is the Lease as it was read. Returns false on a write conflict. */
  write(lease: LeaseSpec, previous: LeaseRecord | undefined): Promise<boolean>
}
