/**
 * The routes under `/ui/api` (see messages.ts). All routes except the session routes run with the logged-in user's etcd
 * token.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { BrokenInvariant } from '../../base/assert.ts'
import { hexId } from '../../base/bytes.ts'
import { errorMessage } from '../../base/error-message.ts'
import { Router } from '../../base/router.ts'
import { sleep } from '../../platform/io/clock.ts'
import { Code, errorTable, type Reason, RequestError } from '../../rules/errors.ts'
import { getLag } from '../../state/cluster/replica-status.ts'
import { probeKeyRead, recheckIdentity } from '../api/calls/authorization.ts'
import { type Freshness, type MemberInfo, type RequiredPermission, toPromise } from '../api/calls/member-port.ts'
import { type RecordedRoute, recordDenial, recordRoute } from '../api/calls/recorded.ts'
import { failure } from '../api/calls/service.ts'
import { findReadableLeases } from '../api/explorer/readable-leases.ts'
import type { RevisionTimes } from '../api/explorer/revision-times.ts'
import { snapshotMessages } from '../api/services/maintenance.ts'
import { createGateway, type Gateway, type GatewayOptions } from '../http/gateway.ts'
import { HttpCallContext } from '../http/http-call-context.ts'
import { sendJson, sendMethodNotAllowed } from '../http/reply.ts'
import { ClusterFeed } from './cluster-feed.ts'
import { readStringFields } from './json-body.ts'
import { runMemberAction } from './member-actions.ts'
import type { MemberCalls, MemberPorts } from './member-calls.ts'
import {
  type Heartbeat,
  type Logins,
  memberRemovedText,
  pageTokenHeader,
  type ReadableLeases,
  type ReplicaHashes,
  routes,
  type Session,
  type SnapshotCheck,
  type Timeline,
} from './messages.ts'
import { PendingRequests } from './pending-requests.ts'
import { readOnlyError, readOnlyServices } from './read-only.ts'
import { Sessions, type UserSession } from './sessions.ts'
import { findSnapshotDoubt } from './snapshot-doubt.ts'
import { attemptHeader, WriteAttempts } from './write-attempts.ts'

export interface ApiOptions extends MemberPorts {
  readonly gateway: GatewayOptions
  readonly times: RevisionTimes
  readonly readOnly: boolean
  readonly memberName: string
  /** True if the member identifies users by their client certificates. */
  readonly acceptsCertificates: boolean
  readonly isRemoved: () => boolean
  /** True while a restarted member has not reached a quorum, and serves only the calls that inspect it. */
  readonly awaitsQuorum: () => boolean
  readonly authRevision: () => number | undefined
  /** Aborted when the member stops serving clients. */
  readonly stopping: AbortSignal
}

const updateMs = 2_000
const logInFirst = failure(Code.Unauthenticated, 'keelson: log in first')
const noPageToken = failure(
  Code.Unauthenticated,
  `keelson: ${pageTokenHeader} must carry the pageToken of ${routes.session}`,
)
const repeatedAttempt = failure(Code.Unavailable, 'keelson: the connection broke before the response arrived')
const streamRoutes: ReadonlySet<string> = new Set([routes.cluster, routes.search, routes.watch])
const loginReasons: ReadonlySet<Reason | undefined> = new Set(['UserEmpty', 'InvalidAuthToken', 'AuthOldRevision'])

function findOutage(host: ApiOptions['host']): Heartbeat['outage'] {
  if (host.outage?.reason === 'DiskStalled') return 'diskStalled'
  return host.outage === undefined && host.hasLeader() ? undefined : 'noLeader'
}

export class ConsoleApi {
  readonly #options: ApiOptions
  readonly #calls: MemberCalls
  readonly #sessions: Sessions
  readonly #gateway: Gateway
  readonly #feed: ClusterFeed
  readonly #pending: PendingRequests
  readonly #attempts = new WriteAttempts()
  readonly #router = new Router<(response: ServerResponse, route: string, session?: UserSession) => Promise<void>>({
    [`${routes.gateway}*`]: (response, route, session) => this.#forward(route, response, session),
    [routes.cluster]: (response) => this.#streamCluster(response),
    [routes.clusterNow]: (response, route) => this.#record(route, response, {}, () => this.#sendClusterNow(response)),
    [routes.readableLeases]: (response, _, session) => this.#sendReadableLeases(response, session),
    [routes.timeline]: (response) => this.#sendTimeline(response),
    [routes.logins]: (response, route, session) =>
      this.#record(route, response, {}, () => this.#sendLogins(response, session)),
    [routes.quotaRejections]: (response, _, session) => this.#sendQuotaRejections(response, session),
    [routes.snapshotCheck]: (response, route, session) =>
      this.#record(route, response, {}, () => this.#checkSnapshot(response, session)),
    [routes.snapshot]: (response, route) => this.#record(route, response, {}, () => this.#sendSnapshot(response)),
    [routes.compareHashes]: (response, route) => this.#record(route, response, {}, () => this.#compareHashes(response)),
    [routes.moveLeader]: (response, route) =>
      this.#runMemberAction(route, response, (member) => this.#moveLeader(member)),
    [routes.defragment]: (response, route) =>
      this.#runMemberAction(route, response, (member) => this.#defragment(member)),
  })

  constructor(options: ApiOptions, calls: MemberCalls) {
    const { host, clock, gateway, readOnly } = options
    this.#options = options
    this.#calls = calls
    this.#sessions = new Sessions(
      hexId(host.memberId),
      () => clock.monotonicMs(),
      ({ identity }) => recheckIdentity(host, identity) !== undefined,
    )
    this.#gateway = createGateway(readOnly ? { ...gateway, services: readOnlyServices(gateway.services) } : gateway)
    this.#feed = new ClusterFeed(options, calls)
    this.#pending = new PendingRequests(clock)
  }

  /** @throws Failure or RequestError, to be sent to the client */
  async serve(route: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const method = route === routes.session || route === routes.snapshot ? 'GET' : 'POST'
    if (request.method !== method) return sendMethodNotAllowed(response, method)
    if (method === 'POST' && !this.#sessions.hasPageToken(request)) throw noPageToken
    // Ignore credentials in headers: only the session cookie identifies the caller.
    for (const name of ['authorization', 'grpc-metadata-authorization', 'grpc-metadata-token'])
      delete request.headers[name]
    const session = this.#sessions.find(request)
    if (route === routes.session && request.url?.endsWith('?peek')) return this.#sendHeartbeat(response, session)
    this.#pending.track(response, { isStream: streamRoutes.has(route) })
    if (route === routes.session) return this.#sendSession(response, session)
    if (route === routes.login) return this.#changeSession(response, session, await this.#logIn(response))
    if (route === routes.logout) return this.#changeSession(response, session, undefined)
    if (session !== undefined) this.#closeWithSession(response, session)
    const serve = this.#router.find(route)
    if (serve === undefined) throw failure(Code.NotFound, 'Not Found')
    return serve(response, route, session)
  }

  /** Closes the response when the session expires or is revoked, even if the response is an idle stream. */
  #closeWithSession(response: ServerResponse, session: UserSession): void {
    session.openResponses.add(response)
    const timer = this.#options.clock.every(updateMs, () => void this.#sessions.find(response.req))
    response.once('close', () => {
      timer.cancel()
      session.openResponses.delete(response)
    })
  }

  /** Runs and records a route that acts on the member without calling a service. */
  #record<T>(route: string, response: ServerResponse, request: object, run: () => Promise<T>): Promise<T> {
    return recordRoute(this.#options.gateway.recording, { ...this.#describeRoute(route, response), request }, run)
  }

  #describeRoute(route: string, response: ServerResponse): RecordedRoute {
    const call = new HttpCallContext(response.req, response, this.#sessions.find(response.req)?.token)
    return { path: `/ui/${route}`, call }
  }

  /** Records that a route needs a login, and throws the error for that. */
  #denyAnonymous(route: string, response: ServerResponse): never {
    recordDenial(this.#options.gateway.recording, this.#describeRoute(route, response), logInFirst)
    throw logInFirst
  }

  /** Like requiring any user, for a route that is recorded only if it is denied. */
  async #requireUser(route: string, response: ServerResponse, freshness?: Freshness): Promise<void> {
    await this.#require(response, 'authenticated', freshness).catch((error: unknown) => {
      if (error === logInFirst) this.#denyAnonymous(route, response)
      throw error
    })
  }

  async #checkPermission(
    response: ServerResponse,
    session: UserSession | undefined,
    need: RequiredPermission,
    freshness: Freshness = 'local',
  ): Promise<Reason | undefined> {
    const call = new HttpCallContext(response.req, response, session?.token)
    return (await this.#options.host.auth.authorize(call, need, freshness))?.reason
  }

  async #require(response: ServerResponse, need: RequiredPermission, freshness: Freshness = 'recent'): Promise<void> {
    const session = this.#sessions.find(response.req)
    const reason = await this.#checkPermission(response, session, need, freshness)
    // A JWT outlives a change that the member has just caught up with, but the session does not.
    if (loginReasons.has(reason) || this.#sessions.find(response.req) !== session) throw logInFirst
    if (reason !== undefined) throw new RequestError(reason)
  }

  async #logIn(response: ServerResponse): Promise<UserSession> {
    const { name, password } = await readStringFields(response.req, 'name', 'password')
    const call = new HttpCallContext(response.req, response, undefined)
    const { host, awaitsQuorum } = this.#options
    const token = await this.#record(routes.login, response, { name }, () =>
      host.auth.authenticate(name, password, call, awaitsQuorum() ? 'member' : 'cluster'),
    ).catch((error: unknown) => {
      // etcd gives some rejected logins the code Unknown, which HTTP would report as a fault of the server.
      throw error instanceof RequestError && error.code === Code.Unknown
        ? failure(Code.InvalidArgument, error.message)
        : error
    })
    return this.#sessions.begin(name, token, host.auth.findIdentity(name))
  }

  #changeSession(response: ServerResponse, from: UserSession | undefined, to: UserSession | undefined): Promise<void> {
    this.#sessions.end(from)
    this.#sessions.setCookie(response, to)
    return this.#sendSession(response, to)
  }

  async #sendSession(response: ServerResponse, found: UserSession | undefined): Promise<void> {
    const { host } = this.#options
    const isValid = host.auth.enabled && !loginReasons.has(await this.#checkPermission(response, found, probeKeyRead))
    if (!isValid) this.#sessions.end(found)
    const session = isValid ? found : undefined
    const admin = (await this.#checkPermission(response, session, 'admin')) === undefined
    sendJson(response, 200, JSON.stringify(this.#describeSession(session, admin)))
  }

  #sendHeartbeat(response: ServerResponse, found: UserSession | undefined): void {
    const { host, authRevision } = this.#options
    const { auth } = host
    const session = auth.enabled ? found : undefined
    const result: Heartbeat = {
      ...this.#describeSession(session, auth.recheck(session?.identity, ['admin']) === undefined),
      pending: this.#pending.listFor(response),
      outage: findOutage(host),
      authRevision: auth.enabled && session === undefined ? undefined : authRevision(),
    }
    sendJson(response, 200, JSON.stringify(result))
  }

  #describeSession(session: UserSession | undefined, admin: boolean): Session {
    const { host, readOnly, memberName } = this.#options
    return {
      pageToken: this.#sessions.pageToken(session),
      authEnabled: host.auth.enabled,
      ...(session && { user: session.user }),
      admin,
      readOnly,
      memberId: hexId(host.memberId),
      memberName,
      maxRequestBytes: host.limits.maxRequestBytes,
      maxTxnOps: host.limits.maxTxnOps,
    }
  }

  async #forward(route: string, response: ServerResponse, session: UserSession | undefined): Promise<void> {
    const path = `/v3/${route.slice(routes.gateway.length)}`
    const need = path.startsWith('/v3/auth/') ? 'authenticated' : probeKeyRead
    if (loginReasons.has(await this.#checkPermission(response, session, need)))
      this.#denyAnonymous(routes.gateway, response)
    if (!this.#attempts.admit(response.req.headers[attemptHeader])) throw repeatedAttempt
    if (session !== undefined) response.req.headers.authorization = session.token
    if (!response.closed) this.#gateway.serve(path, response.req, response, session?.identity)
  }

  async #streamCluster(response: ServerResponse): Promise<void> {
    const sentMs = new Map<string, number>()
    response.req.resume()
    response.setHeader('content-type', 'application/json')
    await this.#requireUser(routes.cluster, response)
    while (!response.closed) {
      this.#checkMembership()
      if (this.#options.stopping.aborted) throw new RequestError('Stopped')
      const result = response.writableNeedDrain ? undefined : await this.#feed.next(sentMs)
      this.#checkMembership()
      // The permission check also extends the TTL of a simple (non-JWT) token while the page is open.
      await this.#requireUser(routes.cluster, response, 'local')
      if (result !== undefined) response.write(`${JSON.stringify({ result })}\n`)
      await sleep(this.#options.clock, updateMs, this.#options.stopping)
    }
  }

  async #sendClusterNow(response: ServerResponse): Promise<void> {
    await this.#require(response, 'admin')
    sendJson(response, 200, JSON.stringify(await this.#feed.pollNow()))
  }

  /** The other members reject a removed member's calls, so its polls would show all of them as unreachable. */
  #checkMembership(): void {
    if (this.#options.isRemoved()) throw failure(Code.FailedPrecondition, memberRemovedText)
  }

  async #sendLogins(response: ServerResponse, session: UserSession | undefined): Promise<void> {
    const { host, acceptsCertificates } = this.#options
    await this.#require(response, 'admin')
    const call = new HttpCallContext(response.req, response, session?.token)
    await toPromise((finish) => host.linearizeWithWriteErrors(call, finish))
    const users = host.auth.users(call).map((name) => {
      const { passwordHash, isAdmin = false } = host.auth.findIdentity(name) ?? {}
      return { name, hasPassword: Boolean(passwordHash?.length), isAdmin, roles: host.auth.rolesOf(name, call) }
    })
    const result: Logins = { users, acceptsCertificates }
    sendJson(response, 200, JSON.stringify(result))
  }

  async #sendQuotaRejections(response: ServerResponse, session: UserSession | undefined): Promise<void> {
    await this.#requireUser(routes.quotaRejections, response)
    const readable = this.#options.host.quotas.list('', new HttpCallContext(response.req, response, session?.token))
    const result = await this.#feed.findQuotaRejections(new Set(readable.map(({ prefix }) => prefix)))
    sendJson(response, 200, JSON.stringify(result))
  }

  async #sendReadableLeases(response: ServerResponse, session: UserSession | undefined): Promise<void> {
    const { host } = this.#options
    await this.#requireUser(routes.readableLeases, response)
    if (this.#options.awaitsQuorum()) throw new RequestError('NoQuorum')
    const { keys } = host
    const reader = keys.openKeyspaceReader(new HttpCallContext(response.req, response, session?.token), () => {
      if (response.closed) throw new RequestError('Canceled')
      if (host.keys !== keys) throw new RequestError('Stopped')
    })
    const result: ReadableLeases = { ids: (await findReadableLeases(reader)).map(String) }
    sendJson(response, 200, JSON.stringify(result))
  }

  async #sendTimeline(response: ServerResponse): Promise<void> {
    const { host, clock, times } = this.#options
    await this.#requireUser(routes.timeline, response)
    const { revision, compactRevision } = host.summary()
    const oldestRevision = Math.max(1, compactRevision)
    const result: Timeline = { atMs: clock.wallMs(), revision, oldestRevision, marks: times.downsample() }
    sendJson(response, 200, JSON.stringify(result))
  }

  async #checkSnapshot(response: ServerResponse, session: UserSession | undefined): Promise<void> {
    const { host, memberName } = this.#options
    await this.#require(response, 'admin')
    const call = new HttpCallContext(response.req, response, session?.token)
    const result: SnapshotCheck = { doubt: await findSnapshotDoubt(host, memberName, call) }
    sendJson(response, 200, JSON.stringify(result))
  }

  async #sendSnapshot(response: ServerResponse): Promise<void> {
    const { host, clock } = this.#options
    await this.#require(response, 'admin')
    const time = new Date(clock.wallMs()).toISOString().replaceAll(/[-:]|\.\d+/g, '')
    response.setHeader('content-type', 'application/octet-stream')
    response.setHeader('content-disposition', `attachment; filename="keelson-${time}.db"`)
    await pipeline(async function* () {
      for await (const { blob } of snapshotMessages(host)) yield blob
    }, response)
  }

  async #compareHashes(response: ServerResponse): Promise<void> {
    // A read-only console must not compare hashes, because that pauses the writes of a member of the remote cluster.
    if (this.#options.readOnly) throw readOnlyError
    await this.#require(response, 'admin')
    const { replica } = this.#options.host.member
    if (replica === undefined || getLag(replica.status()) === undefined) return sendJson(response, 200, '{}')
    const request = { case: 'status', value: { verify: true, countClients: false } } as const
    const { hashes } = await replica.request(request).catch((error: unknown) => {
      if (error instanceof RequestError || error instanceof BrokenInvariant) throw error
      throw failure(Code.FailedPrecondition, `keelson: ${errorMessage(error)}`)
    })
    const result: ReplicaHashes = { hashes }
    sendJson(response, 200, JSON.stringify(result))
  }

  #defragment(member: MemberInfo): Promise<void> {
    const calls = this.#calls
    return runMemberAction({ calls, clock: this.#options.clock }, [member], () => calls.defragment(member.id))
  }

  #moveLeader(target: MemberInfo): Promise<void> {
    const { host, clock } = this.#options
    const calls = this.#calls
    const leaderId = host.summary().leader
    const leader = host.cluster.members().find(({ id }) => id === leaderId)
    if (leader === undefined) throw failure(Code.FailedPrecondition, errorTable.NoLeader.text)
    return runMemberAction({ calls, clock }, [target, leader], () => calls.moveLeader(leader.id, target.id))
  }

  async #runMemberAction(
    route: string,
    response: ServerResponse,
    act: (member: MemberInfo) => Promise<void>,
  ): Promise<void> {
    const request = { memberId: '' }
    await this.#record(route, response, request, async () => {
      if (this.#options.readOnly) throw readOnlyError
      const { memberId } = await readStringFields(response.req, 'memberId')
      request.memberId = memberId
      await this.#require(response, 'admin')
      if (this.#options.awaitsQuorum()) throw failure(Code.FailedPrecondition, errorTable.NoQuorum.text)
      const member = this.#options.host.cluster.members().find(({ id }) => hexId(id) === memberId)
      if (member === undefined) throw new RequestError('MemberNotFound')
      await act(member)
    })
    sendJson(response, 200, '{}')
  }
}
