/** Decides whether to accept a peer request. Applies the rules of `handshake.ts`, and counts and logs rejections. */
import type { IncomingMessage } from 'node:http'
import { hexId } from '../../base/bytes.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { PeerAuthenticator } from './authenticator.ts'
import { type DirectoryRules, directoryMismatch } from './directory-claim.ts'
import {
  checkHandshake,
  clusterMismatch,
  type ExpectedProcess,
  type Handshake,
  memberMismatch,
  type PeerIdentity,
  type PeerRejection,
  processMismatch,
  removedMember,
} from './handshake.ts'
import type { PeerStats } from './peer-stats.ts'

export interface PeerAdmissionOptions {
  readonly self: PeerIdentity
  readonly proofs: PeerAuthenticator
  readonly log: Logger
  readonly unidentified: PeerStats
  readonly isRemoved: (id: bigint) => boolean
  readonly directories: DirectoryRules | undefined
  readonly isThisProcess: (expected: ExpectedProcess) => boolean
}

export class PeerAdmission {
  readonly #options: PeerAdmissionOptions

  constructor(options: PeerAdmissionOptions) {
    this.#options = options
  }

  /** Returns the reason to reject a member, or undefined if it is admitted. */
  #checkMember(handshake: Handshake): PeerRejection | undefined {
    const { self, log, unidentified, isRemoved, isThisProcess, directories } = this.#options
    // This is routine after a restart. It comes first, because a process of another cluster must not report a removal.
    if (handshake.expected !== undefined && !isThisProcess(handshake.expected)) return processMismatch
    const rejection = checkHandshake(handshake, self, isRemoved)
    const { memberId, directory } = handshake
    const isForThisMember = rejection === undefined || rejection === removedMember
    if (isForThisMember && directory !== undefined && directories?.rejects(memberId, directory)) {
      unidentified.receiveFailures++
      return directoryMismatch
    }
    if (rejection === undefined) return undefined
    unidentified.receiveFailures++
    // A member is added before its process learns of that, so the peers of a joining process always call too early.
    const level = self.clusterId === 0n ? 'debug' : 'warn'
    log[level](rejection === clusterMismatch ? 'request cluster ID mismatch' : 'rejected a peer request', {
      'remote-peer-id': hexId(handshake.memberId),
      'remote-cluster-id': hexId(handshake.clusterId),
      'local-cluster-id': hexId(self.clusterId),
      error: rejection.text,
    })
    return rejection
  }

  /**
   * Returns the reason to reject a stream or snapshot request. Also verifies the proof in its headers
   * (`authenticator.ts`).
   */
  checkMemberRequest(handshake: Handshake, { url = '', headers }: IncomingMessage): PeerRejection | undefined {
    const { proofs, directories } = this.#options
    const { memberId, directory } = handshake
    const rejection = this.#checkMember(handshake)
    if (rejection !== undefined && rejection !== directoryMismatch) return rejection
    // A mismatch can make this member exit, so it counts only with a proof.
    const unproven = proofs.checkProof(url, headers, memberId)
    if (unproven !== undefined) return unproven
    if (rejection !== undefined && directory !== undefined) directories?.onRejected(memberId, directory)
    return rejection
  }

  /** Returns the reason to reject a call. If `from` is 'anyone', the caller does not have to be a member yet. */
  checkCall(handshake: Handshake, from: 'members' | 'anyone'): PeerRejection | undefined {
    if (handshake.memberId !== 0n && handshake.clusterId !== 0n) return this.#checkMember(handshake)
    if (from === 'members') return { status: 403, text: 'only members may call this' }
    return handshake.to === 0n || handshake.to === this.#options.self.memberId ? undefined : memberMismatch
  }
}

/** Splits a request's URL into path and query. */
export function parseRequestUrl(request: IncomingMessage): { pathname: string; query: URLSearchParams } {
  const [pathname = '', query = ''] = (request.url ?? '').split('?', 2)
  return { pathname, query: new URLSearchParams(query) }
}
