/**
 * Authentication and authorization on this member. Identifies the caller, checks permissions before a request is
 * proposed or reads local state, and exchanges passwords for tokens. Not used while authentication is disabled.
 *
 * A request that begins after a change of users was acknowledged is judged by that change, although this member may lag:
 *
 * - A write of keys is checked again when it is applied (see `state/command-table.ts`). Checking here as well keeps denied
 *   commands out of the log. The member catches up with a read index only before it denies such a write.
 * - A linearizable read has caught up before it is checked.
 * - The leader judges renewals (see `leases/lease-calls.ts`).
 * - A watch is judged again by each change that the member applies (see `stream-access.ts`), so it too catches up only before a denial.
 * - Other requests catch up first, as far as their `Freshness` requires.
 */

import { randomInt } from 'node:crypto'
import { defined } from '../../../base/assert.ts'
import type { Permission } from '../../../generated/authpb/auth.ts'
import { hasUnsuitableCost } from '../../../platform/io/bcrypt.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import type { PasswordRequester, Passwords } from '../../../platform/io/passwords.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { traceIds } from '../../../platform/telemetry/trace-ids.ts'
import { type AccessChanges, changeOfAllUsers } from '../../../protocols/api/calls/access-changes.ts'
import {
  type AuthPort,
  type Call,
  type CommandRequest,
  type Freshness,
  type Identity,
  type LoginScope,
  type RequiredPermission,
  toPromise,
} from '../../../protocols/api/calls/member-port.ts'
import { type CallOrigin, type Clients, readToken } from '../../../resources/clients.ts'
import { type Reason, RequestError, throwIfFailed } from '../../../rules/errors.ts'
import { type AuthStore, type Caller, rootName } from '../../../state/auth/auth-store.ts'
import type { Range } from '../../../state/auth/grants.ts'
import { checkLeasePermission, checkTxnPermission } from '../../../state/auth/permission-checks.ts'
import { exceedsAuthRowLimit } from '../../../state/auth/row-limit.ts'
import { SimpleTokens } from '../../../state/auth/simple-tokens.ts'
import type { Now, TokenProvider } from '../../../state/auth/tokens.ts'
import type { Alarms } from '../../../state/cluster/alarms.ts'
import type { Leases } from '../../../state/lease/leases.ts'
import type { RangeRequest, TxnRequest } from '../../../state/mvcc/types/requests.ts'
import type { Finish } from '../loop/proposals.ts'
import { checkBlockingAlarm } from '../state/alarm-check.ts'
import {
  checkCommandPermission,
  checkProposer,
  isUserChange,
  rejectsOutdatedCaller,
  rulesOf,
} from '../state/command-table.ts'
import { describeAccessChange } from './access-change.ts'
import { authLogLine } from './auth-log.ts'
import type { BoundedBarrier } from './bounded-barrier.ts'

/** The parts of authentication that are kept when a snapshot replaces the member. */
export interface AccessConfig {
  readonly tokens: TokenProvider
  readonly passwords: Passwords
  /** True if clients are identified by the common name in their certificate. */
  readonly clientCertAuth: boolean
}

export interface AccessOptions extends AccessConfig {
  readonly auth: AuthStore
  readonly leases: Leases
  readonly alarms: Alarms
  readonly clock: Clock
  readonly logger: Logger
  readonly clients: Pick<Clients, 'identify'>
  readonly changes: Pick<AccessChanges, 'publish'>
  readonly barrier: Pick<BoundedBarrier, 'wait' | 'limit'>
  readonly appliedIndex: () => number
  /** Proposes a login, which has no caller. */
  readonly propose: (request: CommandRequest, finish: Finish) => void
  readonly linearize: (finish: Finish) => void
  /** True if the only voter cannot apply its log. It cannot commit a login, and its clients have no other member to ask. */
  readonly isHaltedAlone: () => boolean
  /** True if the command exceeds the request size limit. */
  readonly isTooLarge: (request: CommandRequest, caller: Caller | undefined) => boolean
}

/** The caller under which to propose a command, the reason to reject it, or `catchUp` if this member's state may be too old to tell. */
export type CommandVerdict = { readonly caller: Caller | undefined } | Reason | 'catchUp'

/** What another member needs to judge a caller. Tokens would not do, because each member expires them by itself. */
export type Credential = Pick<Identity, 'username' | 'passwordHash'>

export class Access implements AuthPort {
  readonly #options: AccessOptions
  readonly #auth: AuthStore
  /**
   * Logins that cannot be committed. This member may not know of a changed password, so other members must not accept the tokens,
   * as they would a JWT. The tokens become invalid with any change to the users or roles.
   */
  #local: { readonly tokens: SimpleTokens; readonly revision: number } | undefined

  constructor(options: AccessOptions) {
    this.#options = options
    this.#auth = options.auth
  }

  get enabled(): boolean {
    return this.#auth.enabled
  }

  /** The identity under which this member's own commands run. */
  get internalCaller(): Caller | undefined {
    return this.#auth.enabled ? { username: rootName, revision: this.#auth.revision } : undefined
  }

  // --- Caller identity ---

  /**
   * Identifies the caller by its token, or else by its certificate. Returns undefined if the call is anonymous or
   * authentication is disabled.
   * @throws RequestError `InvalidAuthToken`
   */
  #identifyCaller(call: Call): Caller | undefined {
    if (!this.#auth.enabled) return undefined
    if (call.isCleanup) return this.internalCaller
    const token = readToken(call)
    if (token !== undefined) {
      const caller = call.identity === undefined ? this.#identifyByToken(token) : this.#confirmIdentity(call.identity)
      if (caller !== undefined) return caller
      this.#options.logger.warn('invalid auth token', traceIds(call.span))
      throw new RequestError('InvalidAuthToken')
    }
    return call.isTrusted ? this.internalCaller : this.#identifyByCertificate(call)
  }

  findUser(call: CallOrigin): string | undefined {
    if (!this.#auth.enabled) return undefined
    const token = readToken(call)
    if (token === undefined) return this.#identifyByCertificate(call)?.username
    return this.#identifyByToken(token)?.username
  }

  #identifyByToken(token: string): Caller | undefined {
    const { revision } = this.#auth
    const caller = this.#options.tokens.identify(token, this.#now(), revision)
    if (caller !== undefined || this.#local?.revision !== revision) return caller
    return this.#local.tokens.identify(token, this.#now(), revision)
  }

  /** Like a token, an identity becomes invalid when its user is deleted or gets a new password. A certificate stays valid. */
  #confirmIdentity({ username, passwordHash }: Credential): Caller | undefined {
    const isCurrent = passwordHash === undefined || this.#auth.user(username)?.password.equals(passwordHash) === true
    return isCurrent ? { username, revision: this.#auth.revision } : undefined
  }

  #identifyByCertificate(call: CallOrigin): Caller | undefined {
    if (!this.#options.clientCertAuth) return undefined
    const { commonName } = call
    // A gateway presents its own certificate, not that of its client.
    if (commonName === undefined || call.metadata('grpcgateway-accept') !== undefined) return undefined
    return { username: commonName, revision: this.#auth.revision }
  }

  identify(call: Call): Identity | undefined {
    const caller = this.#identifyCaller(call)
    if (caller === undefined) return undefined
    const identity = this.findIdentity(caller.username)
    if (identity === undefined) throw new RequestError('PermissionDenied')
    return readToken(call) === undefined ? { ...identity, passwordHash: undefined } : identity
  }

  findIdentity(username: string): Identity | undefined {
    const user = this.#auth.user(username)
    return user && { username, passwordHash: user.password, isAdmin: this.#auth.hasRole(username, rootName) }
  }

  recheck(identity: Identity | undefined, needs: readonly RequiredPermission[]): RequestError | undefined {
    if (!this.#auth.enabled) return undefined
    if (identity === undefined) return new RequestError('UserEmpty')
    const caller = this.#confirmIdentity(identity)
    if (caller === undefined) return new RequestError('InvalidAuthToken')
    for (const need of needs) {
      const rejection = this.#checkPermission(caller, need)
      if (rejection !== undefined) return new RequestError(rejection)
    }
    return undefined
  }

  isTokenAhead(call: Call): boolean {
    const token = readToken(call)
    return token !== undefined && this.#options.tokens.isFromUnappliedEntry(token, this.#options.appliedIndex())
  }

  #now(): Now {
    const { clock } = this.#options
    return { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() }
  }

  #catchUp(): Promise<void> {
    return toPromise(this.#options.linearize)
  }

  /** See `BoundedBarrier.wait`. */
  tryToCatchUp(): Promise<boolean> | undefined {
    return this.#options.barrier.wait()
  }

  /**
   * True if authentication is enabled, or if one command that this member has yet to apply could have enabled it. In the
   * second case, only administrative requests catch up, because nothing could undo them.
   */
  #mayBeEnabled(isAdministrative: boolean): boolean {
    return this.#auth.enabled || (isAdministrative && this.#auth.hasRole(rootName, rootName))
  }

  // --- Requests ---

  /** True if the command can only be judged after a read index. */
  mustCatchUp(request: CommandRequest, call: Call): boolean {
    // Even without authentication, `#checkNewPassword` must know a user that another member has just added.
    if (request.case === 'authUserChangePassword') return true
    if (rejectsOutdatedCaller(request) || call.isCleanup || call.isTrusted) return false
    return this.#mayBeEnabled(rulesOf(request).proposer === 'root')
  }

  /**
   * Decides whether a command may be proposed. Propose it in the same turn, before users or roles can change.
   * @param hasCaughtUp true once a read index has completed after the verdict `catchUp`
   */
  judgeCommand(request: CommandRequest, call: Call, hasCaughtUp: boolean): CommandVerdict {
    if (hasCaughtUp) return this.#checkCommand(request, call)
    if (this.isTokenAhead(call) || this.mustCatchUp(request, call)) return 'catchUp'
    const verdict = this.#checkCommand(request, call)
    return typeof verdict === 'object' ? verdict : 'catchUp'
  }

  #checkCommand(request: CommandRequest, call: Call): Exclude<CommandVerdict, 'catchUp'> {
    let caller: Caller | undefined
    try {
      caller = this.#identifyCaller(call)
    } catch (error) {
      if (error instanceof RequestError) return error.reason
      throw error
    }
    const rejection =
      this.#checkBeforePropose(request, caller) ??
      this.#checkAsIfApplied(request, caller) ??
      this.#checkNewPassword(request)
    return rejection ?? (exceedsAuthRowLimit(this.#auth, request) ? 'HoldsTooMuch' : { caller })
  }

  /**
   * Applying a new password to a user with `noPassword` succeeds and stores nothing, as in etcd. Members of 0.9 must
   * apply each entry alike, so the command is rejected before it is proposed.
   */
  #checkNewPassword(request: CommandRequest): Reason | undefined {
    if (request.case !== 'authUserChangePassword' || !request.value.hashedPassword) return undefined
    return this.#auth.user(request.value.name)?.options?.noPassword ? 'UserTakesNoPassword' : undefined
  }

  /** The permission checks that etcd runs before it proposes a command. Their errors take precedence over others. */
  #checkBeforePropose(request: CommandRequest, caller: Caller | undefined): Reason | undefined {
    return this.#auth.enabled ? checkProposer(this.#options, caller, request) : undefined
  }

  /**
   * If `caller` lacks permission, returns the error that proposing the command would give: the size limit first, then an
   * alarm, then the permission error.
   */
  #checkAsIfApplied(request: CommandRequest, caller: Caller | undefined): Reason | undefined {
    if (!this.#auth.enabled) return undefined
    const rejection = checkCommandPermission(this.#options, caller, request)
    if (rejection === undefined) return undefined
    const { alarms, isTooLarge } = this.#options
    return isTooLarge(request, caller) ? 'RequestTooLarge' : (checkBlockingAlarm(alarms, request) ?? rejection)
  }

  /**
   * Reads local state if the caller may read the key range. Returns a promise if the token requires catching up or
   * the read is asynchronous.
   * @param discard releases a result that is not returned, because permissions changed during the read
   */
  range<T>(
    call: Call,
    { key, rangeEnd }: KeyRange,
    get: () => T | Promise<T>,
    discard?: (result: T) => void,
  ): T | Promise<T> {
    return this.#read(call, (caller) => this.#auth.checkRangeAccess(caller, 'read', key, rangeEnd), get, discard)
  }

  readTxn<T>(
    call: Call,
    request: TxnRequest,
    get: () => T | Promise<T>,
    discard?: (result: T) => void,
  ): T | Promise<T> {
    return this.#read(call, (caller) => checkTxnPermission(this.#options, caller, request), get, discard)
  }

  /**
   * Returns the key ranges that the caller may read. Call `authorize` first.
   * @throws RequestError if there are none
   */
  readable(call: Call): readonly Range[] {
    const ranges = this.#auth.readable(this.#identifyCaller(call))
    if (typeof ranges === 'string') throw new RequestError(ranges)
    if (ranges.length === 0) throw new RequestError('PermissionDenied')
    return ranges
  }

  #read<T>(
    call: Call,
    check: (caller: Caller | undefined) => Reason | undefined,
    get: () => T | Promise<T>,
    discard?: (result: T) => void,
  ): T | Promise<T> {
    const read = (): T | Promise<T> => {
      const caller = this.#identifyCaller(call)
      throwIfFailed(check(caller))
      const result = get()
      if (!(result instanceof Promise)) return result
      return result.then((value) => {
        const rejection = this.#checkAuthRevision(caller)
        if (rejection !== undefined) discard?.(value)
        throwIfFailed(rejection)
        return value
      })
    }
    return this.isTokenAhead(call) ? this.#catchUp().then(read) : read()
  }

  /** Fails a read if users or roles changed while it ran, because a permission may have been revoked. */
  #checkAuthRevision(caller: Caller | undefined): Reason | undefined {
    return caller !== undefined && caller.revision !== 0 && caller.revision !== this.#auth.revision
      ? 'AuthOldRevision'
      : undefined
  }

  authorize(call: Call, need: RequiredPermission, freshness: Freshness = 'recent'): ReturnType<AuthPort['authorize']> {
    if (!this.#mayBeEnabled(need === 'admin')) return undefined
    if (freshness === 'untilRevoked' && this.#isPermittedLocally(call, need)) return undefined
    const caughtUp = this.#catchUpFor(call, freshness)
    if (caughtUp === undefined) return this.#authorizeNow(call, need)
    return caughtUp.then(
      () => this.#authorizeNow(call, need),
      (error: unknown) => {
        if (error instanceof RequestError) return error
        throw error
      },
    )
  }

  /** False also if the token shows that this member lags. A change from before the login would then end the new stream. */
  #isPermittedLocally(call: Call, need: RequiredPermission): boolean {
    if (this.isTokenAhead(call) || this.#authorizeNow(call, need) !== undefined) return false
    const caller = this.#identifyCaller(call)
    return caller === undefined || caller.revision <= this.#auth.revision
  }

  #catchUpFor(call: Call, freshness: Freshness): Promise<unknown> | undefined {
    if (call.isTrusted) return undefined
    if (this.#auth.enabled && (freshness === 'current' || this.isTokenAhead(call))) return this.#catchUp()
    return freshness === 'local' ? undefined : this.tryToCatchUp()
  }

  #authorizeNow(call: Call, need: RequiredPermission): RequestError | undefined {
    try {
      throwIfFailed(this.#checkPermission(this.#identifyCaller(call), need))
      return undefined
    } catch (error) {
      if (error instanceof RequestError) return error
      throw error
    }
  }

  #checkPermission(caller: Caller | undefined, need: RequiredPermission): Reason | undefined {
    if (need === 'admin') return this.#auth.checkAdmin(caller)
    if (need === 'authenticated') return caller === undefined && this.#auth.enabled ? 'UserEmpty' : undefined
    return this.#auth.checkRangeAccess(caller, 'read', need.read, need.rangeEnd)
  }

  /** @throws RequestError unless the caller has the permission in `need` */
  async require(call: Call, need: RequiredPermission, freshness?: Freshness): Promise<void> {
    const rejection = await this.authorize(call, need, freshness)
    if (rejection !== undefined) throw rejection
  }

  /**
   * Checks a renewal against local state, and returns what the leader needs for `checkRenewal`. Returns undefined if
   * authentication has been disabled.
   * @throws RequestError
   */
  async authorizeRenewal(call: Call, id: bigint): Promise<Credential | undefined> {
    await this.require(call, 'authenticated', 'local')
    const caller = this.#identifyCaller(call)
    throwIfFailed(checkLeasePermission(this.#options, caller, id, 'write'))
    if (caller === undefined) return undefined
    const { username } = caller
    return { username, passwordHash: readToken(call) === undefined ? undefined : this.#auth.user(username)?.password }
  }

  /** Returns the reason if the caller, whom any member may have identified, may not renew the lease. */
  checkRenewal(credential: Credential, id: bigint): 'InvalidAuthToken' | 'PermissionDenied' | undefined {
    if (!this.#auth.enabled) return undefined
    const caller = this.#confirmIdentity(credential)
    if (caller === undefined) return 'InvalidAuthToken'
    return checkLeasePermission(this.#options, caller, id, 'write') === undefined ? undefined : 'PermissionDenied'
  }

  /** @throws RequestError unless the caller may read all these keys of a lease */
  checkLeaseKeys(call: Call, keys: readonly string[]): void {
    const leases = { everyKey: (_: bigint, isAllowed: (key: string) => boolean) => keys.every(isAllowed) }
    throwIfFailed(checkLeasePermission({ auth: this.#auth, leases }, this.#identifyCaller(call), 0n, 'read'))
  }

  /** @throws RequestError unless the caller may read all keys of all these leases */
  checkLeases(call: Call, ids: readonly bigint[]): void {
    const caller = this.#identifyCaller(call)
    throwIfFailed(this.#checkPermission(caller, 'authenticated'))
    for (const id of ids) throwIfFailed(checkLeasePermission(this.#options, caller, id, 'read'))
  }

  // --- Users and roles ---

  status(call: Call): { readonly enabled: boolean; readonly revision: number } {
    this.#identifyCaller(call)
    return { enabled: this.#auth.enabled, revision: this.#auth.revision }
  }

  users(call: Call): readonly string[] {
    throwIfFailed(this.#auth.checkAdmin(this.#identifyCaller(call)))
    return this.#auth.userNames()
  }

  roles(call: Call): readonly string[] {
    throwIfFailed(this.#auth.checkAdmin(this.#identifyCaller(call)))
    return this.#auth.roleNames()
  }

  rolesOf(user: string, call: Call): readonly string[] {
    const caller = this.#identifyCaller(call)
    // Any user may query their own roles. As in etcd, an anonymous caller is the user with the empty name, which is
    // never found.
    if ((caller?.username ?? '') !== user) throwIfFailed(this.#auth.checkAdmin(caller))
    const found = this.#auth.user(user)
    if (found === undefined) throw new RequestError('UserNotFound')
    return found.roles
  }

  permissionsOf(role: string, call: Call): readonly Permission[] {
    const caller = this.#identifyCaller(call)
    if (caller === undefined || !this.#auth.hasRole(caller.username, role)) throwIfFailed(this.#auth.checkAdmin(caller))
    const found = this.#auth.permissionsOf(role)
    if (found === undefined) throw new RequestError('RoleNotFound')
    return found
  }

  async hashPassword(user: string, password: string, call: Call): Promise<string> {
    // Hashing is expensive, so it is only done for callers who may store the result.
    if ((await this.authorize(call, 'admin', 'local')) !== undefined) await this.require(call, 'admin', 'current')
    const newHash = await this.#options.passwords.hash(password, this.#requesterOf(call))
    const storedHash = await this.#findStoredHash(user, password, newHash, call)
    return Buffer.from(storedHash ?? newHash, 'latin1').toString('base64')
  }

  /**
   * Returns the user's hash if it is a hash of this password. A hash with a lower cost does not count, because setting the
   * password again is the only way to apply a higher `--bcrypt-cost`. Neither does a hash whose comparison could outlast the
   * call, because that hash could then never be replaced.
   *
   * Another change can still be applied before the caller's command. That command then sets the requested password all the
   * same, and ends the streams that were opened with the other one.
   */
  async #findStoredHash(user: string, password: string, newHash: string, call: Call): Promise<string | undefined> {
    const readHash = (): string | undefined => this.#auth.user(user)?.password.toString('latin1')
    await this.tryToCatchUp()
    for (;;) {
      const hash = readHash()
      if (hash === undefined || hasUnsuitableCost(hash, newHash)) return undefined
      const matches = await this.#options.passwords.matches(password, hash, this.#requesterOf(call))
      // The password may have changed during the comparison.
      if (readHash() === hash) return matches ? hash : undefined
    }
  }

  async authenticate(user: string, password: string, call: Call, scope: LoginScope = 'cluster'): Promise<string> {
    const { tokens, logger, barrier } = this.#options
    const lacksQuorum = scope === 'member' || (scope === 'rescue' && !(await this.tryToCatchUp()))
    if (lacksQuorum || this.#options.isHaltedAlone()) return this.#authenticateLocally(user, password, call, scope)
    if (scope === 'cluster') await this.#catchUp()
    for (;;) {
      const checked = this.#auth.revision
      const rejection = await this.#checkPassword(user, password, call)
      if (rejection !== undefined) {
        const error = new RequestError(rejection)
        if (rejection !== 'AuthNotEnabled')
          logger.warn('invalid authentication was requested', { user, error, ...traceIds(call.span) })
        throw error
      }
      if (!this.#isCallActive(call)) throw new RequestError('Canceled')
      const prefix = tokens.newPrefix()
      const committing = this.#login(user, prefix)
      // A quorum whose disks hang confirms reads, but commits nothing.
      const entry = await (scope === 'rescue' ? barrier.limit(committing) : committing)
      if (entry === undefined) return this.#authenticateLocally(user, password, call, scope)
      const { index, revision } = entry
      // Do not issue a token if the password may have changed during the comparison.
      if (checked === this.#auth.revision) return tokens.issue({ user, prefix, index, revision }, this.#now())
      logger.info('revision when password checked became stale; retrying')
    }
  }

  async #authenticateLocally(user: string, password: string, call: Call, scope: LoginScope): Promise<string> {
    await this.verifyPassword(user, password, call)
    const { revision } = this.#auth
    // This member still serves serializable reads, and the password may be outdated. Only root can save a snapshot.
    if (scope === 'rescue') throwIfFailed(this.#auth.checkAdmin({ username: user, revision }))
    const ttlSeconds = defined(this.#options.tokens.ttlSeconds, 'no password is accepted while tokens are off')
    if (this.#local?.revision !== revision) this.#local = { tokens: new SimpleTokens(ttlSeconds, randomInt), revision }
    const { tokens } = this.#local
    const login = { user, prefix: tokens.newPrefix(), index: 0, revision }
    tokens.expire(this.#now())
    tokens.recordLogin(login, this.#now())
    return tokens.issue(login)
  }

  async verifyPassword(user: string, password: string, call: Call): Promise<void> {
    const identity = this.findIdentity(user)
    throwIfFailed(await this.#checkPassword(user, password, call))
    if (this.#options.tokens.ttlSeconds === undefined) throw new RequestError('AuthFailed')
    // The password may have changed during the comparison.
    if (this.recheck(identity, []) !== undefined) throw new RequestError('AuthFailed')
  }

  async #checkPassword(name: string, password: string, call: Call): Promise<Reason | undefined> {
    if (!this.#auth.enabled) return 'AuthNotEnabled'
    const user = this.#auth.user(name)
    if (user === undefined) return 'AuthFailed'
    if (user.options?.noPassword) return 'NoPasswordUser'
    const hash = user.password.toString('latin1')
    const matches = await this.#options.passwords.matches(password, hash, this.#requesterOf(call))
    if (matches) return undefined
    this.#options.logger.info('invalid password', { 'user-name': name, ...traceIds(call.span) })
    return 'AuthFailed'
  }

  #login(name: string, simpleToken: string): Promise<{ readonly index: number; readonly revision: number }> {
    const value = { name, simpleToken }
    return toPromise((finish) => this.#options.propose({ case: 'authenticate', value }, finish))
  }

  #requesterOf(call: Call): PasswordRequester {
    return { client: this.#options.clients.identify(call), isWanted: () => this.#isCallActive(call) }
  }

  /** True if the call has neither been canceled nor passed its deadline. */
  #isCallActive(call: Call): boolean {
    return !call.canceled && (call.deadlineMs === undefined || this.#options.clock.monotonicMs() < call.deadlineMs)
  }

  // --- Applied commands ---

  /** Called on every member after a command about users or roles is applied. */
  onApplied(request: CommandRequest, index: number): void {
    const { tokens, logger, changes } = this.#options
    const line = authLogLine(request)
    if (line !== undefined) logger.info(line.msg, line.fields)
    const change = isUserChange(request) ? describeAccessChange(this.#auth, request) : undefined
    if (change !== undefined) changes.publish(change)
    switch (request.case) {
      case 'authenticate': {
        const { name, simpleToken } = request.value
        const login = { user: name, prefix: simpleToken, index, revision: this.#auth.revision }
        tokens.recordLogin(login, this.#now())
        return
      }
      case 'authDisable':
        tokens.invalidateAll()
        return
      case 'authUserDelete':
      case 'authUserChangePassword':
        tokens.invalidateUser(request.value.name)
        return
    }
  }

  /** Called on every member after the users and roles of a replica's source are applied. */
  onUsersReplaced(outdatedUsers: readonly string[]): void {
    const { tokens, logger } = this.#options
    const { enabled, revision } = this.#auth
    logger.info("copied the source's users and roles", { 'auth-enabled': enabled, 'auth-revision': revision })
    if (!enabled) tokens.invalidateAll()
    for (const name of outdatedUsers) tokens.invalidateUser(name)
    this.onStateReplaced()
  }

  /** Called when clients begin to see users and roles that no single command has led to, such as a snapshot's. */
  onStateReplaced(): void {
    this.#options.changes.publish(changeOfAllUsers)
  }

  /** Removes expired tokens. Call about once a second. */
  expire(): void {
    if (this.#auth.enabled) this.#options.tokens.expire(this.#now())
  }
}

type KeyRange = Pick<RangeRequest, 'key' | 'rangeEnd'>
