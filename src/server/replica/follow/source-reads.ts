/**
 * Makes reads at a replica linearizable with respect to the source: after its ReadIndex, a read waits until the copy has
 * the revision that the source had when the read arrived. While a request for that revision is in flight, new reads
 * wait and share the next request.
 */

import type { RemoteCluster } from '../../../operations/follower/remote-cluster.ts'
import { hasReason } from '../../../rules/errors.ts'
import { isCopying } from '../../../state/cluster/replica-state.ts'
import type { LocalCluster } from '../local-cluster.ts'
import { readFromSource } from './source-calls.ts'

export class SourceReads {
  readonly #local: LocalCluster
  readonly #remote: () => RemoteCluster
  #requestInFlight: Promise<unknown> = Promise.resolve()
  #nextGroup: Promise<void> | undefined

  constructor(local: LocalCluster, remote: () => RemoteCluster) {
    this.#local = local
    this.#remote = remote
  }

  /**
   * Resolves once the copy has reached the source's revision, or once copying ends. No wait is needed after that: a
   * promoted cluster is itself the primary, and a diverged replica proxies reads to the source.
   */
  catchUp(): Promise<void> {
    this.#nextGroup ??= this.#requestInFlight.then(() => {
      this.#nextGroup = undefined
      return this.#catchUpGroup()
    })
    return this.#nextGroup
  }

  async #catchUpGroup(): Promise<void> {
    const local = this.#local
    if (!isCopying(local.state)) return
    const deadlineMs = local.newDeadlineMs()
    const ownRevision = local.revision
    const request = local.whileState(
      isCopying,
      readFromSource(local, this.#remote, (member) => member.readCurrentRevision()),
    )
    this.#requestInFlight = Promise.allSettled([request])
    const revision = await request.catch(async (error: unknown) => {
      if (!hasReason(error, 'Superseded')) throw error
      // The new primary may be this cluster, whose promotion this member has not applied yet.
      await local.linearize()
      if (isCopying(local.state)) throw error
    })
    if (revision === undefined) return
    // If the source's revision is below `ownRevision`, the source was restored from a backup, so the copy must not serve the
    // read. The read then waits until the leader detects this and stops copying, or until its deadline.
    await local.waitWithDeadline(
      deadlineMs,
      () => !isCopying(local.state) || (revision >= ownRevision && local.revision >= revision),
    )
  }
}
