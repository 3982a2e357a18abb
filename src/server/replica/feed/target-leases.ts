/**
 * Keeps the target's leases alive. If a lease with keys expired there, the target would delete the keys in an extra
 * revision, and its history would diverge from this cluster's. The feed therefore deletes the keys itself, and revokes
 * a lease only once it has no keys.
 */
import { hexId } from '../../../base/bytes.ts'
import { LeaseService } from '../../../generated/etcdserverpb/lease.ts'
import type { RemoteMember } from '../../../operations/follower/remote-member.ts'
import { forEachLimited } from '../../../operations/follower/tasks.ts'
import { hasReason } from '../../../rules/errors.ts'
import { unknownTtlSeconds } from '../../../state/cluster/replica-state.ts'
import { ReplicaError } from '../errors.ts'
import type { LocalCluster } from '../local-cluster.ts'

interface TargetLease {
  ttlSeconds: number
  /**
   * The TTL in the grant request, which the target may have raised to its minimum. 0 if the target already had the
   * lease.
   */
  requestedTtlSeconds: number
  renewAtMs: number
  /** Set once the lease is gone in this cluster. The target's lease has no keys from this revision on. */
  emptyFromRevision: number | undefined
}

const renewalScanMs = 200
const renewalsPerTtl = 3

export class TargetLeases {
  readonly #local: LocalCluster
  readonly #target: RemoteMember
  readonly #leases = new Map<bigint, TargetLease>()

  constructor(local: LocalCluster, target: RemoteMember) {
    this.#local = local
    this.#target = target
  }

  /** Finds and renews the leases that the target already has. Call it after a linearizable read at the target. */
  async load(): Promise<void> {
    for (const id of await this.#target.listLeases()) this.#track(id)
    await this.renewAll()
  }

  async renewForever(signal: AbortSignal): Promise<never> {
    for (;;) {
      await this.#local.sleep(renewalScanMs, signal)
      await this.#renewDue(this.#local.clock.monotonicMs())
    }
  }

  renewAll(): Promise<void> {
    return this.#renewDue(Number.POSITIVE_INFINITY)
  }

  /** Call before sending a put that attaches a key to the lease. */
  async prepareAttach(id: bigint): Promise<void> {
    if (this.#isOutdated(id) && (await this.#isEmpty(id))) await this.#revoke(id)
    const lease = this.#leases.get(id)
    if (lease === undefined) await this.#grant(id)
    else lease.emptyFromRevision = undefined
  }

  /** Grants and revokes leases to match this cluster. No transaction may be in flight. */
  async reconcile(targetRevision: number, signal: AbortSignal): Promise<void> {
    const { leases } = this.#local.member.machine
    const toRevoke: bigint[] = []
    for (const [id, lease] of this.#leases) {
      if (leases.exists(id)) lease.emptyFromRevision = undefined
      else lease.emptyFromRevision ??= this.#local.revision
      if (targetRevision >= (lease.emptyFromRevision ?? Number.POSITIVE_INFINITY)) toRevoke.push(id)
    }
    const outdated = [...this.#leases.keys()].filter((id) => this.#isOutdated(id))
    for (const id of outdated) if (await this.#isEmpty(id)) toRevoke.push(id)
    await forEachLimited(toRevoke, signal, (id) => this.#revoke(id))
    const missing = Array.from(leases.list(), ({ id }) => id).filter((id) => !this.#leases.has(id))
    await forEachLimited(missing, signal, (id) => this.#grant(id))
  }

  /** @throws ReplicaError unless each lease of this cluster exists at the target, with at least its TTL */
  checkComplete(): void {
    for (const { id, ttlSeconds } of this.#local.member.machine.leases.list()) {
      if (ttlSeconds <= (this.#leases.get(id)?.ttlSeconds ?? -1)) continue
      throw new ReplicaError(
        `lease ${hexId(id)} is missing at the target, or has a shorter TTL: revoke it, or try again`,
      )
    }
  }

  /**
   * True if a client has revoked the lease and granted the same ID with another TTL. The target's lease can be replaced
   * only while it has no keys. That is the case just before the first key is attached to the new lease.
   */
  #isOutdated(id: bigint): boolean {
    const lease = this.#leases.get(id)
    const wanted = this.#local.member.machine.leases.get(id)?.ttlSeconds
    if (lease === undefined || wanted === undefined) return false
    return wanted !== lease.ttlSeconds && wanted !== lease.requestedTtlSeconds
  }

  async #isEmpty(id: bigint): Promise<boolean> {
    return (await this.#target.call(LeaseService.methods.leaseTimeToLive, { id, keys: true })).keys.length === 0
  }

  async #grant(id: bigint): Promise<void> {
    const ttl = this.#local.member.machine.leases.get(id)?.ttlSeconds ?? unknownTtlSeconds
    const granted = await this.#target.call(LeaseService.methods.leaseGrant, { id, ttl })
    this.#onRenewed(this.#track(id, ttl), granted.ttl)
  }

  async #revoke(id: bigint): Promise<void> {
    this.#leases.delete(id)
    try {
      await this.#target.call(LeaseService.methods.leaseRevoke, { id })
    } catch (error) {
      if (!hasReason(error, 'LeaseNotFound')) throw error
    }
  }

  async #renewDue(nowMs: number): Promise<void> {
    const due = [...this.#leases].filter(([, { renewAtMs }]) => renewAtMs <= nowMs)
    await Promise.all(
      due.map(async ([id, lease]) => {
        const ttlSeconds = await this.#target.renew(id)
        if (ttlSeconds > 0) this.#onRenewed(lease, ttlSeconds)
        // The lease has expired. If it had keys, their deletion is detected as an unexpected revision at the target.
        else if (this.#leases.get(id) === lease) this.#leases.delete(id)
      }),
    )
  }

  #track(id: bigint, requestedTtlSeconds = 0): TargetLease {
    const lease = { ttlSeconds: 0, requestedTtlSeconds, renewAtMs: 0, emptyFromRevision: undefined }
    this.#leases.set(id, lease)
    return lease
  }

  #onRenewed(lease: TargetLease, ttlSeconds: number): void {
    lease.ttlSeconds = ttlSeconds
    lease.renewAtMs = this.#local.clock.monotonicMs() + (1000 * ttlSeconds) / renewalsPerTtl
  }
}
