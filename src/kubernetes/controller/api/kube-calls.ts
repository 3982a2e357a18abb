/**
 * The table of every API server call that the controller makes, which is exactly what its Role must allow. A test
 * compares the chart's Role with this table. `ApiConnection` can make only the calls listed here.
 */
import { metadataKeys } from '../model/membership-map.ts'

export type Verb = 'get' | 'list' | 'watch' | 'create' | 'update' | 'patch' | 'delete'

export interface KubeCall {
  /** '' is the core API group. */
  readonly group: '' | 'apps' | 'batch' | 'cert-manager.io' | 'coordination.k8s.io'
  readonly resource:
    | 'statefulsets'
    | 'pods'
    | 'persistentvolumeclaims'
    | 'configmaps'
    | 'secrets'
    | 'events'
    | 'leases'
    | 'cronjobs'
    | 'certificates'
  readonly verb: Verb
  /**
   * True if the object's name is known in advance, so that a Role can restrict the call to it. RBAC cannot restrict
   * `create` by name.
   */
  readonly named: boolean
  /** The call is made only if one of these controller flags is set. Secrets are also used for declared users. */
  readonly flags?: readonly string[]
  /** The call is made only if the StatefulSet has this annotation. */
  readonly annotation?: string
  readonly why: string
}

const secretFlags = ['peer-certificate-hosts', 'client-certificate-hosts', 'create-lifecycle-secret']

// biome-ignore format: a table
export const kubeCalls = {
  readSet: { group: 'apps', resource: 'statefulsets', verb: 'get', named: true, why: 'the current spec.replicas' },
  listSet: { group: 'apps', resource: 'statefulsets', verb: 'list', named: true, why: 'the informer; with a field selector' },
  watchSet: { group: 'apps', resource: 'statefulsets', verb: 'watch', named: true, why: 'the informer; with a field selector' },
  annotateSet: { group: 'apps', resource: 'statefulsets', verb: 'patch', named: true, why: 'the membership summary and the cluster id' },
  scaleSet: { group: 'apps', resource: 'statefulsets', verb: 'patch', named: true, why: 'the replica count, if Kubernetes has defaulted it' },
  deleteSet: { group: 'apps', resource: 'statefulsets', verb: 'delete', named: true, flags: ['replace-volumes'], why: 'a claim template cannot be changed' },
  createSet: { group: 'apps', resource: 'statefulsets', verb: 'create', named: false, flags: ['replace-volumes'], why: 'the same StatefulSet with a new claim template' },
  listPods: { group: '', resource: 'pods', verb: 'list', named: false, why: 'the informer; the results of backup Jobs' },
  findPod: { group: '', resource: 'pods', verb: 'list', named: false, why: 'a terminating pod; with a field selector' },
  watchPods: { group: '', resource: 'pods', verb: 'watch', named: false, why: 'the informer' },
  labelPod: { group: '', resource: 'pods', verb: 'patch', named: false, why: 'the role label' },
  deletePod: { group: '', resource: 'pods', verb: 'delete', named: false, flags: ['managed-updates', 'replace-volumes'], why: 'pods of an older template or volume' },
  listClaims: { group: '', resource: 'persistentvolumeclaims', verb: 'list', named: false, why: 'the informer' },
  watchClaims: { group: '', resource: 'persistentvolumeclaims', verb: 'watch', named: false, why: 'the informer' },
  markClaim: { group: '', resource: 'persistentvolumeclaims', verb: 'patch', named: false, why: 'protecting kept data and retained volumes' },
  growClaim: { group: '', resource: 'persistentvolumeclaims', verb: 'patch', named: false, why: 'volume expansion' },
  deleteClaim: { group: '', resource: 'persistentvolumeclaims', verb: 'delete', named: false, flags: ['pvc-reclaim', 'replace-unreachable-after', 'replace-volumes'], why: 'volumes of removed members, or of another class' },
  readMembership: { group: '', resource: 'configmaps', verb: 'get', named: true, why: 'the bootstrap record' },
  createMembership: { group: '', resource: 'configmaps', verb: 'create', named: false, why: 'the bootstrap record' },
  updateMembership: { group: '', resource: 'configmaps', verb: 'update', named: true, why: 'the bootstrap record and the status' },
  readDeclaration: { group: '', resource: 'configmaps', verb: 'get', named: true, why: 'a declaration of users that is too large for an annotation' },
  readSecret: { group: '', resource: 'secrets', verb: 'get', named: true, flags: secretFlags, why: 'certificates, CAs, the lifecycle secret and the logins of users' },
  createSecret: { group: '', resource: 'secrets', verb: 'create', named: false, flags: secretFlags, why: 'the first certificates and the lifecycle secret' },
  updateSecret: { group: '', resource: 'secrets', verb: 'patch', named: true, flags: secretFlags, why: 'renewed certificates; the owner reference of an orphaned Secret' },
  readCertificate: { group: 'cert-manager.io', resource: 'certificates', verb: 'get', named: true, annotation: metadataKeys.certificates, why: 'whether cert-manager issues and renews them' },
  readCronJob: { group: 'batch', resource: 'cronjobs', verb: 'get', named: true, annotation: metadataKeys.backupCronJob, why: 'the schedule and the last successful backup' },
  createEvent: { group: '', resource: 'events', verb: 'create', named: false, why: 'events for kubectl describe' },
  readLease: { group: 'coordination.k8s.io', resource: 'leases', verb: 'get', named: true, why: 'leader election' },
  createLease: { group: 'coordination.k8s.io', resource: 'leases', verb: 'create', named: false, why: 'leader election' },
  updateLease: { group: 'coordination.k8s.io', resource: 'leases', verb: 'update', named: true, why: 'leader election' },
} as const satisfies Readonly<Record<string, KubeCall>>
export type KubeCallName = keyof typeof kubeCalls
