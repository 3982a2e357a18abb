/** The login with which root inspects a member that has no quorum. An ordinary login is a write, and so times out there. */

import { isTransient } from '../../../client/errors.ts'
import type { CallOptions, Client } from '../../../client/index.ts'
import { AuthService } from '../../../generated/etcdserverpb/auth.ts'
import { hasReason } from '../../../rules/errors.ts'
import type { Session } from './session.ts'

/** The member first tries to catch up for an election timeout, which is five seconds between regions. */
const timeoutMsMin = 10_000

/**
 * Returns a token for that member. Returns undefined if the command has no login, or if the member does not
 * complete this one either: etcd treats the request as an ordinary login.
 * @throws RequestError if the member rejects the password, or the user lacks the root role
 */
export async function logInForRescue(
  session: Session,
  client: Client,
  options: Pick<CallOptions, 'endpoint' | 'signal'>,
): Promise<string | undefined> {
  const { credentials } = await session.clientOptions()
  if (credentials === undefined) return undefined
  const request = { name: credentials.user, password: credentials.password, forRescue: true }
  const timeoutMs = Math.max(session.globals['command-timeout'], timeoutMsMin)
  try {
    return (await client.call(AuthService.methods.authenticate, request, { ...options, timeoutMs })).token
  } catch (error) {
    if (isTransient(error) || hasReason(error, 'AuthNotEnabled')) return undefined
    throw error
  }
}
