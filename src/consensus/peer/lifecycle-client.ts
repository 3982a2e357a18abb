/** A client for the lifecycle service at a peer URL, used by the controller and by members. */

import type {
  LifecycleChangeRequestInit,
  LifecycleChangeResponse,
  LifecycleLeaveResponse,
  LifecycleMembersResponse,
  LifecycleStatusResponse,
  PermittedRestore,
} from '../../generated/keelson/lifecycle.ts'
import { type CallOf, type RequestInitOf, type ResponseOf, sendSignedCall } from './calls.ts'
import type { PeerClient } from './peer-client.ts'
import type { Signing } from './signed-call.ts'

export interface LifecycleClientOptions {
  readonly client: Pick<PeerClient, 'call'>
  readonly signing: Signing
  /** The timeout of queries. Changes have a longer timeout because they are replicated. */
  readonly timeoutMs: number
}

/** A change waits for its commit, and a leadership transfer waits for an election. */
const changeTimeoutMs = 10_000

/** All methods throw the errors of `PeerClient.call`. */
export class LifecycleClient {
  readonly #options: LifecycleClientOptions

  constructor(options: LifecycleClientOptions) {
    this.#options = options
  }

  status(url: string): Promise<LifecycleStatusResponse> {
    return this.#call(url, 'lifecycleStatus', {})
  }

  /**
   * A linearizable read of the membership.
   * @param about the member id to query, or 0n for none
   */
  members(url: string, about = 0n): Promise<LifecycleMembersResponse> {
    return this.#call(url, 'lifecycleMembers', { about })
  }

  leave(url: string, memberId: bigint): Promise<LifecycleLeaveResponse> {
    return this.#call(url, 'lifecycleLeave', { memberId })
  }

  async permit(
    url: string,
    volumeId: string,
    token: string,
    restore?: PermittedRestore,
    holdsClients = false,
  ): Promise<void> {
    await this.#call(url, 'lifecyclePermit', { volumeId, token, restore, holdsClients }, changeTimeoutMs)
  }

  change(url: string, request: LifecycleChangeRequestInit): Promise<LifecycleChangeResponse> {
    return this.#call(url, 'lifecycleChange', request, changeTimeoutMs)
  }

  async moveLeader(url: string, to: bigint): Promise<void> {
    await this.#call(url, 'lifecycleMoveLeader', { to }, changeTimeoutMs)
  }

  async recover(url: string, memberId: bigint, code: string): Promise<void> {
    await this.#call(url, 'lifecycleRecover', { memberId, code }, changeTimeoutMs)
  }

  async retire(url: string, volumeId: string): Promise<void> {
    await this.#call(url, 'lifecycleRetire', { volumeId }, changeTimeoutMs)
  }

  #call<Name extends CallOf<'lifecycle'>>(
    url: string,
    name: Name,
    request: RequestInitOf<Name>,
    timeoutMs = this.#options.timeoutMs,
  ): Promise<ResponseOf<Name>> {
    const { client, signing } = this.#options
    return sendSignedCall(client, url, name, request, { timeoutMs, signing })
  }
}

/** The public methods of `LifecycleClient`. */
export type Lifecycle = Pick<LifecycleClient, keyof LifecycleClient>
