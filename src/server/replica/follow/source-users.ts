/**
 * Keeps a diverged replica from granting access that its source has withdrawn.
 *
 * The source sees only the replica's own user, so the replica checks the permissions of the requests that it proxies.
 * A diverged replica copies no users, and so it must stop proxying once the source's users differ from its own.
 */

import type { RemoteCluster } from '../../../operations/follower/remote-cluster.ts'
import { type AuthStatus, isSameAuth } from '../../../operations/follower/remote-member.ts'
import { remotePollIntervalMs } from '../../../operations/follower/state-poller.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { LocalCluster } from '../local-cluster.ts'
import { readFromSource } from './source-calls.ts'

export class SourceUsers {
  readonly #local: LocalCluster
  readonly #remote: () => RemoteCluster
  #latest: { readonly status: Promise<AuthStatus>; readonly untilMs: number } | undefined

  constructor(local: LocalCluster, remote: () => RemoteCluster) {
    this.#local = local
    this.#remote = remote
  }

  /** Reads the source's auth status at most once per poll interval. @throws RequestError */
  async requireUnchanged(): Promise<void> {
    const local = this.#local
    const nowMs = local.clock.monotonicMs()
    if (this.#latest === undefined || nowMs >= this.#latest.untilMs) {
      const status = readFromSource(local, this.#remote, (member) => member.readAuthStatus())
      this.#latest = { status, untilMs: nowMs + remotePollIntervalMs }
    }
    const status = await this.#latest.status
    if (status.enabled && !isSameAuth(status, local.member.machine.auth)) throw new RequestError('SourceUsersChanged')
  }
}
