/** A client for the lifecycle service at a peer URL, used by the controller and by members. */
import {
  LifecycleChangeRequest,
  type LifecycleChangeRequestInit,
  LifecycleChangeResponse,
  LifecycleLeaveRequest,
  LifecycleLeaveResponse,
  LifecycleMembersRequest,
  LifecycleMembersResponse,
  LifecycleMoveLeaderRequest,
  LifecyclePermitRequest,
  LifecycleRecoverRequest,
  LifecycleRetireRequest,
  LifecycleStatusRequest,
  LifecycleStatusResponse,
  type PermittedRestore,
} from '../../generated/keelson/lifecycle.ts'
import type { PeerClient } from './peer-client.ts'
import { type Signing, signCall } from './signed-call.ts'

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

  async status(url: string): Promise<LifecycleStatusResponse> {
    return LifecycleStatusResponse.decode(await this.#query(url, 'lifecycleStatus', LifecycleStatusRequest.encode({})))
  }

  /**
   * A linearizable read of the membership.
   * @param about the member id to query, or 0n for none
   */
  async members(url: string, about = 0n): Promise<LifecycleMembersResponse> {
    const body = LifecycleMembersRequest.encode({ about })
    return LifecycleMembersResponse.decode(await this.#query(url, 'lifecycleMembers', body))
  }

  async leave(url: string, memberId: bigint): Promise<LifecycleLeaveResponse> {
    const body = LifecycleLeaveRequest.encode({ memberId })
    return LifecycleLeaveResponse.decode(await this.#query(url, 'lifecycleLeave', body))
  }

  async permit(
    url: string,
    volumeId: string,
    token: string,
    restore?: PermittedRestore,
    holdsClients = false,
  ): Promise<void> {
    await this.#command(
      url,
      'lifecyclePermit',
      LifecyclePermitRequest.encode({ volumeId, token, restore, holdsClients }),
    )
  }

  async change(url: string, request: LifecycleChangeRequestInit): Promise<LifecycleChangeResponse> {
    const response = await this.#command(url, 'lifecycleChange', LifecycleChangeRequest.encode(request))
    return LifecycleChangeResponse.decode(response)
  }

  async moveLeader(url: string, to: bigint): Promise<void> {
    await this.#command(url, 'lifecycleMoveLeader', LifecycleMoveLeaderRequest.encode({ to }))
  }

  async recover(url: string, memberId: bigint, code: string): Promise<void> {
    await this.#command(url, 'lifecycleRecover', LifecycleRecoverRequest.encode({ memberId, code }))
  }

  async retire(url: string, volumeId: string): Promise<void> {
    await this.#command(url, 'lifecycleRetire', LifecycleRetireRequest.encode({ volumeId }))
  }

  #query(url: string, name: string, body: Buffer): Promise<Buffer> {
    const { client, signing, timeoutMs } = this.#options
    return client.call(url, name, signCall(name, body, signing), { timeoutMs, idempotent: true })
  }

  #command(url: string, name: string, body: Buffer): Promise<Buffer> {
    const { client, signing } = this.#options
    return client.call(url, name, signCall(name, body, signing), { timeoutMs: changeTimeoutMs })
  }
}

/** The public methods of `LifecycleClient`. */
export type Lifecycle = Pick<LifecycleClient, keyof LifecycleClient>
