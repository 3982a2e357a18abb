/**
 * Keeps the cluster's users, roles and quotas as the release declares them. A pass observes the Secrets and the cluster, decides in
 * `plan-pass.ts`, and acts through the leader's peer port. A pass runs next to the membership loop, and never delays it.
 *
 * A restored cluster serves no client until a pass ends its hold. The hold outlasts a failure that a retry may solve. It does not
 * wait for an operator, because one application's missing Secret must not keep all others from recovering.
 */
import { createHash } from 'node:crypto'
import { BrokenInvariant } from '../../../base/assert.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { formatName } from '../../../base/format-key.ts'
import type { AccessClient } from '../../../consensus/peer/access-client.ts'
import { type ApplyResult, applyPlan } from '../../../operations/access/apply.ts'
import { type Change, describeChange, describeObject } from '../../../operations/access/change.ts'
import { rootName } from '../../../operations/access/declaration.ts'
import { type AccessCommand, needsPasswordOf } from '../../../operations/access/state.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { restoreHoldRole } from '../../../rules/reserved-roles.ts'
import type { Condition, Notice } from '../model/actions.ts'
import type { Kube, KubeDeclarations, KubeSecrets, KubeSet } from '../model/kube.ts'
import { metadataKeys } from '../model/membership-map.ts'
import { Logins, type LoginsOptions } from './logins.ts'
import { isHeld, listHashes, type ObservedAccess, type PassPlan, planPass } from './plan-pass.ts'
import {
  type AccessRecord,
  InvalidAccess,
  managesAccess,
  type ReleaseAccess,
  readAccessRecord,
  readReleaseAccess,
} from './release-access.ts'

export interface AccessKeeperOptions extends LoginsOptions {
  readonly kube: KubeSecrets & KubeDeclarations & Pick<Kube, 'cached' | 'readSet' | 'annotateSet' | 'postEvent'>
  readonly members: Pick<AccessClient, 'read' | 'change'>
  readonly logger: Logger
  readonly namespace: string
  readonly statefulSet: string
  /** False once this controller has lost the lease. Its pass must not undo what the next one applies. */
  readonly isLeading: () => boolean
  /** Called when `condition` changes. */
  readonly onChange: () => void
}

interface Declared {
  readonly release: ReleaseAccess
  readonly record: AccessRecord | undefined
}

/** Bounds how soon a changed Secret, or a change by hand, is noticed. */
const passIntervalMs = 10_000
/** An election or an upgrade is no reason for a warning. */
const patienceMs = 120_000
const reportedItemsMax = 20
const endHold: AccessCommand = { case: 'authRoleDelete', value: { role: restoreHoldRole } }

export class AccessKeeper {
  readonly #options: AccessKeeperOptions
  readonly #logins: Logins
  /** The declaration, and the annotations for which it was read. */
  #loaded: { readonly version: string; readonly release: ReleaseAccess } | undefined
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
  /** The annotations for which a pass has last reached a verdict. */
  #judgedVersion: string | undefined

  constructor(options: AccessKeeperOptions) {
    this.#options = options
    this.#logins = new Logins(options)
  }

  /** Undefined if the release declares nothing. */
  get condition(): Condition | undefined {
    return this.#condition
  }

  /** Like `condition`, but `Pending` until a pass has judged the declaration of this StatefulSet. */
  conditionFor(set: KubeSet): Condition | undefined {
    if (set.annotations[metadataKeys.access] === undefined || this.#judgedVersion === readVersion(set))
      return this.#condition
    return { type: 'AccessSynced', status: 'Unknown', reason: 'Pending', message: '' }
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
    const inputs = `${leaderUrl} ${this.#isNewCluster} ${readVersion(set)}`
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
    await this.#logins.close()
  }

  async #pass(cached: KubeSet, leaderUrl: string | undefined): Promise<void> {
    const { clock } = this.#options
    const isNew = this.#isNewCluster
    try {
      const declared = await this.#readDeclared(cached)
      if (declared !== undefined) await this.#sync(declared, leaderUrl, isNew)
      else if (leaderUrl !== undefined) await this.#endHoldWithoutDeclaration(leaderUrl)
      if (isNew) this.#isNewCluster = false
      if (declared === undefined || !this.#hasFailed || this.#condition?.status === 'False') this.#markJudged(cached)
      this.#unreachableSinceMs = undefined
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error
      this.#unreachableSinceMs ??= clock.monotonicMs()
      this.#options.logger.info('cannot compare the declared users and quotas with the cluster; retrying', { error })
      if (clock.monotonicMs() - this.#unreachableSinceMs < patienceMs) return
      this.#report('False', 'NotApplied', errorMessage(error))
      this.#markJudged(cached)
    }
  }

  #markJudged(set: KubeSet): void {
    const version = readVersion(set)
    if (this.#judgedVersion === version) return
    this.#judgedVersion = version
    this.#options.onChange()
  }

  /** Returns undefined if there is nothing to apply. */
  async #readDeclared(cached: KubeSet): Promise<Declared | undefined> {
    try {
      // The cache may lack this controller's latest record.
      const set = (await this.#loadRelease(cached)) && (await this.#options.kube.readSet())
      const release = set && (await this.#loadRelease(set))
      if (set !== undefined && release !== undefined) return { release, record: readAccessRecord(set) }
      this.#condition = undefined
    } catch (error) {
      if (!(error instanceof InvalidAccess)) throw error
      this.#report('False', 'InvalidDeclaration', `nothing is applied: ${error.message}`)
    }
    return undefined
  }

  async #loadRelease(set: KubeSet): Promise<ReleaseAccess | undefined> {
    const annotation = set.annotations[metadataKeys.access]
    const version = readVersion(set)
    // The chart of a replica, or of an earlier release, has no annotation.
    if (annotation === undefined) return undefined
    if (this.#loaded?.version !== version) {
      this.#loaded = { version, release: await readReleaseAccess(annotation, this.#options.kube) }
      this.#logins.invalidate()
    }
    return managesAccess(set, this.#loaded.release) ? this.#loaded.release : undefined
  }

  /** A failure is no condition of a release that declares nothing. */
  async #endHoldWithoutDeclaration(leaderUrl: string): Promise<void> {
    try {
      if (isHeld(await this.#options.members.read(leaderUrl))) await this.#send(leaderUrl, endHold)
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error
      this.#options.logger.info('cannot check whether a restored cluster waits for its users; retrying', { error })
    }
  }

  async #sync(declared: Declared, leaderUrl: string | undefined, isNew: boolean): Promise<void> {
    const { release } = declared
    const { record, polled } = await this.#pollSecrets(declared, isNew)
    if (leaderUrl === undefined) {
      const problems = this.#logins.listProblems()
      return problems.length > 0
        ? this.#report('False', 'NotApplied', summarize(problems))
        : this.#report('Unknown', 'NoLeader')
    }
    const cluster = await this.#options.members.read(leaderUrl)
    if (cluster.isReplica) return this.#report('Unknown', 'Replica', 'a replica takes its users from its source')
    const observed = await this.#observePasswords({ release, record, cluster }, polled)
    const planned = planPass(observed)
    if (!planned.plan.problems.some(({ user }) => user === rootName)) await this.#logins.copyRoot(release)
    this.#reportResult(release, planned, await this.#act(leaderUrl, observed, planned))
  }

  /** Needs no leader: the members of a new cluster start only once root's Secret exists. */
  async #pollSecrets({ release, record: stored }: Declared, isNew: boolean) {
    const record = await this.#save(stored, { ...stored, ...(isNew && { managesRoot: true, ownsLedger: true }) })
    const polled = await this.#logins.poll(release, record)
    const generated = [...release.secrets].flatMap(([user, { name, generate }]) =>
      generate && (this.#logins.passwordOf(user) !== undefined || record.generated?.includes(name)) ? [name] : [],
    )
    return { record: await this.#save(record, { ...record, generated }), polled }
  }

  /** A password from an earlier pass may be outdated, so it is read again before it is set, and before a restored cluster serves. */
  async #observePasswords(
    { release, record, cluster }: Pick<ObservedAccess, 'release' | 'record' | 'cluster'>,
    polled: ReadonlySet<string>,
  ): Promise<ObservedAccess> {
    const compare = () => this.#logins.compare(listHashes(cluster), cluster.bcryptCost)
    const isRestored = isHeld(cluster)
    const doubtful = [...(await compare())].filter(
      ([user, check]) => !polled.has(user) && (isRestored || check === 'differs'),
    )
    await this.#logins.read(
      doubtful.map(([user]) => user),
      release,
      record,
    )
    return { release, record, cluster, checks: await compare(), rootPassword: this.#logins.passwordOf(rootName) }
  }

  async #act(leaderUrl: string, observed: ObservedAccess, { inherited, record, plan }: PassPlan): Promise<ApplyResult> {
    const execute = async (command: AccessCommand) =>
      this.#send(leaderUrl, await this.#withHash(command, observed.cluster.bcryptCost))
    if (inherited.length > 0) {
      const { failures } = await applyPlan({ ...plan, setup: [], changes: inherited }, execute)
      if (failures.length > 0) throw new Error(summarize(failures))
      const list = inherited.map(describeObject).join(', ')
      this.#postEvent(
        'Warning',
        'AccessApplied',
        `an earlier release declared ${list}. They stay until you delete them`,
      )
    }
    await this.#save(observed.record, record)
    const result = await applyPlan(plan, execute)
    const hasAppliedUsers = plan.changes.every((change) => change.kind === 'quota' || result.applied.includes(change))
    if (isHeld(observed.cluster) && hasAppliedUsers && !this.#logins.hasTransientProblem) await execute(endHold)
    return result
  }

  async #withHash(command: AccessCommand, cost: number): Promise<AccessCommand> {
    const user = needsPasswordOf(command)
    if (user === undefined) return command
    const hashedPassword = Buffer.from(await this.#logins.hash(user, cost)).toString('base64')
    return { ...command, value: Object.assign({ hashedPassword }, command.value) } as AccessCommand
  }

  async #send(leaderUrl: string, command: AccessCommand): Promise<void> {
    if (!this.#options.isLeading()) throw new Error('the controller has lost its lease')
    await this.#options.members.change(leaderUrl, command)
  }

  async #save(stored: AccessRecord | undefined, next: AccessRecord): Promise<AccessRecord> {
    const text = JSON.stringify(next)
    if (text !== JSON.stringify(stored)) await this.#options.kube.annotateSet({ [metadataKeys.accessRecord]: text })
    return next
  }

  #reportResult({ declaration }: ReleaseAccess, { plan, isAuthUndeclared }: PassPlan, result: ApplyResult): void {
    const { applied, failures } = result
    const passwords = [...declaration.users.keys()].map((user) => this.#logins.passwordOf(user))
    const inputs = createHash('sha256')
      .update(JSON.stringify([this.#loaded?.version, passwords]))
      .digest('hex')
    this.#reportChanges(applied, inputs === this.#synced)
    // A change can lose a race with a member that creates root, or with an election. The next pass plans again.
    const isFirstFailure = failures.length > 0 && !this.#hasFailed
    this.#hasFailed = failures.length > 0
    if (isFirstFailure) {
      this.#options.logger.info('cannot apply a declared change; retrying', { failures })
      return
    }
    const problems = [...failures, ...plan.problems.map(({ user, text }) => `user ${formatName(user)}: ${text}`)]
    this.#synced = problems.length === 0 ? inputs : undefined
    if (problems.length > 0) this.#report('False', 'NotApplied', summarize(problems))
    else if (isAuthUndeclared) this.#report('False', 'AuthUndeclared', describeUndeclaredAuth(this.#options, plan.kept))
    else
      this.#report('True', 'Synced', summarize([...plan.kept, ...declaration.warnings, ...this.#logins.listWarnings()]))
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

function describeUndeclaredAuth({ namespace, statefulSet }: AccessKeeperOptions, kept: readonly string[]): string {
  const staying =
    kept.length === 0 ? '' : ` Meanwhile, only absent: true deletes a user, and these stay: ${summarize(kept)}.`
  return `authentication is on but undeclared.${staying} To keep authentication, declare the users and roles again together with \
auth.enabled, which deletes the undeclared ones. To turn it off, run: kubectl keelson -n ${namespace} --release ${statefulSet} auth disable`
}

/** A condition is part of the status, whose size must not grow with the number of users. */
function summarize(items: readonly string[]): string {
  const omitted = items.length - reportedItemsMax
  return [...items.slice(0, reportedItemsMax), ...(omitted > 0 ? [`and ${omitted} more`] : [])].join('; ')
}

/** Changes whenever the declaration and all Secrets must be read again. */
function readVersion({ annotations }: KubeSet): string {
  return `${annotations[metadataKeys.readSecrets]} ${annotations[metadataKeys.access]}`
}
