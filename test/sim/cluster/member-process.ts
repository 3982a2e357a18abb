/**
 * One run of a member's process: the real `Host` and services, started and stopped in the same order as in
 * `src/server/app`.
 */

import { BrokenInvariant } from '../../../src/base/assert.ts'
import { ReplicaService } from '../../../src/generated/keelson/replica.ts'
import type { Passwords } from '../../../src/platform/io/passwords.ts'
import { createLoggerTo, type Logger } from '../../../src/platform/telemetry/log.ts'
import { type HostedMethod, hostService } from '../../../src/protocols/api/calls/service.ts'
import { createServices, type Services } from '../../../src/protocols/api/services.ts'
import { startupExitCodes } from '../../../src/rules/exit-codes.ts'
import { type QueueOwners, queueDepths } from '../../../src/server/app/metrics/queue-metrics.ts'
import { exitCodeForError } from '../../../src/server/member/directory/startup-error.ts'
import { differenceMessage } from '../../../src/server/member/history/history-check.ts'
import type { Host } from '../../../src/server/member/host.ts'
import type { Queue } from '../../../src/server/member/limits.ts'
import type { Member } from '../../../src/server/member/member.ts'
import { RepairImpossible } from '../../../src/server/member/repair/status.ts'
import { replicaHandlers } from '../../../src/server/replica/service.ts'
import { SimpleTokens } from '../../../src/state/auth/simple-tokens.ts'
import { type HostInTest, openHost } from '../../support/host.ts'
import { findLeaks, memberDepths } from '../drained.ts'
import { startSimulatedJob } from './bulk-jobs.ts'
import { checkWriteBehind } from './checks/queues.ts'
import { withUnreliableLogReads } from './log-reads.ts'
import type { Machine } from './machine.ts'
import { drawSeed } from './plan.ts'
import { readFailure } from './platform/bad-block.ts'
import { Process } from './platform/scheduler.ts'
import { regionOpener } from './regions.ts'
import { simulatedVerifier } from './scrub.ts'
import { electionTimeoutMs, type World } from './world.ts'

const removedLingerMs = 1_000

export class MemberProcess extends Process {
  host: Host | undefined
  /** False if the process was started with `--auto-repair=false`. */
  autoRepair = true
  /** Keyed by path. Undefined while the member is not serving clients. */
  methods: ReadonlyMap<string, HostedMethod> | undefined
  /** One callback per open call, which tells its client that the connection broke. */
  readonly connections = new Set<() => void>()
  readonly #world: World
  readonly #machine: Machine
  #services: Services | undefined
  #stopping = false

  constructor(world: World, machine: Machine) {
    super(world.scheduler, machine.address, drawSeed(machine.random))
    this.#world = world
    this.#machine = machine
    this.hasReadErrors = () => machine.drive.hasReadErrors
    this.wallOffsetMs = machine.wallOffsetMs
    this.soon(() => this.#start().catch((error: unknown) => this.#onFatal(error)))
  }

  get #queueOwners(): Omit<QueueOwners, 'config'> | undefined {
    const { host } = this
    return host?.running && this.#services && { host, services: this.#services, passwords: this.#passwords() }
  }

  get isSendingSnapshot(): boolean {
    return this.host?.peers?.transport.peers().some((peer) => peer.snapshotSendsInFlight > 0) ?? false
  }

  /** Returns the depth of each queue in `server/member/limits.ts`. */
  queueDepths(): [Queue, number][] {
    const owners = this.#queueOwners
    return owners === undefined ? [] : (Object.entries(queueDepths(owners)) as [Queue, number][])
  }

  /** Describes the queues and reservations that are not empty. Undefined while no member is open. */
  findLeaks(): string[] | undefined {
    const owners = this.#queueOwners
    return owners && findLeaks(this.#machine.name, memberDepths(owners))
  }

  /** Clients see an unexpected error as `Unknown`, which they do not retry. */
  onUnplanned(error: unknown, method: string): void {
    const { drive, name } = this.#machine
    if (!drive.hasFailed)
      this.#world.runLog.failWith('a call fails only with a known error', error, `${method} at ${name}: `)
  }

  /** SIGTERM. */
  terminate(told = 'has stopped'): void {
    if (this.#stopping) return
    this.#stopping = true
    const stop = async (): Promise<void> => {
      this.methods = undefined
      this.#services?.stop()
      await this.host?.stop().catch((error: unknown) => this.#judge(error))
      this.#machine.end('kill', told)
    }
    this.soon(() => void stop()) // a failed stop is handled above
  }

  async #start(): Promise<void> {
    this.autoRepair = this.#machine.undoBitFlip === undefined
    const host = await openHost(this.#hostOptions())
    this.host = host
    this.#machine.hasOpened = true
    this.#machine.forcesNewCluster = false
    this.#machine.undoBitFlip = undefined
    const first = host.member
    this.#checkOpened(first)
    this.onMemberStart = (member) => {
      if (member !== first) this.#checkOpened(member)
    }
    this.#machine.outbox.attach(this, host)
    this.#services = createServices(host, {
      timers: {
        nowMs: () => this.monotonicMs(),
        after: (ms, run) => this.setTimer(ms, run),
        random: () => this.entropy.fraction(),
      },
      observer: { onClientRequest: () => undefined },
      extraServices:
        this.#world.site?.openReplica &&
        ((interceptor) => [hostService(ReplicaService, replicaHandlers(host, false), interceptor)]),
    })
    await host.start()
    await host.published
    if (this.#stopping) return
    const methods = this.#services.hosted.flatMap((service) => service.methods)
    this.methods = new Map(methods.map((method) => [method.definition.path, method]))
    this.#machine.repairs.checkClientView()
    this.#world.runLog.note(`${this.#machine.name} serves clients`)
  }

  /** Must run before the member receives a message, because the leader would resend whatever the member has lost. */
  #checkOpened(member: Member): void {
    const { name, repairs } = this.#machine
    const status = member.consensus.status()
    this.#world.promises.onStart(name, status)
    if (repairs.isDamaged) this.#world.promises.checkSlots(name, status, this.recoveredSlots)
    if (member.condition.is('halted')) this.#world.runLog.count('members that open halted')
    repairs.onOpened(member)
  }

  #onReplaced(): void {
    const { runLog } = this.#world
    const hasDiskRecovered = this.host?.condition.is('diskFailed')
    runLog.note(`${this.#machine.name} ${hasDiskRecovered ? 'reopens its data' : 'installs a state from the leader'}`)
    runLog.count(hasDiskRecovered ? 'disks recovered' : 'states installed')
    if (hasDiskRecovered) this.#machine.drive.hasFailed = false
    if (this.host?.condition.is('halted')) runLog.count('swaps of a halted member')
    this.#services?.onSnapshotInstall()
  }

  #hostOptions(): HostInTest {
    const { profile, runLog, origin, site } = this.#world
    const { name, address, peerUrls, options } = this.#machine
    const tokens = new SimpleTokens(0, (limit) => this.entropy.below(limit))
    const logger = this.#logger()
    const onFatal = (error: unknown): void => this.#onFatal(error)
    const interruptStreams = (): void => this.#services?.interrupt()
    const openReplica = site?.openReplica
    const isRunning = (): boolean => this.host?.running !== undefined
    const mounted = this.#machine.mount(this)
    const files = withUnreliableLogReads(mounted, { owner: this, runLog, isRunning })
    return {
      config: {
        name,
        dataDir: '/data',
        initialCluster: [],
        advertisePeerUrls: peerUrls,
        listenPeerUrls: peerUrls,
        advertiseClientUrls: [`http://${address}:2379`],
        storageEngine: this.#machine.storageEngine,
        forceNewCluster: this.#machine.forcesNewCluster,
        autoRepair: this.autoRepair,
        electionTimeoutMs,
        fastPath: this.#drawFastPath(),
        earlyCommit: this.#drawEarlyCommit(),
        ...profile.config,
        ...options.config,
      },
      backup: options.config.initialClusterState === undefined ? (origin ?? site)?.backup : undefined,
      openReplica: openReplica && ((member) => openReplica(member, this, { logger, interruptStreams, onFatal })),
      openRegions: regionOpener(this.#world, this.#machine),
      askClientPort: profile.hasClientNetwork ? (url) => this.#askClientPort(url) : undefined,
      clock: this,
      entropy: this.entropy,
      files,
      deviceReader: {
        ...mounted,
        open: (path, how) => (this.hasReadErrors() ? Promise.reject(readFailure()) : mounted.open(path, how)),
      },
      startBulkJob: (job) => startSimulatedJob(job, { owner: this, files, runLog }),
      verifyFiles: simulatedVerifier(this, mounted),
      logger,
      access: { tokens, passwords: this.#passwords(), clientCertAuth: true },
      onApplied: () => {
        this.#world.noteFloor(this.#machine)
        this.#world.replicas.onApplied(this.#machine)
        this.#machine.repairs.checkClientView()
        checkWriteBehind(this.#world, this.#machine)
      },
      onFatal,
      onStatus: (status) => {
        this.#machine.repairs.onStatus(status)
        this.#services?.onOutage()
      },
      onRemoved: () => void this.setTimer(removedLingerMs, () => this.#onRemoved()),
      onReplaced: () => this.#onReplaced(),
    }
  }

  async #askClientPort(url: string): Promise<NonNullable<Host['servingStatus']>> {
    await this.sleep(this.#world.profile.latencyMs)
    const peer = this.#world.machines.find(({ address }) => address === new URL(url).hostname)
    return peer?.process?.host?.servingStatus ?? Promise.reject(new Error('connection refused'))
  }

  #drawEarlyCommit(): boolean {
    const { earlyCommit = 1 } = this.#world.profile
    return earlyCommit === 1 || this.#machine.random.chance(earlyCommit)
  }

  #drawFastPath(): HostInTest['config']['fastPath'] {
    const { random } = this.#machine
    if (!random.chance(this.#world.profile.fastPath)) return undefined
    return { window: random.pick([4, 64]), maxEntryBytes: 1_024, maxInflight: 16, maxPending: random.pick([8, 64]) }
  }

  #logger(): Logger {
    const { runLog } = this.#world
    const write = (line: string): void => {
      if (line.includes(differenceMessage)) {
        runLog.count('differences found')
        runLog.fail('no false alarm about histories', `${this.#machine.name} logs ${line}`)
      }
      if (/"compacted-rows":[1-9]/.test(line)) runLog.count('checkpoint journals replayed')
      if (line.includes('"counted-rows":false')) runLog.count('starts without a count')
      // A crash may come between a checkpoint and the flush of the writes that ran next to it.
      if (line.includes('it depends on writes that were not yet stored')) runLog.count('checkpoints ahead of the rows')
      else if (line.includes('the index checkpoint was unusable')) runLog.count('checkpoints unusable')
      runLog.trace(() => `${this.#machine.name} logs ${line.slice(line.indexOf('"msg"') + 6, -2)}`)
    }
    return createLoggerTo({ write, close: () => undefined }, { level: 'info', format: 'json' })
  }

  /** A fake hasher with similar latency. Real bcrypt runs on threads, which the seed cannot control. */
  #passwords(): Passwords {
    const hash = (password: string): Promise<string> => this.sleep(this.entropy.below(150)).then(() => `#${password}`)
    return {
      waiting: 0,
      hash,
      matches: async (password, known) => (await hash(password)) === known,
      close: async () => undefined,
    }
  }

  #onRemoved(): void {
    if (this.#stopping) return
    // Some supervisors restart a removed member.
    this.#machine.retired ||= this.entropy.chance(0.7)
    this.terminate('ends: it was removed')
  }

  /** After a rollback, a member may exit with the code and the advice for lost data. Returns true if it did. */
  exitIfDiverged(error: unknown): boolean {
    if (!this.#world.isRolledBack || exitCodeForError(error) !== startupExitCodes.dataLost) return false
    if (!this.alive) return true
    this.#machine.onExit?.(startupExitCodes.dataLost)
    this.#machine.end('kill', `exits: ${String(error).slice(0, 240)}`)
    return true
  }

  #onFatal(error: unknown): void {
    if (this.exitIfDiverged(error)) return
    this.#judge(error)
    if (this.alive) this.#machine.onExit?.(exitCodeForError(error))
    this.terminate(`gives up: ${String(error).slice(0, 240)}`)
  }

  #judge(error: unknown): void {
    if (!this.alive || (!isBug(error) && this.#hasReasonToEnd(error))) return
    this.#world.runLog.failWith('a member ends only for a reason', error, `${this.#machine.name}: `)
  }

  #hasReasonToEnd(error: unknown): boolean {
    const { drive, undoBitFlip, hasOpened, options } = this.#machine
    if (drive.hasFailed || this.#machine.mayExit) return true
    // `awaitRepairs` fails the run if the member keeps giving up although a peer could repair it.
    if (error instanceof RepairImpossible && this.#machine.repairs.isDamaged) return true
    if (this.host !== undefined) return false
    undoBitFlip?.()
    return undoBitFlip !== undefined || (!hasOpened && options.config.initialClusterState === 'existing')
  }
}

/** These errors are bugs under any fault. */
export function isBug(error: unknown): boolean {
  return [BrokenInvariant, TypeError, RangeError, ReferenceError].some((kind) => error instanceof kind)
}
