/**
 * Revokes the leases of sessions that were closed during an outage.
 *
 * A new leader restarts every TTL, so the locks of such a session would block other clients for a whole TTL after the cluster has
 * returned. The revocation is therefore repeated until a member confirms it, or until its client is closed.
 *
 * The retries must not keep a process alive. They run in short rounds, and the pause between two rounds has an unreferenced timer,
 * so a process without other work exits in that pause. That needs a pause in which nothing else of the retries is pending:
 *
 *  - All clients of the process share the rounds. Otherwise each one's attempt would keep the process alive during the others' pauses.
 *  - Each call names its endpoint. An ordinary call would start the balancer's probes, which continue for longer than the pause.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { LeaseService } from '../generated/etcdserverpb/lease.ts'
import { hasReason } from '../rules/errors.ts'
import { createReporter } from './background.ts'
import { isTransient } from './errors.ts'
import type { Transport } from './transport.ts'

const pauseMs = 500
/** A connection that takes longer continues to be set up, and serves a later round. */
const connectMsMax = 250
const callMsMax = 1000

interface Revocation {
  readonly transport: Transport
  readonly leaseId: bigint
}

/** No lease is granted during an outage, so this has at most the sessions that were open at its start. */
const pending = new Set<Revocation>()

/** Repeats the revocation of a lease in the background. */
export function revokeAfterOutage(transport: Transport, leaseId: bigint): void {
  pending.add({ transport, leaseId })
  if (pending.size === 1) void runRounds() // never rejects
}

async function runRounds(): Promise<void> {
  while (pending.size > 0) {
    await pause(pauseMs, undefined, { ref: false })
    const round = [...pending]
    const isFinished = await Promise.all(round.map(tryEndpoints))
    // Entries are removed only here, so that `pending` is empty exactly while no loop runs.
    for (const [i, revocation] of round.entries()) if (isFinished[i]) pending.delete(revocation)
  }
}

/** Returns true if the lease is gone, or if another attempt cannot help. */
async function tryEndpoints(revocation: Revocation): Promise<boolean> {
  const { transport, leaseId } = revocation
  const results = await Promise.allSettled(transport.endpoints.map((endpoint) => revokeAt(endpoint, revocation)))
  const errors: unknown[] = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []))
  const isGone = errors.length < results.length || errors.some((error) => hasReason(error, 'LeaseNotFound'))
  if (isGone || transport.closed.aborted) return true
  if (errors.some(isTransient)) return false
  createReporter(`cannot revoke the lease ${leaseId.toString(16)}`, {})(errors[0])
  return true
}

async function revokeAt(endpoint: string, { transport, leaseId }: Revocation): Promise<void> {
  await transport.connect({ endpoint }, performance.now() + connectMsMax)
  const options = { endpoint, timeoutMs: callMsMax, triesMax: 1, atOnce: true }
  await transport.call(LeaseService.methods.leaseRevoke, { id: leaseId }, options)
}
