/** The cluster membership API. */

import { ClusterService, type Member } from '../generated/etcdserverpb/cluster.ts'
import { checkArgument, checkOptions, must } from './arguments.ts'
import { type Header, headerOrDefault } from './header.ts'
import { wireId } from './keys.ts'
import { type CallOptions, callRules } from './options.ts'
import type { Transport } from './transport.ts'

export type { Member } from '../generated/etcdserverpb/cluster.ts'

export interface Members {
  /** Its `revision` is always 0. */
  readonly header: Header
  /** Sorted by id. A member that has not started yet has an empty name and no client URLs. */
  readonly members: readonly Member[]
}

/** Lists and changes the members of the cluster. */
export class Cluster {
  readonly #transport: Transport

  constructor(transport: Transport) {
    this.#transport = transport
  }

  /** @param options `serializable`: return the contacted member's local view without consulting a quorum */
  async list(options: { readonly serializable?: boolean | undefined } & CallOptions = {}): Promise<Members> {
    checkOptions('cluster.list', options, { serializable: must.boolean, ...callRules })
    const request = { linearizable: options.serializable !== true }
    return toMembers(await this.#transport.call(ClusterService.methods.memberList, request, options))
  }

  async add(
    peerUrls: readonly string[],
    options: { readonly learner?: boolean | undefined } & CallOptions = {},
  ): Promise<Members & { readonly member: Member | undefined }> {
    checkOptions('cluster.add', options, { learner: must.boolean, ...callRules })
    checkArgument('peerUrls', peerUrls, must.strings)
    const request = { peerUrls, isLearner: options.learner }
    const response = await this.#transport.call(ClusterService.methods.memberAdd, request, options)
    return { ...toMembers(response), member: response.member }
  }

  async remove(id: bigint, options: CallOptions = {}): Promise<Members> {
    checkOptions('cluster.remove', options, callRules)
    return toMembers(
      await this.#transport.call(ClusterService.methods.memberRemove, { id: wireId('member', id) }, options),
    )
  }

  async update(id: bigint, peerUrls: readonly string[], options: CallOptions = {}): Promise<Members> {
    checkOptions('cluster.update', options, callRules)
    checkArgument('peerUrls', peerUrls, must.strings)
    return toMembers(
      await this.#transport.call(ClusterService.methods.memberUpdate, { id: wireId('member', id), peerUrls }, options),
    )
  }

  /**
   * Promotes a learner to a voter.
   * @throws RequestError LearnerNotReady if the learner has not caught up
   */
  async promote(id: bigint, options: CallOptions = {}): Promise<Members> {
    checkOptions('cluster.promote', options, callRules)
    return toMembers(
      await this.#transport.call(ClusterService.methods.memberPromote, { id: wireId('member', id) }, options),
    )
  }

  /**
   * Replaces the endpoints with the cluster's current client URLs. Learners are excluded because they reject most
   * calls.
   */
  async syncEndpoints(options: CallOptions = {}): Promise<readonly string[]> {
    checkOptions('cluster.syncEndpoints', options, callRules)
    const { members } = await this.list(options)
    const endpoints = members.filter(({ isLearner }) => !isLearner).flatMap(({ clientUrls }) => clientUrls)
    if (endpoints.length > 0) this.#transport.setEndpoints(endpoints)
    return this.#transport.endpoints
  }
}

function toMembers({ header, members }: { header: Header | undefined; members: readonly Member[] }): Members {
  return { header: headerOrDefault(header), members }
}
