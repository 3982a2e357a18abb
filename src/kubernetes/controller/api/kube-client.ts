/** The controller's Kubernetes client: informers for the watched resources, and the calls listed in `kube-calls.ts`. */

import {
  type KubernetesObject,
  type V1ConfigMap,
  type V1CronJob,
  type V1Lease,
  V1MicroTime,
  type V1OwnerReference,
  type V1PersistentVolumeClaim,
  type V1Pod,
  type V1PodList,
  type V1Secret,
  type V1StatefulSet,
} from '@kubernetes/client-node'
import { defined } from '../../../base/assert.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import type { Entropy } from '../../../platform/io/entropy.ts'
import { parsePodName } from '../../../platform/kubernetes/stateful-set-pod.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { ApiError, ignoreStatus, succeedsUnlessConflict } from '../../api/api-error.ts'
import type {
  Kube,
  KubeBackupPod,
  KubeBackups,
  KubeCertificates,
  KubeClaim,
  KubeDeclarations,
  KubeEvent,
  KubePod,
  KubeSecret,
  KubeSecrets,
  KubeSet,
  LeaseClient,
  LeaseRecord,
  MembershipConfigMap,
  RecreationStatus,
  VolumeSpec,
} from '../model/kube.ts'
import { getSavedSet, leaseSuffix, membershipLabels, membershipSuffix, metadataKeys } from '../model/membership-map.ts'
import { ApiConnection, type ApiConnectionOptions } from './api-connection.ts'
import { EventQueue } from './event-queue.ts'
import { Informer } from './informer.ts'
import { toBackupPod, toCertificate, toClaim, toCronJob, toKubeSet, toPod, type V1Certificate } from './kube-objects.ts'
import { copySet, recreateSet } from './recreate-set.ts'

export interface KubeClientOptions extends ApiConnectionOptions {
  readonly statefulSet: string
  /** Identifies this controller in events. */
  readonly identity: string
  readonly entropy: Entropy
  readonly logger: Logger
  /** Called when the StatefulSet, or one of its pods or claims, has changed. */
  readonly onChange: () => void
}

/** The status codes for a deletion if the object is gone or has been replaced by another with the same name. */
const alreadyDeletedStatuses = [404, 409]
const tlsSecretType = 'kubernetes.io/tls'
/** Kubernetes sets this label on every pod of a StatefulSet. */
const podNameLabel = 'statefulset.kubernetes.io/pod-name'

export class KubeClient implements Kube, KubeBackups, KubeCertificates, KubeDeclarations, KubeSecrets {
  readonly lease: LeaseClient
  readonly #name: string
  readonly #api: ApiConnection
  readonly #events: EventQueue
  readonly #sets: Informer<V1StatefulSet, KubeSet>
  readonly #pods: Informer<V1Pod, KubePod>
  readonly #claims: Informer<V1PersistentVolumeClaim, KubeClaim>
  /** Maps each result of `readMembership` to the full ConfigMap, so that a write preserves other writers' fields. */
  readonly #stored = new WeakMap<MembershipConfigMap, V1ConfigMap>()

  /** @throws Error if the kubeconfig or the pod's service account cannot be read */
  constructor(options: KubeClientOptions) {
    const name = options.statefulSet
    this.#name = name
    this.#api = new ApiConnection(options)
    const shared = { ...options, api: this.#api }
    this.lease = kubeLease(this.#api, `${name}${leaseSuffix}`, options.clock)
    this.#events = new EventQueue(shared)
    this.#sets = new Informer({
      ...shared,
      list: 'listSet',
      watch: 'watchSet',
      selectors: { fieldSelector: `metadata.name=${name}` },
      toCached: (set: V1StatefulSet) => {
        // The pods are listed again only if the selector differs from the current one.
        this.#pods.select(podSelector(set))
        return toKubeSet(set)
      },
    })
    this.#pods = new Informer({
      ...shared,
      list: 'listPods',
      watch: 'watchPods',
      selectors: { labelSelector: podSelector({}) },
      toCached: (pod: V1Pod) => (isPodOf(name, pod) ? toPod(pod) : undefined),
    })
    // Claims are listed without a label selector, because a claim that was created by hand, as for a restore, may lack
    // the StatefulSet's labels.
    this.#claims = new Informer({
      ...shared,
      list: 'listClaims',
      watch: 'watchClaims',
      toCached: (claim: V1PersistentVolumeClaim) =>
        nameWithoutOrdinal(claim).endsWith(`-${name}`) ? toClaim(claim) : undefined,
    })
  }

  /** Starts the informers. They retry indefinitely if the API server is unavailable. */
  start(): void {
    for (const informer of [this.#sets, this.#pods, this.#claims]) informer.start()
  }

  async stop(): Promise<void> {
    for (const informer of [this.#sets, this.#pods, this.#claims]) informer.stop()
    await this.#events.stop()
    this.#api.close()
  }

  cached: Kube['cached'] = () => ({
    set: this.#sets.all[0],
    pods: this.#pods.all,
    claims: this.#claims.all,
    synced: this.#sets.listed && this.#pods.listed && this.#claims.listed,
  })

  async readSet(): Promise<KubeSet | undefined> {
    const set = await ignoreStatus([404], this.#api.call<V1StatefulSet>('readSet', { name: this.#name }))
    return set && toKubeSet(set)
  }

  /** A list needs no permission beyond the informer's. */
  async readPod(name: string): Promise<KubePod | undefined> {
    const [pod] = (await this.#api.call<V1PodList>('findPod', { fieldSelector: `metadata.name=${name}` })).items
    return pod && toPod(pod)
  }

  /** Reading the namespace would need a further permission, but a terminating namespace also rejects the dry run of a creation. */
  async isNamespaceTerminating(signal: AbortSignal): Promise<boolean> {
    const body = { metadata: { name: `${this.#name}${membershipSuffix}` } }
    try {
      await succeedsUnlessConflict(this.#api.call('createMembership', { body, dryRun: 'All', signal }))
      return false
    } catch (error) {
      if (error instanceof ApiError && error.causes.includes('NamespaceTerminating')) return true
      throw error
    }
  }

  async readMembership(): Promise<MembershipConfigMap | undefined> {
    const name = `${this.#name}${membershipSuffix}`
    const found = await ignoreStatus([404], this.#api.call<V1ConfigMap>('readMembership', { name }))
    if (found === undefined) return undefined
    const map =
      getSavedSet(found.data) === undefined ? await this.#correctOwner('updateMembership', name, found) : found
    const seen = { data: map.data ?? {}, version: map.metadata?.resourceVersion ?? '' }
    this.#stored.set(seen, map)
    return seen
  }

  async writeMembership(
    data: Readonly<Record<string, string>>,
    previous: MembershipConfigMap | undefined,
  ): Promise<boolean> {
    const name = `${this.#name}${membershipSuffix}`
    if (previous === undefined) return this.#create('createMembership', { name }, { data })
    const before = defined(this.#stored.get(previous), 'the ConfigMap is read before it is updated')
    // A ConfigMap that holds the copy of the StatefulSet must survive the original's deletion, so it has no owner.
    const metadata = getSavedSet(data) === undefined ? before.metadata : { ...before.metadata, ownerReferences: [] }
    return succeedsUnlessConflict(this.#api.call('updateMembership', { name, body: { ...before, metadata, data } }))
  }

  async listBackupPods(signal: AbortSignal): Promise<readonly KubeBackupPod[]> {
    const labelSelector = `${metadataKeys.backupOf}=${this.#name}`
    return (await this.#api.call<V1PodList>('listPods', { labelSelector, signal })).items.map(toBackupPod)
  }

  readCronJob: KubeBackups['readCronJob'] = async (name, signal) => {
    const read = ignoreStatus([404], this.#api.call<V1CronJob>('readCronJob', { name, signal }))
    return read.then((found) => found && toCronJob(found), toForbidden)
  }

  readCertificate: KubeCertificates['readCertificate'] = async (name) => {
    try {
      return toCertificate(await this.#api.call<V1Certificate>('readCertificate', { name }))
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 404) return toForbidden(error)
      // The API server names the object only if it knows the resource type.
      return error.detail.includes(`"${name}"`) ? undefined : 'notInstalled'
    }
  }

  async readDeclarationPart(name: string): Promise<Buffer> {
    const { binaryData } = await this.#api.call<V1ConfigMap>('readDeclaration', { name })
    return Buffer.from(binaryData?.['part'] ?? '', 'base64')
  }

  async readSecret(name: string): Promise<KubeSecret | undefined> {
    const found = await ignoreStatus([404], this.#api.call<V1Secret>('readSecret', { name }))
    if (found === undefined) return undefined
    const secret = await this.#correctOwner('updateSecret', name, found)
    const data = Object.entries(secret.data ?? {}).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()])
    const { annotations = {}, resourceVersion = '' } = secret.metadata ?? {}
    return { data: Object.fromEntries(data) as Record<string, string>, annotations, version: resourceVersion }
  }

  writeSecret: KubeSecrets['writeSecret'] = async (name, content, previous) => {
    const { type = tlsSecretType, isLogin, data: stringData, annotations } = content
    if (previous === undefined && isLogin) {
      const metadata = { name, annotations, labels: { [metadataKeys.loginOf]: this.#name } }
      return succeedsUnlessConflict(this.#api.call('createSecret', { body: { metadata, stringData } }))
    }
    if (previous === undefined) return this.#create('createSecret', { name, annotations }, { type, stringData })
    const body = { metadata: { resourceVersion: previous.version, annotations }, stringData }
    return succeedsUnlessConflict(this.#api.call('updateSecret', { name, body }))
  }

  scaleSet: Kube['scaleSet'] = async ({ from, to, isAssumed }) => {
    const name = this.#name
    const [planned] = this.#sets.all
    const live = await this.#api.call<V1StatefulSet>('readSet', { name })
    const { uid, replicas, countSource } = toKubeSet(live)
    if (replicas !== from || uid !== planned?.uid || countSource !== planned.countSource) return false
    // The scale subresource could not write the annotation in the same request, and would record the count as explicit.
    const annotations = { [metadataKeys.assumedReplicas]: isAssumed ? String(to) : null }
    const body = { metadata: { resourceVersion: live.metadata?.resourceVersion, annotations }, spec: { replicas: to } }
    return succeedsUnlessConflict(this.#api.call('scaleSet', { name, body }))
  }

  copySet(volume: VolumeSpec): Promise<string> {
    return copySet(this.#api, this.#name, volume)
  }

  recreateSet(saved: string): Promise<RecreationStatus> {
    return recreateSet(this.#api, this.#name, saved)
  }

  async deletePod(name: string, uid: string): Promise<void> {
    await ignoreStatus(alreadyDeletedStatuses, this.#api.call('deletePod', { name, body: { preconditions: { uid } } }))
  }

  async deleteClaim({ name, uid }: KubeClaim): Promise<boolean> {
    const body = { preconditions: { uid } }
    return (await ignoreStatus(alreadyDeletedStatuses, this.#api.call('deleteClaim', { name, body }))) !== undefined
  }

  markClaim({ name, version }: KubeClaim, isKept: boolean): Promise<boolean> {
    const body = { metadata: { resourceVersion: version, annotations: { [metadataKeys.keptData]: String(isKept) } } }
    return succeedsUnlessConflict(this.#api.call('markClaim', { name, body }))
  }

  async protectClaim({ name, version, missingProtection: annotations }: KubeClaim): Promise<void> {
    const body = { metadata: { resourceVersion: version, annotations } }
    await ignoreStatus(alreadyDeletedStatuses, this.#api.call('markClaim', { name, body }))
  }

  growClaim({ name, version }: KubeClaim, storage: string): Promise<boolean> {
    const body = { metadata: { resourceVersion: version }, spec: { resources: { requests: { storage } } } }
    return succeedsUnlessConflict(this.#api.call('growClaim', { name, body }))
  }

  async annotateSet(annotations: Readonly<Record<string, string>>): Promise<void> {
    await this.#api.call('annotateSet', { name: this.#name, body: { metadata: { annotations } } })
  }

  async labelPod(name: string, labels: Readonly<Record<string, string>>): Promise<void> {
    // Ignore a pod that has been deleted in the meantime.
    await ignoreStatus([404], this.#api.call('labelPod', { name, body: { metadata: { labels } } }))
  }

  postEvent(event: KubeEvent): void {
    this.#events.post(event, this.#sets.all[0]?.uid ?? '')
  }

  /** Creates an object with its owner. Returns false if it already exists or the StatefulSet does not. */
  async #create(call: 'createMembership' | 'createSecret', metadata: object, content: object): Promise<boolean> {
    const ownerReferences = await this.#owners(content)
    if (ownerReferences === undefined) return false
    const body = { metadata: { ...metadata, labels: membershipLabels, ownerReferences }, ...content }
    return succeedsUnlessConflict(this.#api.call(call, { body }))
  }

  /**
   * Adds or removes the reference to the StatefulSet. Deleting the StatefulSet with `--cascade=orphan` removes it from the
   * controller's objects, which would then outlive an uninstall. Certificates stored before 0.6 may also have it, and must stay.
   */
  async #correctOwner<T extends KubernetesObject>(
    call: 'updateMembership' | 'updateSecret',
    name: string,
    object: T,
  ): Promise<T> {
    const { metadata = {} } = object
    if (!Object.entries(membershipLabels).every(([key, value]) => metadata.labels?.[key] === value)) return object
    const before = metadata.ownerReferences ?? []
    const others = before.filter((owner) => owner.kind !== 'StatefulSet' || owner.name !== this.#name)
    const isCorrect = outlivesSet(object, this.#sets.all[0]) ? others.length === before.length : before.length > 0
    const owners = isCorrect ? undefined : await this.#owners(object)
    if (owners === undefined) return object
    const body = { ...object, metadata: { ...metadata, ownerReferences: [...others, ...owners] } }
    return (await ignoreStatus([409], this.#api.call<T>(call, { name, body }))) ?? object
  }

  /**
   * Returns the object's owner references, or undefined without a StatefulSet. Bypasses the informer's cache, because an object
   * whose owner no longer exists is garbage-collected immediately.
   */
  async #owners(object: object): Promise<V1OwnerReference[] | undefined> {
    const set = await this.readSet()
    if (set === undefined || set.deleting) return undefined
    if (outlivesSet(object, set)) return []
    return [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: this.#name, uid: set.uid }]
  }
}

/** @throws any other error */
function toForbidden(error: unknown): 'forbidden' {
  if (error instanceof ApiError && error.code === 403) return 'forbidden'
  throw error
}

/** Clients trust the CA, so a reinstallation on the same volumes must find it again. */
function outlivesSet(object: object, set: KubeSet | undefined): boolean {
  return 'type' in object && object.type === tlsSecretType && set?.keepsVolumes === true
}

/** Selects the pods of this StatefulSet, or of any StatefulSet while its spec is unknown. */
function podSelector({ spec }: V1StatefulSet): string {
  const { matchLabels = {}, matchExpressions = [] } = spec?.selector ?? {}
  const expressions = matchExpressions.map(({ key, operator, values = [] }) => {
    if (operator === 'Exists') return key
    return operator === 'DoesNotExist' ? `!${key}` : `${key} ${operator.toLowerCase()} (${values.join()})`
  })
  return [podNameLabel, ...Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`), ...expressions].join()
}

/** Returns the name without its ordinal, or '' if it has none. */
function nameWithoutOrdinal({ metadata }: KubernetesObject): string {
  return parsePodName(metadata?.name ?? '')?.set ?? ''
}

/**
 * Identifies a pod by its pod-name label, not by its owner reference. Pods have no owner while their StatefulSet is
 * being recreated.
 */
function isPodOf(set: string, pod: V1Pod): boolean {
  return nameWithoutOrdinal(pod) === set && pod.metadata?.labels?.[podNameLabel] === pod.metadata?.name
}

/** Reads and writes the controllers' leader election Lease. */
function kubeLease(api: ApiConnection, name: string, clock: Clock): LeaseClient {
  /** Maps each result of `read` to the full Lease, so that a write preserves other writers' fields. */
  const stored = new WeakMap<LeaseRecord, V1Lease>()
  return {
    async read() {
      const found = await ignoreStatus([404], api.call<V1Lease>('readLease', { name }))
      if (found === undefined) return undefined
      const record = {
        holder: found.spec?.holderIdentity ?? '',
        durationSeconds: found.spec?.leaseDurationSeconds ?? 15,
        transitions: found.spec?.leaseTransitions ?? 0,
        version: found.metadata?.resourceVersion ?? '',
      }
      stored.set(record, found)
      return record
    },
    write(lease, previous) {
      const now = new V1MicroTime(clock.wallMs())
      const spec = {
        holderIdentity: lease.holder,
        leaseDurationSeconds: lease.durationSeconds,
        leaseTransitions: lease.transitions,
        renewTime: now,
        ...(previous?.holder === lease.holder ? {} : { acquireTime: now }),
      }
      if (previous === undefined)
        return succeedsUnlessConflict(api.call('createLease', { body: { metadata: { name }, spec } }))
      const before = defined(stored.get(previous), 'the Lease is read before it is updated')
      return succeedsUnlessConflict(
        api.call('updateLease', { name, body: { ...before, spec: { ...before.spec, ...spec } } }),
      )
    },
  }
}
