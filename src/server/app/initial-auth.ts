/**
 * Implements `--initial-root-password-file` and the image's `ETCD_ROOT_PASSWORD`: a new cluster serves no client until
 * authentication is enabled.
 *
 * "New" is derived from the replicated state, so it holds on every member and across a crash: while the client ports are closed,
 * nobody can write the first key. An existing cluster keeps serving, whatever is wrong with the file.
 *
 * Members may run the steps concurrently, and so may the controller. A step that another has done already fails without effect.
 */
import { BrokenInvariant } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import { AuthUserAddRequest } from '../../generated/etcdserverpb/auth.ts'
import { type Clock, sleep } from '../../platform/io/clock.ts'
import { findPasswordProblem, findPasswordWarning, passwordFileBytesMax } from '../../platform/io/password-text.ts'
import type { Passwords } from '../../platform/io/passwords.ts'
import { readText } from '../../platform/io/text-file.ts'
import { trimSecret } from '../../platform/kubernetes/member-pod.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { Recording } from '../../protocols/api/calls/recorded.ts'
import { memberItself } from '../../resources/clients.ts'
import { rootName } from '../../state/auth/auth-store.ts'
import { defaultRevisionBump } from '../../state/mvcc/types/revision-bump.ts'
import type { Config } from '../config/config.ts'
import type { Host } from '../member/host.ts'
import type { Member } from '../member/member.ts'
import { type AccessRequest, changeAccess } from './access-calls.ts'

export interface InitialAuthOptions {
  readonly config: Pick<Config, 'initialRootPasswordFile' | 'initialRootPassword' | 'managed'>
  readonly host: Pick<Host, 'running'>
  readonly passwords: Passwords
  readonly recording: Recording
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
}

const retryMs = 500
const firstRevision = 1

/** The log fields that say where the password is set, or undefined if it is not. */
function passwordSource({ initialRootPasswordFile: file, initialRootPassword }: InitialAuthOptions['config']) {
  if (file !== '') return { file }
  return initialRootPassword ? { variable: 'ETCD_ROOT_PASSWORD' } : undefined
}

function readPassword({
  initialRootPasswordFile: file,
  initialRootPassword = '',
}: InitialAuthOptions['config']): string {
  return file === '' ? initialRootPassword : trimSecret(readText(file, passwordFileBytesMax))
}

/** True while the client ports must stay closed. A replica takes its authentication from its source. */
export function awaitsInitialAuth({ config, host }: Pick<InitialAuthOptions, 'config' | 'host'>): boolean {
  if (passwordSource(config) === undefined) return false
  const member = host.running
  if (member === undefined) return true
  // A restore under the controller raises the revision, and marks it as compacted.
  const { compactRevision, rowBytes } = member.machine.store
  const restoredRevision = config.managed && compactRevision >= defaultRevisionBump ? compactRevision : firstRevision
  // A store that has never held a key remains new after a skip of revisions. Any other store keeps the rows of its latest write.
  const isUnwrittenCopy = member.machine.membership.origin.sourceRevision === firstRevision && rowBytes === 0
  return !member.auth.enabled && member.acceptsWrites && (member.revision <= restoredRevision || isUnwrittenCopy)
}

/** Resolves when the member may serve clients, or when `signal` aborts. Call it once the member has caught up. */
export async function enableInitialAuth(options: InitialAuthOptions): Promise<void> {
  const { config, host, clock, logger, signal } = options
  let lastProblem = ''
  while (awaitsInitialAuth(options) && !signal.aborted) {
    try {
      if (host.running !== undefined) await takeSteps(host.running, options)
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error
      const problem = errorMessage(error)
      if (problem !== lastProblem && awaitsInitialAuth(options)) {
        logger.warn('serving no clients until authentication is enabled', { ...passwordSource(config), error })
      }
      lastProblem = problem
    }
    if (awaitsInitialAuth(options)) await sleep(clock, retryMs, signal)
  }
  const source = passwordSource(config)
  // The controller enables the authentication of an existing cluster.
  if (source === undefined || config.managed || signal.aborted || host.running?.auth.enabled !== false) return
  logger.warn('authentication is disabled, so clients need no login: the root password applies only to a new cluster', {
    ...source,
    advice: "give the clients their logins, then run 'keelsonctl user add root' and 'keelsonctl auth enable'",
  })
}

async function takeSteps(member: Member, { config, passwords, recording, logger }: InitialAuthOptions): Promise<void> {
  const password = readPassword(config)
  if (password === '') throw new Error('the password file is empty')
  const { auth } = member.machine
  const requester = { client: memberItself, isWanted: () => true }
  const change = (request: AccessRequest): Promise<unknown> => changeAccess(member, request, memberItself, recording)
  const root = auth.user(rootName)
  if (root === undefined) {
    const problem = findPasswordProblem(password)
    const warning = findPasswordWarning(password)
    if (problem !== undefined) throw new Error(`the password ${problem}`)
    if (warning !== undefined) logger.warn(`the password of root ${warning}`, passwordSource(config))
    const hashedPassword = Buffer.from(await passwords.hash(password, requester)).toString('base64')
    if (auth.user(rootName) !== undefined) return
    await change({ case: 'authUserAdd', value: AuthUserAddRequest.create({ name: rootName, hashedPassword }) })
  } else if (!(await passwords.matches(password, root.password.toString('latin1'), requester))) {
    throw new Error('the user root already has another password: write that one to the file or the variable')
  }
  if (auth.permissionsOf(rootName) === undefined) await change({ case: 'authRoleAdd', value: { name: rootName } })
  await change({ case: 'authUserGrantRole', value: { user: rootName, role: rootName } })
  await change({ case: 'authEnable', value: {} })
}
