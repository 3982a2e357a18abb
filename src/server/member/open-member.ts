/**
 * Assembles a member from its data directory in dependency order: storage, the state machine, the Raft loop, the
 * services. A component calls those built before it, and reaches later ones through the events in `events.ts`.
 */

import { EventEmitter } from 'node:events'
import { assert } from '../../base/assert.ts'
import type { Clock } from '../../platform/io/clock.ts'
import { Wal } from '../../storage/wal/wal.ts'
import type { AccessConfig } from './access/access.ts'
import type { BulkJobs } from './bulk/bulk-jobs.ts'
import type { StateCopies } from './bulk/state-copies.ts'
import { stateDirectories } from './data-files.ts'
import type { MemberIdentity } from './directory/bootstrap.ts'
import { dispatchEvent } from './dispatch-event.ts'
import type { Emit, MemberEvent } from './events.ts'
import { OwnDirectory } from './identity/own-directory.ts'
import { Member } from './member.ts'
import type { MemberParts } from './member-parts.ts'
import type { MemberObserver } from './observer.ts'
import { type LoopOptions, openLoop } from './open-loop.ts'
import { type Disk, openMachine, readDisk } from './open-state.ts'
import type { PeerLink } from './peers/peer-link.ts'
import { QuotaEnforcer } from './prefix-quota/quota-enforcer.ts'
import { rejectRegionMember } from './regions-port.ts'
import type { ReplicaPort } from './replica-port.ts'
import { createServices } from './services.ts'
import { MemoryGuard } from './space/memory-guard.ts'
import { createMemoryBudget, openStateEngine, walOptions } from './start-options.ts'
import type { ApplyMetrics } from './state/apply-context.ts'
import type { StateMachine } from './state/state-machine.ts'
import { observeWithSpans } from './tracing/work-spans.ts'

export interface OpenMemberOptions extends LoopOptions, ApplyMetrics {
  readonly access: AccessConfig
  readonly copies: StateCopies
  readonly bulkJobs: BulkJobs
  /** Replaces `clock` for lease expiry, in tests. */
  readonly leaseClock?: Clock
  readonly verifyFiles?: MemberParts['verifyFiles']
  readonly askClientPort?: MemberParts['askClientPort']
  /** Returns the peer link once the member's identity is known. */
  readonly peers: (identity: MemberIdentity) => PeerLink
  /** May reject the loaded data, before the member writes or dials anything. */
  readonly checkLoaded?: ((loaded: Disk & { readonly machine: StateMachine }) => Promise<void>) | undefined
  /** If undefined, the member cannot follow or feed another cluster. */
  readonly openReplica?: ((member: Member) => ReplicaPort) | undefined
  /** Called when this member is removed from the cluster. */
  readonly onRemoved: () => void
}

/**
 * Opens the data directory as a member, without starting it.
 * @throws Error with the problem and the remedy. Nothing is left open.
 */
export async function openMember(options: OpenMemberOptions): Promise<Member> {
  const opened: (() => Promise<void>)[] = []
  try {
    const engine = await openStateEngine(options, stateDirectories(options.directory.member).current)
    opened.push(() => engine.close())
    if (options.openRegions === undefined) await rejectRegionMember(engine, options)
    const log = await Wal.open(walOptions(options))
    opened.push(() => log.wal.close())
    return await assemble(options, await readDisk(engine, log, options))
  } catch (error) {
    for (const close of opened.toReversed()) await close()
    throw error
  }
}

async function assemble(options: OpenMemberOptions, disk: Disk): Promise<Member> {
  const { config, clock, files, logger, resources, tracer, onApplied, onBackendCommit } = options
  const { memberId, clusterId, engine } = disk
  const events = new EventEmitter<{ event: [MemberEvent] }>()
  const emit: Emit = (event) => assert(events.emit('event', event), 'no event precedes the dispatcher', event.type)

  const peers = options.peers({ memberId, clusterId })
  const memoryBudget = createMemoryBudget(config)
  resources.memory.limitBytes = memoryBudget.boundOf('transfers')
  const machine = await openMachine(options, { engine, memoryBudget, metrics: { onApplied, onBackendCommit }, emit })
  await options.checkLoaded?.({ ...disk, machine })
  const ownDirectory = await OwnDirectory.open({ ...options, memberId, machine }, disk.log.entries)
  const observe = createObserver(options, machine)
  const memory = new MemoryGuard(memoryBudget, machine)
  const quotaEnforcer = new QuotaEnforcer(machine, clock)
  const loop = await openLoop(options, { disk, machine, memory, quotaEnforcer, peers, emit })
  const { consensus, proposals, reads, truncator, transferPace, regions, spans } = loop
  const parts: MemberParts = {
    config,
    memberId,
    clusterId,
    ownDirectory,
    clock,
    files,
    logger,
    resources,
    tracer,
    observe,
    memoryBudget,
    memory,
    quotaEnforcer,
    engine,
    log: disk.log.wal,
    raftLog: disk.raftLog,
    condition: options.condition,
    machine,
    consensus,
    proposals,
    reads,
    truncator,
    transferPace,
    peers,
    regions,
    entropy: options.entropy,
    directory: options.directory,
    leaseClock: options.leaseClock,
    verifyFiles: options.verifyFiles,
    askClientPort: options.askClientPort,
    access: options.access,
    copies: options.copies,
    bulkJobs: options.bulkJobs,
    onRemoved: options.onRemoved,
    onFatal: options.onFatal,
  }
  const member = new Member(parts, createServices(parts), options.openReplica)

  const receivers = { member, truncator, quotaEnforcer, logger, observe, spans: spans?.entries }
  events.on('event', (event) => dispatchEvent(event, receivers))
  options.condition.listen(() => member.onCondition())
  return member
}

function createObserver(
  { tracer, clock, observe }: OpenMemberOptions,
  { store }: StateMachine,
): MemberObserver | undefined {
  if (tracer === undefined) return observe
  return observeWithSpans(observe, {
    tracer,
    nowMs: () => clock.monotonicMs(),
    storeAttributes: () => ({
      'keelson.mvcc.revision': store.revision,
      'keelson.mvcc.compact_revision': store.compactRevision,
    }),
  })
}
