/** The controller's client for a member's users, roles and quotas. Its methods throw the errors of `PeerClient.call`. */
import {
  LifecycleAccessChangeRequest,
  LifecycleAccessRequest,
  LifecycleAccessResponse,
} from '../../generated/keelson/lifecycle.ts'
import type { CommandInit } from '../../generated/keelson/raft.ts'
import type { PeerClient } from './peer-client.ts'
import { type Signing, signCall } from './signed-call.ts'

/** A new quota first counts its keys. */
const timeoutMs = 30_000

export class AccessClient {
  readonly #client: Pick<PeerClient, 'call'>
  readonly #signing: Signing

  constructor(client: Pick<PeerClient, 'call'>, signing: Signing) {
    this.#client = client
    this.#signing = signing
  }

  async read(url: string): Promise<LifecycleAccessResponse> {
    return LifecycleAccessResponse.decode(
      await this.#call(url, 'lifecycleAccess', LifecycleAccessRequest.encode({}), true),
    )
  }

  async change(url: string, request: NonNullable<CommandInit['request']>): Promise<void> {
    await this.#call(url, 'lifecycleAccessChange', LifecycleAccessChangeRequest.encode({ command: { request } }), false)
  }

  #call(url: string, name: string, body: Buffer, idempotent: boolean): Promise<Buffer> {
    return this.#client.call(url, name, signCall(name, body, this.#signing), { timeoutMs, idempotent })
  }
}
