/** Connects the peer transport to the current `Member`. Installing a snapshot replaces `Member`, but not `Peers`. */

import { hexId } from '../../../base/bytes.ts'
import { toError } from '../../../base/error-message.ts'
import { shape } from '../../../base/shape.ts'
import {
  type CallHandler,
  type CallHandlers,
  type CallName,
  type CallOf,
  type CallRoutes,
  callNames,
  isRelayed,
  type RelayedCall,
  type RequestInitOf,
  type ResponseOf,
  sendCall,
  serveCalls,
  type UnsignedCallName,
} from '../../../consensus/peer/calls.ts'
import type { PeerPage } from '../../../consensus/peer/peer-client.ts'
import type { PeerTls } from '../../../consensus/peer/peer-tls.ts'
import { PeerTransport } from '../../../consensus/peer/transport.ts'
import type { Message } from '../../../consensus/raft/message.ts'
import type { Clock, Timer } from '../../../platform/io/clock.ts'
import type { Entropy } from '../../../platform/io/entropy.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { Tracer } from '../../../platform/telemetry/tracing.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { Member as MemberRow } from '../../../state/cluster/membership.ts'
import { encodeVersion, ProtocolLevel } from '../../../state/cluster/protocol-level.ts'
import type { InitialMember, MemberIdentity } from '../directory/bootstrap.ts'
import { historyHandlers } from '../history/handlers.ts'
import { peerLimits } from '../limits.ts'
import type { Member } from '../member.ts'
import { peerCodec } from '../peers/peer-codec.ts'
import { isUrgent, type PeerLink } from '../peers/peer-link.ts'
import { type PeerStreamMessage, peerStreamCodec } from '../peers/peer-stream-codec.ts'
import { RoundTrips } from '../peers/round-trips.ts'
import { isRepairSnapshot } from '../repair/calls.ts'
import { repairHandlers } from '../repair/source.ts'
import { countChunks, startSnapshotSendSpan } from '../tracing/snapshot-spans.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'
import type { ReceiverStatus, SnapshotFormat, SnapshotOffer } from '../transfer/file-offer.ts'
import { SnapshotNotNeeded } from '../transfer/file-sender.ts'
import { DirectoryCheck, type DirectoryCheckOptions } from './directory-check.ts'
import { EmptyPeers } from './empty-peers.ts'
import { memberChangeHandlers } from './member-change-handlers.ts'
import { OldVoters } from './old-voters.ts'
import { Reachability, reachabilityCheckMs } from './reachability.ts'

/** A connection counts as healthy only after this long (etcd's `HealthInterval`). */
const stableConnectionMs = 5_000
const versionTimeoutMs = 2_000
/** How long the connection to a removed member is kept. */
const removalLingerMs = 1_000

export interface PeersOptions extends Pick<DirectoryCheckOptions, 'onOutvoted' | 'onWrongDirectory'> {
  readonly identity: MemberIdentity
  readonly version: string
  /** The client request limit, which also determines the size of peer messages. */
  readonly maxRequestBytes: number
  readonly clock: Clock
  readonly entropy: Entropy
  readonly logger: Logger
  readonly tls: PeerTls | undefined
  /** The shared secret by which members authenticate each other, if any. */
  readonly secret: Buffer | undefined
  /** This member's URLs in the cluster's member list. */
  readonly peerUrls: () => readonly string[]
  /** This member's URLs according to its flags. */
  readonly advertisedUrls: readonly string[]
  /** Where to look for peers that have moved together with this member. */
  readonly initialCluster?: readonly InitialMember[]
  /** Returns the current member, or undefined while it is being replaced. */
  readonly member: () => Member | undefined
  readonly versions: () => unknown
  readonly onRemoved: () => void
  readonly onFatal: (error: unknown) => void
  /** Returns what this member already has, for the sender of a snapshot. */
  readonly onSnapshotStatus: () => Promise<ReceiverStatus>
  /** Returns the format in which this member wants a large snapshot. */
  readonly onSnapshotOffer: (offer: SnapshotOffer) => Promise<SnapshotFormat>
  /** Handles an incoming snapshot. Resolves once it is installed. */
  readonly onSnapshot: (message: TracedMessage, chunks: AsyncIterable<Buffer>) => Promise<void>
  readonly observe: PeerObserver
  readonly tracer: Tracer | undefined
  /** The calls that other parts of the server handle. */
  readonly extraCalls?: Partial<CallRoutes<Exclude<CallName, CallOf<'member'>>>> | undefined
}

/** Receives peer latency measurements. */
export interface PeerObserver {
  onRoundTrip(id: bigint, seconds: number): void
  onSnapshotSent(to: bigint, seconds: number): void
  onSnapshotReceived(from: bigint, seconds: number): void
}

export class Peers implements PeerLink {
  readonly transport: PeerTransport<PeerStreamMessage>
  readonly directories: DirectoryCheck
  readonly oldVoters: OldVoters
  readonly #options: PeersOptions
  #known = new Set<bigint>()
  #others: readonly MemberRow[] = []
  readonly #sending = new Set<bigint>()
  readonly #roundTrips = new RoundTrips()
  readonly #emptyPeers: EmptyPeers
  readonly #reachabilityTimer: Timer

  constructor(options: PeersOptions) {
    const { identity, version, clock, entropy, logger, tls } = options
    this.#options = options
    this.#emptyPeers = new EmptyPeers({ ...options, peers: this })
    this.oldVoters = new OldVoters({ ...options, peers: this })
    this.directories = new DirectoryCheck({ ...options, disconnect: (id, why) => this.transport.disconnect(id, why) })
    this.transport = new PeerTransport<PeerStreamMessage>({
      self: { ...identity, version, peerUrls: options.peerUrls },
      codec: peerStreamCodec,
      limits: peerLimits(options.maxRequestBytes),
      clock,
      entropy,
      log: logger,
      tls,
      secret: options.secret,
      handlers: {
        onMessages: (from, messages) => {
          if (!this.oldVoters.admits(from)) return
          const member = options.member()
          member?.consensus.receive(() => {
            for (const message of messages) {
              if (!this.#emptyPeers.admits(from, message.type)) continue
              if (message.type === 'parcel') member.onRegionMessage(from, message.bytes)
              else member.consensus.step(message)
            }
          })
        },
        isEmpty: () => this.#emptyPeers.isSelfEmpty,
        directories: this.directories,
        onStream: (from, { directory, isEmpty = false }) => {
          const isConfirmed = this.directories.onAccepted(from, directory)
          this.#emptyPeers.onStream(from, { mayLackData: isEmpty && !isConfirmed })
          this.oldVoters.onStream(from)
        },
        onReached: (id) => this.oldVoters.onStream(id),
        onUnreachable: (id) => options.member()?.consensus.reportUnreachable(id),
        onGone: (id) => {
          options.member()?.availability.onPeerExited(id)
          options.member()?.consensus.reportGone(id)
        },
        onRemoved: options.onRemoved,
        onSnapshot: async (from, meta, chunks) => {
          if (!this.oldVoters.admits(from)) throw new RequestError('NotCapable')
          if (!this.#emptyPeers.admits(from, 'MsgSnap')) throw new RequestError('HistoryUnconfirmed')
          await options.onSnapshot(peerCodec.decode(meta, 0, meta.length), chunks)
        },
        isRemoved: (id) => options.member()?.cluster.shouldRejectAsRemoved(id) ?? false,
        members: () => membersJson(options.member()?.machine.membership.storedMembers() ?? []),
        versions: options.versions,
        rpc: { ...serveCalls(this.#withRelay(this.#handlers())), ...options.extraCalls },
        onRoundTrip: (id, seconds) => {
          this.#roundTrips.record(id, seconds * 1000)
          options.observe.onRoundTrip(id, seconds)
        },
        onSnapshotSent: (to, seconds) => options.observe.onSnapshotSent(to, seconds),
        onSnapshotReceived: (from, seconds) => options.observe.onSnapshotReceived(from, seconds),
      },
    })
    const reachability = new Reachability({
      memberId: identity.memberId,
      logger,
      advertisedUrls: options.advertisedUrls,
      registeredUrls: options.peerUrls,
      initialCluster: options.initialCluster ?? [],
      peers: () => this.#others,
      isConnected: (id) => this.connectivity.isConnected(id),
      suggest: (id, urls) => this.transport.suggestUrls(id, urls),
      isOneWay: () => this.transport.isOneWay,
      announce: (urls) => this.transport.announceMove(urls),
    })
    this.#reachabilityTimer = clock.every(reachabilityCheckMs, () => reachability.check())
  }

  close(): Promise<void> {
    this.#reachabilityTimer.cancel()
    this.#emptyPeers.close()
    this.oldVoters.close()
    return this.transport.close()
  }

  readonly connectivity = {
    isConnected: (id: bigint): boolean => this.#isSelf(id) || this.connectedSinceMs(id) !== undefined,
    isStablyConnected: (id: bigint): boolean => {
      if (this.#isSelf(id)) return true
      const since = this.connectedSinceMs(id)
      return since !== undefined && this.#options.clock.monotonicMs() - since > stableConnectionMs
    },
  }

  connectedSinceMs(id: bigint): number | undefined {
    return this.transport.activeSinceMs(id)
  }

  get instance(): string {
    return this.transport.instance
  }

  /** True if the peer may have started without its data. See `EmptyPeers`. */
  mayLackData(id: bigint): boolean {
    return this.#emptyPeers.mayLackData(id)
  }

  recheckDirectories(): void {
    this.directories.recheck()
  }

  roundTripMs(id: bigint): number {
    return this.#roundTrips.shortestMs(id)
  }

  setMembers(members: readonly MemberRow[]): void {
    const current = new Set(members.map(({ id }) => id))
    for (const id of this.#known) if (!current.has(id)) this.#removeSoon(id)
    // If a member's row is damaged, the transport learns its URLs when it connects.
    this.#others = members.filter(({ id, peerUrls }) => !this.#isSelf(id) && peerUrls.length > 0)
    for (const { id, peerUrls } of this.#others) this.transport.setPeer(id, peerUrls)
    this.#known = current
  }

  /** Keeps the connection briefly, so that a removed member can learn of its removal from the log. */
  #removeSoon(id: bigint): void {
    this.#options.clock.setTimer(removalLingerMs, () => {
      if (this.#known.has(id)) return
      this.transport.removePeer(id)
      this.#roundTrips.forget(id)
      this.directories.forget(id)
    })
  }

  send(messages: readonly TracedMessage[]): void {
    for (const message of messages) {
      if (message.type === 'MsgSnap') this.#sendSnapshot(message)
      else this.transport.send(message.to, message, isUrgent(message))
    }
  }

  flush(): void {
    this.transport.flush()
  }

  sendRegionPacket(to: bigint, bytes: Buffer, urgent: boolean): void {
    this.transport.send(to, { type: 'parcel', bytes }, urgent)
  }

  call<Name extends UnsignedCallName>(
    to: bigint,
    name: Name,
    request: RequestInitOf<Name>,
    timeoutMs: number,
  ): Promise<ResponseOf<Name>> {
    return sendCall(this.transport, to, name, request, { timeoutMs })
  }

  async versionOf(id: bigint): Promise<string> {
    return parseVersionResponse((await this.readVersionPage(id, versionTimeoutMs)).json)
  }

  /** Returns the `/version` of the first of the member's URLs that responds. */
  async readVersionPage(id: bigint, timeoutMs: number): Promise<PeerPage> {
    const urls = this.#options.member()?.machine.membership.member(id)?.peerUrls ?? []
    let failure: unknown = new Error('no address of the member is known')
    for (const url of urls) {
      try {
        return await this.transport.getJson(url, '/version', { timeoutMs, idempotent: true })
      } catch (error) {
        failure = error
      }
    }
    throw failure
  }

  #isSelf(id: bigint): boolean {
    return id === this.#options.identity.memberId
  }

  /** Sends at most one snapshot to each peer at a time. The Raft core waits for the report. */
  #sendSnapshot(message: Message): void {
    const member = this.#options.member()
    if (member === undefined || this.#sending.has(message.to)) return
    this.#sending.add(message.to)
    if (!member.condition.permits.sendsSnapshot) {
      this.#withholdSnapshot(member, message.to)
      return
    }
    const { message: traced, span } = startSnapshotSendSpan(message, this.#options.tracer)
    const report = (ok: boolean, error?: Error): void => {
      this.#sending.delete(message.to)
      span?.end(error)
      // `member` may have been replaced during the transfer, so report to the current one. If the new member also tried
      // to send this peer a snapshot, `#sending` blocked it, and its Raft core would wait all term for a report.
      this.#options.member()?.consensus.reportSnapshot(message.to, ok)
    }
    const logFields = { 'to-peer': hexId(message.to), 'raft-index': message.snapshot?.index }
    this.#options.logger.info('sending database snapshot', logFields)
    let sentIndex: number | undefined
    member
      .sendState(
        traced,
        (snapshot, chunks) => {
          sentIndex = snapshot.snapshot?.index ?? 0
          span?.set('keelson.raft.snapshot.index', sentIndex)
          // A repair needs a term that is at least as recent as the state, which has only now been chosen.
          const term = isRepairSnapshot(message) ? member.raftTerm : message.term
          return this.transport.sendSnapshot(snapshot.to, {
            meta: peerCodec.encode({ ...snapshot, term }),
            chunks: span === undefined ? chunks : countChunks(chunks, span),
          })
        },
        { isRepair: isRepairSnapshot(message) },
      )
      .then(
        () => {
          this.#options.logger.info('sent database snapshot', logFields)
          report(true)
          if (isRepairSnapshot(message)) member.consensus.reportStateSent(message.to, sentIndex ?? 0)
        },
        (error: unknown) => {
          if (error instanceof SnapshotNotNeeded) {
            this.#options.logger.info('the member no longer needs a snapshot', { ...logFields, commit: error.index })
            report(false)
            return member.consensus.reportStateSent(message.to, error.index)
          }
          if (sentIndex === undefined) this.transport.countUnsentSnapshot(message.to)
          this.#options.logger.warn('failed to send database snapshot', { ...logFields, error })
          report(false, toError(error))
        },
      )
  }

  /** The report is delayed, because the Raft core would otherwise ask again after every heartbeat. */
  #withholdSnapshot({ condition, limits }: Member, to: bigint): void {
    const { clock, logger, member } = this.#options
    this.transport.countUnsentSnapshot(to)
    logger.warn('a member needs a snapshot, which this one must not send', {
      'to-peer': hexId(to),
      condition: condition.current,
      advice:
        'do nothing if a healthy member can lead. Otherwise keep all data directories, including that of the member that ' +
        'is behind, and see docs/runbooks.md#my-data-is-damaged',
    })
    clock.setTimer(2 * limits.electionTimeoutMs, () => {
      this.#sending.delete(to)
      member()?.consensus.reportSnapshot(to, false)
    })
  }

  #requireMember(): Member {
    const member = this.#options.member()
    if (member === undefined) throw new RequestError('Stopped')
    return member
  }

  /** Passes the relayed calls on to the leader, if this member is the caller's region leader. */
  #withRelay(handlers: CallHandlers<CallOf<'member'>>): CallHandlers<CallOf<'member'>> {
    const serveOrRelay =
      <Name extends RelayedCall>(name: Name): CallHandler<Name> =>
      (request, source) => {
        const { leadership } = this.#requireMember()
        return leadership.relaysFor(source.from)
          ? leadership.callLeader(name, request)
          : handlers[name](request, source)
      }
    return { ...handlers, ...Object.fromEntries(callNames.filter(isRelayed).map((name) => [name, serveOrRelay(name)])) }
  }

  #handlers(): CallHandlers<CallOf<'member'>> {
    const member = (): Member => this.#requireMember()
    return {
      leaseRenew: async ({ id }) => ({ id, ttl: await member().leases.lessor.renew(id) }),
      leaseRenewMany: (ids) => member().leases.calls.localRenewBatch(ids),
      leaseRenewAs: (renewals) => member().leases.calls.judgeAndRenewBatch(renewals),
      leaseTimeToLive: async ({ id, keys: withKeys }) => {
        const found = await member().leases.calls.localTimeToLive(id, withKeys)
        const { remainingSeconds = -1, grantedSeconds = 0, keys = [] } = found ?? {}
        return { id, ttl: remainingSeconds, grantedTtl: grantedSeconds, keys }
      },
      leaseDeadlines: async (times) => {
        await member().leases.deadlines.receive(times)
      },
      ...memberChangeHandlers(member),
      ...historyHandlers(member, (from) => this.#emptyPeers.onPeerHasKeys(from)),
      ...repairHandlers({
        member,
        peers: this,
        isSendingTo: (id) => this.#sending.has(id),
        waitsForOldVoter: () => this.oldVoters.reason !== undefined,
        logger: this.#options.logger,
      }),
      memberList: async ({ linearizable }) => {
        const { clusterId, memberId } = this.#options.identity
        // A member that has lost its data would take such a list as proof that it is new.
        if (member().machine.membership.hasOnlyIds) throw new RequestError('StateDamaged')
        if (linearizable) await member().confirmLeader()
        return { header: { clusterId, memberId }, members: member().cluster.members() }
      },
      replica: (request) => {
        const { replica } = member()
        if (replica === undefined) throw new RequestError('NotCapable')
        return replica.serveLeaderRequest(request)
      },
      vitals: (report, { from }) => member().placement.serve(from, report),
      watchedRevision: () => ({ revision: member().background.fit.watched.readOwn() }),
      fitSettings: () => member().background.fit.settings,
      compactToFit: (compaction, { from }) => member().background.fit.serveRequest(from, compaction),
      snapshotStatus: () => {
        this.transport.noteWaitingSnapshot()
        return this.#options.onSnapshotStatus()
      },
      snapshotOffer: (offer) => this.#options.onSnapshotOffer(offer),
      hashKv: async ({ revision }) => {
        const { hash, compactRevision, hashRevision } = await member().background.corruption.serveHash(revision)
        return { hash, compactRevision, hashRevision }
      },
    }
  }
}

const versionResponse = shape.pick({ etcdserver: shape.string, rules: shape.optional(shape.count) })

function parseVersionResponse(response: unknown): string {
  const { etcdserver: version, rules } = versionResponse(response, '/version')
  // The field `rules` holds the protocol level. A pod without a member does not send it.
  return encodeVersion(version, rules ?? ProtocolLevel.Initial)
}

/** Encodes members as etcd's peer API does. Ids are bare 64-bit numbers, which JSON.stringify cannot write. */
function membersJson(members: readonly MemberRow[]): string {
  const objects = members.map(({ id, peerUrls, name, clientUrls, isLearner }) => {
    const rest = JSON.stringify({
      peerURLs: peerUrls,
      ...(isLearner ? { isLearner } : {}),
      name,
      ...(clientUrls.length > 0 ? { clientURLs: clientUrls } : {}),
    })
    return `{"id":${id},${rest.slice(1)}`
  })
  return `[${objects.join(',')}]`
}
