/**
 * Keeps the cluster's users, roles and quotas as the release declares them. A pass reads the Secrets and the cluster, plans with
 * `operations/access`, and applies the plan through the leader's peer port. Passwords are checked and hashed here, so that none
 * leaves this process. A pass runs next to the membership loop, and never delays it.
 */
import { createHash } from 'node:crypto'
import { BrokenInvariant } from '../../../base/assert.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { formatName } from '../../../base/format-key.ts'
import type { AccessClient } from '../../../consensus/peer/access-client.ts'
import type { LifecycleAccessResponse } from '../../../generated/keelson/lifecycle.ts'
import { QuotaLimits } from '../../../generated/keelson/quota.ts'
import { applyPlan } from '../../../operations/access/apply.ts'
import { isEmpty, rootName } from '../../../operations/access/declaration.ts'
import {
  type Change,
  describeChange,
  describeObject,
  type PasswordCheck,
  planAccess,
} from '../../../operations/access/plan.ts'
import { type AccessCommand, type AccessState, needsPasswordOf } from '../../../operations/access/state.ts'
import { findPasswordProblem, findPasswordWarning } from '../../../platform/io/password-text.ts'
import { type Passwords, passwordBytesMax } from '../../../platform/io/passwords.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { memberItself } from '../../../resources/clients.ts'
import type { Condition, Notice } from '../actions.ts'
import type { Kube, KubeSecrets, KubeSet } from '../kube.ts'
import { metadataKeys } from '../membership-map.ts'
import { type AccessRecord, type ReleaseAccess, readAccessRecord, readReleaseAccess } from './release-access.ts'
import { recordRootLogin } from './root-password.ts'
import { type SharedFiles, UserSecrets, type UserSecretsOptions } from './user-secrets.ts'

export interface AccessKeeperOptions extends UserSecretsOptions {
  readonly kube: KubeSecrets & Pick<Kube, 'cached' | 'readSet' | 'annotateSet' | 'postEvent'>
  readonly members: Pick<AccessClient, 'read' | 'change'>
  readonly openPasswords: (cost: number) => Passwords
  readonly logger: Logger
  /** False once this controller has lost the lease. Its pass must not undo what the next one applies. */
  readonly isLeading: () => boolean
  /** Called when `condition` changes. */
  readonly onChange: () => void
}

/** A password, or why the Secret gives none. */
type Login = string | { readonly problem: string }

/** Bounds how soon a changed Secret, or a change by hand, is noticed. Secrets cannot be watched by name together. */
const passIntervalMs = 10_000
/** An election, or a leader of an earlier release during an upgrade, is no reason for a warning. */
const patienceMs = 120_000
const requester = { client: memberItself, isWanted: () => true }

export class AccessKeeper {
  readonly #options: AccessKeeperOptions
  readonly #secrets: UserSecrets
  #passwords: { readonly cost: number; readonly threads: Passwords } | undefined
  #running: Promise<void> | undefined
  /** When the last pass began, and what it saw. */
  #last: { readonly atMs: number; readonly inputs: string } | undefined
  /** Set while the controller bootstraps a cluster, until a pass has recorded that. */
  #isNewCluster = false
  /** A digest of the declaration and passwords that the cluster last agreed with. */
  #synced: string | undefined
  #unreachableSinceMs: number | undefined
  #hasFailed = false
  #condition: Condition | undefined

  constructor(options: AccessKeeperOptions) {
    this.#options = options
    this.#secrets = new UserSecrets(options)
  }

  /** Undefined if the release declares nothing. */
  get condition(): Condition | undefined {
    return this.#condition
  }

  /**
   * Starts a pass if one is due, and returns the pass that is running. It rejects only on a bug.
   * @param isBootstrapping true if the controller has permitted a new cluster. A new StatefulSet may reuse old volumes.
   */
  reconcile(leaderUrl: string | undefined, isBootstrapping = false): Promise<void> {
    const { kube, clock } = this.#options
    const { set } = kube.cached()
    if (set === undefined || set.deleting || (set.annotations[metadataKeys.paused] ?? 'false') !== 'false')
      return Promise.resolve()
    this.#isNewCluster ||= isBootstrapping
    const inputs = `${leaderUrl} ${this.#isNewCluster} ${set.annotations[metadataKeys.access]}`
    const now = { atMs: clock.monotonicMs(), inputs }
    if (
      this.#running === undefined &&
      (this.#last?.inputs !== now.inputs || now.atMs - this.#last.atMs >= passIntervalMs)
    ) {
      this.#last = now
      this.#running = this.#pass(set, leaderUrl).finally(() => {
        this.#running = undefined
      })
    }
    return this.#running ?? Promise.resolve()
  }

  async close(): Promise<void> {
    await this.#passwords?.threads.close()
  }

  async #pass(cached: KubeSet, leaderUrl: string | undefined): Promise<void> {
    const { kube, clock } = this.#options
    const isNew = this.#isNewCluster
    try {
      // The cache may lack this controller's latest record.
      const set = this.#readDeclaration(cached) && (await kube.readSet())
      const release = set && this.#readDeclaration(set)
      if (set !== undefined && release !== undefined) await this.#sync(set, release, leaderUrl, isNew)
      if (isNew) this.#isNewCluster = false
      this.#unreachableSinceMs = undefined
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error
      this.#unreachableSinceMs ??= clock.monotonicMs()
      this.#options.logger.info('cannot compare the declared users and quotas with the cluster; retrying', { error })
      if (clock.monotonicMs() - this.#unreachableSinceMs >= patienceMs)
        this.#report('False', 'NotApplied', errorMessage(error))
    }
  }

  /** Returns undefined if there is nothing to do. */
  #readDeclaration(set: KubeSet): ReleaseAccess | undefined {
    try {
      const release = readReleaseAccess(set)
      if (release !== undefined && (!isEmpty(release.declaration) || readAccessRecord(set) !== undefined))
        return release
      this.#condition = undefined
    } catch (error) {
      this.#report('False', 'InvalidDeclaration', `nothing is applied, because ${errorMessage(error)}`)
    }
    return undefined
  }

  async #sync(set: KubeSet, release: ReleaseAccess, leaderUrl: string | undefined, isNew: boolean): Promise<void> {
    const { kube, members, isLeading } = this.#options
    const { declaration } = release
    let record = readAccessRecord(set)
    const save = async (next: AccessRecord): Promise<AccessRecord> => {
      if (JSON.stringify(next) !== JSON.stringify(record))
        await kube.annotateSet({ [metadataKeys.accessRecord]: JSON.stringify(next) })
      return next
    }
    record = await save({ ...record, ...(isNew && { managesRoot: true, ownsLedger: true }) })
    const logins = await this.#readLogins(release, record)
    const generated = [...release.secrets].flatMap(([user, { name, generate }]) =>
      generate && (typeof logins.get(user) === 'string' || record?.generated?.includes(name)) ? [name] : [],
    )
    record = await save({ ...record, generated })
    if (leaderUrl === undefined) {
      const problems = [...logins].flatMap(([user, login]) =>
        typeof login === 'string' ? [] : [`user ${formatName(user)}: ${login.problem}`],
      )
      return problems.length > 0
        ? this.#report('False', 'NotApplied', problems.join('; '))
        : this.#report('Unknown', 'NoLeader')
    }
    const cluster = await members.read(leaderUrl)
    if (cluster.isReplica) return this.#report('Unknown', 'Replica', 'a replica takes its users from its source')

    const threads = await this.#threadsFor(cluster.bcryptCost)
    const hashes = new Map(cluster.users.map(({ name, password }) => [name.toString(), password.toString('latin1')]))
    const passwords = new Map<string, PasswordCheck>()
    for (const [user, login] of logins) {
      const hash = hashes.get(user)
      if (typeof login !== 'string') passwords.set(user, login)
      else
        passwords.set(
          user,
          hash && (await threads.matches(login, hash, requester)) ? 'matches' : checkNewPassword(login),
        )
    }
    const password = logins.get(rootName)
    if (typeof password === 'string') {
      record = await save(
        recordRootLogin(record, {
          hash: hashes.get(rootName),
          password,
          matches: passwords.get(rootName) === 'matches',
        }),
      )
      if (record.managesRoot !== true) passwords.set(rootName, { problem: describeMismatch(release) })
    }

    const leftovers = record.ownsLedger ? 'remove' : 'release'
    const plan = planAccess({ declaration, state: toState(cluster), passwords, leftovers })
    const execute = async (command: AccessCommand): Promise<unknown> => {
      const request = await withHash(command, logins, threads)
      if (!isLeading()) throw new Error('the controller has lost its lease')
      return members.change(leaderUrl, request)
    }
    // Another release's entries leave the ledger before this release adds any, so that the two are never confused.
    const inherited = record.ownsLedger ? [] : plan.changes.filter(({ action }) => action === 'release')
    if (inherited.length > 0) {
      const { failures } = await applyPlan({ ...plan, setup: [], changes: inherited }, execute)
      if (failures.length > 0) throw new Error(failures.join('; '))
      const list = inherited.map(describeObject).join(', ')
      this.#postEvent(
        'Warning',
        'AccessApplied',
        `an earlier release declared ${list}. They stay until you delete them`,
      )
    }
    await save({ ...record, ownsLedger: true })
    const changes = plan.changes.filter((change) => !inherited.includes(change))
    const { applied, failures } = await applyPlan({ ...plan, changes }, execute)
    const inputs = createHash('sha256')
      .update(JSON.stringify([set.annotations[metadataKeys.access], [...logins]]))
      .digest('hex')
    this.#reportChanges(applied, inputs === this.#synced)
    // A change can lose a race with a member that creates root, or with an election. The next pass plans again.
    const isFirstFailure = failures.length > 0 && !this.#hasFailed
    this.#hasFailed = failures.length > 0
    if (isFirstFailure) return this.#options.logger.info('cannot apply a declared change; retrying', { failures })
    const problems = [...plan.problems.map(({ user, text }) => `user ${formatName(user)}: ${text}`), ...failures]
    this.#synced = problems.length === 0 ? inputs : undefined
    if (problems.length > 0) this.#report('False', 'NotApplied', problems.join('; '))
    else this.#report('True', 'Synced', [...plan.kept, ...listWarnings(release, logins)].join('; '))
  }

  async #readLogins(
    { declaration, secrets, connection }: ReleaseAccess,
    record: AccessRecord,
  ): Promise<Map<string, Login>> {
    const logins = new Map<string, Login>()
    let shared: Promise<SharedFiles> | undefined
    const readShared = (): Promise<SharedFiles> => {
      shared ??= this.#secrets.readShared(connection)
      return shared
    }
    for (const [name, { login }] of declaration.users) {
      const secret = secrets.get(name)
      if (secret === undefined) continue
      const owner = {
        name,
        secret,
        usesCertificate: login === 'certificate',
        wasGenerated: record.generated?.includes(secret.name) === true,
      }
      try {
        const password = await this.#secrets.reconcile(owner, readShared)
        if (password !== undefined) logins.set(name, checkPassword(password, secret.name))
      } catch (error) {
        if (error instanceof BrokenInvariant) throw error
        logins.set(name, { problem: errorMessage(error) })
      }
    }
    return logins
  }

  /** The threads remember each password that matched, so a pass without changes runs no bcrypt. */
  async #threadsFor(cost: number): Promise<Passwords> {
    if (this.#passwords?.cost !== cost) {
      await this.close()
      this.#passwords = { cost, threads: this.#options.openPasswords(cost) }
    }
    return this.#passwords.threads
  }

  /** @param isRevert true if neither the declaration nor a Secret has changed, so the cluster must have */
  #reportChanges(changes: readonly Change[], isRevert: boolean): void {
    if (changes.length === 0) return
    const list = changes.map(describeChange).join('. ')
    if (isRevert) this.#postEvent('Warning', 'AccessReverted', `the cluster had departed from the declaration: ${list}`)
    else this.#postEvent('Normal', 'AccessApplied', list)
  }

  #report(status: Condition['status'], reason: string, message = ''): void {
    const before = this.#condition
    if (before?.status === status && before.reason === reason && before.message === message) return
    this.#condition = { type: 'AccessSynced', status, reason, message }
    if (status === 'False') this.#postEvent('Warning', 'AccessFailed', message)
    this.#options.onChange()
  }

  #postEvent(type: Notice['type'], reason: Notice['reason'], message: string): void {
    this.#options.logger[type === 'Warning' ? 'warn' : 'info'](message, { reason })
    this.#options.kube.postEvent({ type, reason, message })
  }
}

function checkNewPassword(password: string): PasswordCheck {
  const problem = findPasswordProblem(password)
  return problem === undefined ? 'differs' : { problem: `the password in its Secret ${problem}` }
}

function listWarnings({ declaration }: ReleaseAccess, logins: ReadonlyMap<string, Login>): string[] {
  const ofPasswords = [...logins].flatMap(([user, login]) => {
    const warning = typeof login === 'string' ? findPasswordWarning(login) : undefined
    return warning === undefined ? [] : [`user ${formatName(user)}: the password in its Secret ${warning}`]
  })
  return [...declaration.warnings, ...ofPasswords]
}

function checkPassword(password: string, secret: string): Login {
  const subject = `the password in the Secret ${secret}`
  // Decoding replaces invalid bytes with U+FFFD, and UTF-16 text has NUL bytes.
  if (password.includes('\ufffd') || password.includes('\0')) return { problem: `${subject} is not UTF-8 text` }
  if (Buffer.byteLength(password) > passwordBytesMax)
    return { problem: `${subject} is longer than ${passwordBytesMax} bytes` }
  return password
}

function describeMismatch({ secrets }: ReleaseAccess): string {
  const secret = `the Secret ${secrets.get(rootName)?.name}`
  return `it had another password than ${secret} before the controller managed it, and keeps that password. Write it, or a new one, to the Secret`
}

function toState({ enabled, users, roles, quotas }: LifecycleAccessResponse): AccessState {
  return {
    enabled,
    users: new Map(
      users.map(({ name, roles, options }) => [
        name.toString(),
        { roles, acceptsPassword: options?.noPassword !== true },
      ]),
    ),
    roles: new Map(roles.map(({ name, keyPermission }) => [name.toString(), keyPermission])),
    quotas: new Map(quotas.map(({ prefix, limits }) => [prefix, limits ?? QuotaLimits.create({})])),
  }
}

async function withHash(
  command: AccessCommand,
  logins: ReadonlyMap<string, Login>,
  threads: Passwords,
): Promise<AccessCommand> {
  const password = logins.get(needsPasswordOf(command) ?? '')
  if (typeof password !== 'string') return command
  const hashedPassword = Buffer.from(await threads.hash(password, requester)).toString('base64')
  return { ...command, value: Object.assign({ hashedPassword }, command.value) } as AccessCommand
}
