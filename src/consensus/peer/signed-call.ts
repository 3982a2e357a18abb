/**
 * Signs membership calls with a secret that the members and the controller share.
 *
 * With mutual TLS between members, callers are authenticated before a call is read, and no secret is needed. Without
 * mutual TLS or a secret, anyone who can reach the peer port could remove a member.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { SignedCall } from '../../generated/keelson/lifecycle.ts'
import { RequestError } from '../../rules/errors.ts'

/** The maximum clock skew, which also limits how long a recorded call can be replayed. */
const maxSkewMs = 5 * 60_000

export interface Signing {
  /** If undefined, calls are neither signed nor verified. */
  readonly secret: Buffer | undefined
  readonly wallMs: () => number
}

export function signCall(name: string, body: Buffer, { secret, wallMs }: Signing): Buffer {
  const unixMs = Math.floor(wallMs())
  const mac = secret === undefined ? Buffer.alloc(0) : computeMac(name, body, unixMs, secret)
  return SignedCall.encode({ body, unixMs, mac })
}

/** @throws RequestError `NotAuthorized` */
export function verifyCall(name: string, bytes: Buffer, { secret, wallMs }: Signing): Buffer {
  const { body, unixMs, mac } = SignedCall.decode(bytes)
  if (secret === undefined) return body
  const expected = computeMac(name, body, unixMs, secret)
  const matches = mac.length === expected.length && timingSafeEqual(mac, expected)
  if (!matches || Math.abs(wallMs() - unixMs) > maxSkewMs) throw new RequestError('NotAuthorized')
  return body
}

function computeMac(name: string, body: Buffer, unixMs: number, secret: Buffer): Buffer {
  const time = Buffer.allocUnsafe(8)
  time.writeBigUInt64BE(BigInt(unixMs))
  return createHmac('sha256', secret).update(`${name}\0`).update(time).update(body).digest()
}
