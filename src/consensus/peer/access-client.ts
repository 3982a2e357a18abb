/** The controller's client for a member's users, roles and quotas. Its methods throw the errors of `PeerClient.call`. */

import type { LifecycleAccessResponse } from '../../generated/keelson/lifecycle.ts'
import type { CommandInit } from '../../generated/keelson/raft.ts'
import { sendSignedCall } from './calls.ts'
import type { PeerClient } from './peer-client.ts'
import type { Signing } from './signed-call.ts'

/** A new quota first counts its keys. */
const timeoutMs = 30_000

export class AccessClient {
  readonly #client: Pick<PeerClient, 'call'>
  readonly #signing: Signing

  constructor(client: Pick<PeerClient, 'call'>, signing: Signing) {
    this.#client = client
    this.#signing = signing
  }

  read(url: string): Promise<LifecycleAccessResponse> {
    return sendSignedCall(this.#client, url, 'lifecycleAccess', {}, { timeoutMs, signing: this.#signing })
  }

  async change(url: string, request: NonNullable<CommandInit['request']>): Promise<void> {
    const options = { timeoutMs, signing: this.#signing }
    await sendSignedCall(this.#client, url, 'lifecycleAccessChange', { command: { request } }, options)
  }
}
