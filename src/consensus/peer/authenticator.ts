/**
 * Challenge-response authentication of peer requests, for clusters that have a shared secret.
 *
 * Each process generates a random challenge at startup and includes it in all its responses. A request carries a proof:
 * an HMAC of its path, its body and the receiver's challenge. The proof is therefore useless at any other member or
 * after a restart, and does not depend on clocks. A caller that does not know the challenge yet learns it from a 401
 * response and retries.
 *
 * A member that has no secret, or runs a release without proofs, sends no challenge in its responses. Only such a
 * member may send requests without a proof, and only until it starts sending challenges.
 */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import type { Entropy } from '../../platform/io/entropy.ts'
import type { PeerRejection } from './handshake.ts'
import { challengeHeader, proofHeader } from './wire-names.ts'

export interface PeerAuthenticatorOptions {
  /** If undefined, proofs are neither sent nor required. */
  readonly secret: Buffer | undefined
  readonly entropy: Pick<Entropy, 'bytes'>
}

const noBody: Buffer = Buffer.alloc(0)
const rejection: PeerRejection = {
  status: 401,
  text: 'the caller does not prove that it knows the secret of this cluster',
}
/** Comfortably more than the number of peer URLs in any cluster. */
const challengesMax = 1_000

export class PeerAuthenticator {
  readonly #secret: Buffer | undefined
  readonly #ownChallenge: string
  /** The challenges of other members, by URL. */
  readonly #challenges = new Map<string, string>()
  /** Members whose responses show that they do not use proofs. */
  readonly #withoutProofs = new Set<bigint>()

  constructor({ secret, entropy }: PeerAuthenticatorOptions) {
    this.#secret = secret
    this.#ownChallenge = entropy.bytes(16).toString('hex')
  }

  get hasSecret(): boolean {
    return this.#secret !== undefined
  }

  /** Headers to add to every response. */
  get responseHeaders(): Readonly<Record<string, string>> {
    return this.#secret === undefined ? {} : { [challengeHeader]: this.#ownChallenge }
  }

  /** Headers to add to a request to `url`. Pass `body` only if it is not streamed. */
  requestHeaders(url: string, path: string, body = noBody): Readonly<Record<string, string>> {
    const challenge = this.#challenges.get(url)
    if (this.#secret === undefined || challenge === undefined) return {}
    return { [proofHeader]: computeProof(this.#secret, challenge, path, body).toString('hex') }
  }

  /**
   * Records the challenge in a response from `url`. `from` is the member known to be at that URL.
   * @returns true if a request that was rejected for lack of a proof can now be retried with one
   */
  recordChallenge(
    url: string,
    { statusCode, headers }: Pick<IncomingMessage, 'statusCode' | 'headers'>,
    from?: bigint,
  ): boolean {
    const challenge = headers[challengeHeader]
    if (typeof challenge !== 'string') {
      // Only a successful upgrade counts. Any other response may come from a proxy or from a process that is not a
      // member yet.
      if (from !== undefined && statusCode === 101) this.#withoutProofs.add(from)
      return false
    }
    if (from !== undefined) this.#withoutProofs.delete(from)
    const isNew = this.#challenges.get(url) !== challenge
    if (this.#challenges.size >= challengesMax) this.#challenges.clear()
    this.#challenges.set(url, challenge)
    return isNew && statusCode === rejection.status && this.#secret !== undefined
  }

  /**
   * Returns the reason to reject a request, or undefined if its proof is valid or not required. `from` is 0n for a
   * non-member.
   */
  checkProof(path: string, headers: IncomingHttpHeaders, from: bigint, body = noBody): PeerRejection | undefined {
    if (this.#secret === undefined) return undefined
    const proof = headers[proofHeader]
    if (typeof proof !== 'string') return this.#withoutProofs.has(from) ? undefined : rejection
    const given = Buffer.from(proof, 'hex')
    const expected = computeProof(this.#secret, this.#ownChallenge, path, body)
    return given.length === expected.length && timingSafeEqual(given, expected) ? undefined : rejection
  }
}

function computeProof(secret: Buffer, challenge: string, path: string, body: Buffer): Buffer {
  const digest = createHash('sha256').update(body).digest()
  return createHmac('sha256', secret).update(`peer\0${challenge}\0${path}\0`).update(digest).digest()
}
