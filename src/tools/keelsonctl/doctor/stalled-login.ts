/** A login needs a quorum, and every other check needs the login. Without it, only the members' metrics can be read. */
import { errorMessage } from '../../../base/error-message.ts'
import { DialError, isTransient } from '../../../client/errors.ts'
import type { Client, ClientOptions } from '../../../client/index.ts'
import { AuthService } from '../../../generated/etcdserverpb/auth.ts'
import { clusterFinding, type Finding } from '../../../operations/doctor/finding.ts'
import { MetricsText } from '../../../operations/metrics/metrics-text.ts'
import { hasReason } from '../../../rules/errors.ts'
import { httpGet, type MemberAccess } from '../shared/member-http.ts'

export interface LoginCheck {
  readonly credentials: ClientOptions['credentials']
  readonly endpoints: readonly string[]
  readonly access: MemberAccess
  readonly timeoutMs: number
}

/** Returns undefined unless a member accepts the login request and cannot complete it. The checks report any other error. */
export async function diagnoseStalledLogin(client: Client, check: LoginCheck): Promise<Finding[] | undefined> {
  const { credentials, endpoints, access, timeoutMs } = check
  if (credentials === undefined) return undefined
  const isStalled = await client
    .call(AuthService.methods.authenticate, { name: credentials.user, password: credentials.password })
    .then(
      () => false,
      (error: Error) =>
        isTransient(error) && !hasReason(error, 'NotSupportedForLearner') && !(error.cause instanceof DialError),
    )
  if (!isStalled) return undefined
  const describe = async (endpoint: string): Promise<string> => {
    const { status, body } = await httpGet(endpoint, '/metrics', access, timeoutMs)
    const hasLeader = status === 200 ? new MetricsText(body).sum('etcd_server_has_leader') : undefined
    if (hasLeader === undefined) return 'responds, but serves no metrics'
    return hasLeader > 0 ? 'responds, and has a leader' : 'responds, and has no leader'
  }
  const members = endpoints.map(async (endpoint) => {
    const state = await describe(endpoint).catch((error: unknown) => `does not respond: ${errorMessage(error)}`)
    return clusterFinding('members', 'note', `${endpoint} ${state}`)
  })
  const quorum = clusterFinding(
    'quorum',
    'critical',
    `the login as ${credentials.user} did not complete. It needs a quorum, and the other checks need the login`,
    'if no member has a leader, see docs/runbooks.md#no-leader; otherwise run the check again with a longer --command-timeout',
  )
  return [quorum, ...(await Promise.all(members))]
}
