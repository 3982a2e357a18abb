/**
 * The table of fault kinds. A new row is picked up automatically. Faults can overlap, and each undoes itself before it
 * resolves.
 */
import type { Message, MessageType } from '../../../src/consensus/raft/message.ts'
import { hasProposalId } from '../../../src/server/member/loop/command-prefix.ts'
import { checkpointFileName } from '../../../src/storage/engine/checkpoint-file.ts'
import { dumpName } from '../../../src/storage/engine/memory/dump.ts'
import type { Random } from '../../support/random.ts'
import type { Stop } from '../../support/simulated/disk.ts'
import { forceNewCluster } from './clients/disaster.ts'
import { flood } from './clients/flood.ts'
import { operations } from './clients/operator.ts'
import { type DamageScript, damageFaults } from './damage-faults.ts'
import type { Machine } from './machine.ts'
import type { MessageInterceptor } from './outbox.ts'
import type { Link } from './platform/network.ts'
import { statePath } from './state-damage.ts'
import type { World } from './world.ts'

export interface FaultContext {
  readonly world: World
  readonly random: Random
  /** The leader in half of the cases. */
  readonly target: Machine
  readonly forMs: number
  readonly script?: DamageScript | undefined
  readonly note: (what: string) => void
}

export type Fault = (strike: FaultContext) => Promise<void>
export type FaultName = keyof typeof faults

type Undo = () => void

const networkFaults = {
  isolate: (s) => holdFault(s, `${s.target.name} is cut off`, cut([...linksFrom(s), ...linksTo(s)])),
  mute: (s) => holdFault(s, `nobody hears ${s.target.name}`, cut(linksFrom(s))),
  deafen: (s) => holdFault(s, `${s.target.name} receives no messages`, cut(linksTo(s))),
  cutOneWay: (s) => {
    const other = s.random.pick(s.world.machines)
    return holdFault(s, `${other.name} does not hear ${s.target.name}`, cut(links(s.world, [s.target], [other])))
  },
  split: (s) => {
    const side = s.world.machines.filter((machine) => machine === s.target || s.random.chance(0.3))
    const rest = s.world.machines.filter((machine) => !side.includes(machine))
    const between = [...links(s.world, side, rest), ...links(s.world, rest, side)]
    return holdFault(s, `${side.map(({ name }) => name).join(', ')}: cut off from the rest`, cut(between))
  },
  deafenWhileHandingOver: async (s) => {
    const strike = { ...s, target: s.world.leader ?? s.target }
    const undo = intercept(s, ({ type }) => {
      if (type === 'MsgTimeoutNow') undo.push(...cut(linksTo(strike)))
      return undefined
    })
    await Promise.all([
      holdFault(s, `${strike.target.name} receives no messages once it transfers leadership`, undo),
      operations.moveLeader(s),
    ])
  },
  muteSuccessor: async (s) => {
    let successor: bigint | undefined
    const mute: MessageInterceptor = ({ type, from, to }) => {
      if (type === 'MsgTimeoutNow') successor ??= to
      return from === successor ? [] : undefined
    }
    await Promise.all([
      holdFault(s, 'all that the next leader says is lost', intercept(s, mute)),
      operations.moveLeader(s),
    ])
  },
  flap: async (s) => {
    s.note(`the links of ${s.target.name} flap for ${s.forMs} ms`)
    for (const untilMs = s.world.nowMs + s.forMs; s.world.nowMs < untilMs;) {
      const undo = cut([...linksFrom(s), ...linksTo(s)])
      await s.world.outside.sleep(s.random.below(1_500))
      if (s.random.chance(0.5)) s.world.network.reset(s.target.address)
      for (const heal of undo) heal()
      await s.world.outside.sleep(s.random.below(400))
    }
  },
  resetConnections: async ({ world, target, note }) => {
    note(`the connections of ${target.name} are reset`)
    world.network.reset(target.address)
  },
  slowLinks: (s) => {
    const ms = s.random.pick([50, 300, 1_200])
    const [way, slowed] = s.random.pick([
      ['from', linksFrom(s)],
      ['to', linksTo(s)],
    ] as const)
    return holdFault(
      s,
      `links ${way} ${s.target.name} take ${ms} ms more`,
      slowed.map((link) => raise(link, 'extraMs', ms)),
    )
  },
  flipBitsOnWire: (s) =>
    holdFault(
      s,
      `bits flip in what ${s.target.name} sends`,
      linksFrom(s).map((link) => raise(link, 'flips', 1 / 16)),
    ),
  loseMessages: (s) =>
    holdFault(
      s,
      'messages are lost',
      intercept(s, () => (s.random.chance(0.3) ? [] : undefined)),
    ),
  delayMessages: (s) =>
    holdFault(
      s,
      'messages overtake each other',
      intercept(s, () => (s.random.chance(0.3) ? [s.random.below(2_500)] : undefined)),
    ),
  needlessState: async (s) => {
    await Promise.all([
      holdFault(s, 'a state goes to a follower that has the entries', intercept(s, sendNeedlessState(s))),
      flood(s),
    ])
  },
  doubleMessages: (s) => {
    const double: MessageInterceptor = (message) => {
      if (!mayBeDuplicated(message) || !s.random.chance(0.3)) return undefined
      if (message.type === 'MsgProp') s.world.runLog.count('proposals doubled')
      return [0, s.random.below(2_500)]
    }
    return holdFault(s, 'messages come twice', intercept(s, double))
  },
} satisfies Record<string, Fault>

const dnsFaults = {
  slowDns: (s) => {
    const ms = s.random.pick([300, 2_500, 4_500])
    return holdFaultWithReconnect(s, `DNS takes ${ms} ms more`, [raise(s.world.network.dns, 'extraMs', ms)])
  },
  silentDns: (s) => {
    const host = s.random.pick(['*', s.target.host])
    return holdFaultWithReconnect(s, `DNS is silent for ${host}`, [listIn(s.world.network.dns.silent, host)])
  },
  changeAddress: (s) =>
    holdFault(s, `${s.target.name} has a new address that is not in DNS yet`, [
      s.world.network.readdress(s.target.host),
    ]),
} satisfies Record<string, Fault>

const processFaults = {
  exhaustDescriptors: (s) =>
    holdFaultWithReconnect(s, `${s.target.name} has no file descriptors left`, [
      raise(s.target.drive, 'descriptorShortages', 1),
      listIn(s.world.network.withoutDescriptors, s.target.address),
    ]),
  crash: (s) => crash(s, [s.target]),
  crashAll: (s) => crash(s, s.world.inService),
  crashAtFileCall,
  crashWhileStarting: (s) => {
    s.target.crash(drawStop(s))
    return crashAtFileCall(s)
  },
  crashWhileInstalling: async (s) => {
    await leaveBehind(s)
    const traps = s.world.inService.map((machine) => crashAfterRename(s, machine, '/state.incoming'))
    await holdFault({ ...s, forMs: 3_000 }, 'who receives a state may crash', traps)
  },
  crashInTransfer,
  crashWhileReading: async (s) => {
    await slowReads(s)
    s.target.crash(drawStop(s))
  },
  crashAfterVote: (s) => {
    s.world.leader?.crash('kill')
    return crashAfter(s, 'MsgVoteResp')
  },
  crashAfterAcknowledgement: (s) => crashAfter(s, 'MsgAppResp'),
  crashAfterAppend: (s) => crashAfter(s, 'MsgApp'),
  crashAfterRemoval,
  restart: (s) => {
    s.target.process?.terminate()
    return holdFault(s, `${s.target.name} is told to stop, and not started`, [s.target.supervisor.shut()])
  },
  changeEngine: async ({ target, random, note }) => {
    target.storageEngine = target.storageEngine === 'memory' ? 'rocksdb' : 'memory'
    note(`${target.name} gets --storage-engine ${target.storageEngine}`)
    target.crash(drawStop({ random }))
    if (random.chance(0.5)) target.crashAtFileCall(drawStop({ random }), random.between(1, 80))
  },
  sleep,
  sleepOnceElected,
  jumpClock: async ({ target, random, note }) => {
    const ms = random.pick([-1, 1]) * random.below(random.pick([5_000, 36_000_000]))
    note(`the wall clock of ${target.name} jumps by ${ms} ms`)
    target.wallOffsetMs += ms
    if (target.process !== undefined) target.process.wallOffsetMs += ms
  },
} satisfies Record<string, Fault>

const diskFaults = {
  slowDisk: (s) => {
    const ms = s.random.pick([100, 500, 3_000])
    return holdFault(s, `syncs of ${s.target.name} take ${ms} ms more`, [raise(s.target.drive, 'extraMs', ms)])
  },
  slowDisks: (s) =>
    holdFault(
      s,
      'all syncs take 400 ms more',
      s.world.machines.map(({ drive }) => raise(drive, 'extraMs', 400)),
    ),
  slowReads,
  hangDisk: (s) => holdFault(s, `the disk of ${s.target.name} hangs`, [s.target.drive.valve.shut()]),
  failDisk: (s) => {
    const call = s.random.pick(['write', 'write', 'sync', 'syncDirectory', 'rename', 'unlink'] as const)
    s.target.drive.disk.fail(call, 'EIO', { skip: s.random.below(3) })
    return holdFault(s, `a ${call} of ${s.target.name} may fail`, [() => s.target.drive.disk.heal()])
  },
  fillDisk: (s) => {
    const { disk } = s.target.drive
    disk.capacityBytes = disk.usedBytes + s.random.below(2_000)
    return holdFault(s, `the disk of ${s.target.name} is full`, [() => s.target.drive.disk.heal()])
  },
  flipBitInLog: async (s) => {
    // Corruption in the last flush is indistinguishable from a torn write.
    const { lastFlush } = s.target.drive
    if (lastFlush !== undefined) flipBit(s, lastFlush.path, lastFlush.position)
  },
  flipBitInState: async (s) => {
    const path = `${statePath}/${s.target.storageEngine === 'memory' ? dumpName : checkpointFileName}`
    flipBit(s, path, s.target.drive.disk.sizeOf(path))
  },
} satisfies Record<string, Fault>

export const faults = {
  ...networkFaults,
  ...dnsFaults,
  ...processFaults,
  ...diskFaults,
  ...damageFaults,
  ...operations,
  forceNewCluster,
  flood,
}

/** Keeps the fault in place for its duration, then undoes it. */
async function holdFault({ world, forMs, note }: FaultContext, what: string, undo: readonly Undo[]): Promise<void> {
  note(`${what}, until ${((world.nowMs + forMs) / 1000).toFixed(3)} s`)
  await world.outside.sleep(forMs)
  for (const step of undo) step()
}

/** For faults that affect only new connections: usually forces the target to reconnect. */
function holdFaultWithReconnect(s: FaultContext, what: string, undo: readonly Undo[]): Promise<void> {
  const how = s.random.pick(['stay', 'reset', 'crash'])
  if (how === 'reset') s.world.network.reset(s.target.address)
  else if (how === 'crash') s.target.crash('kill')
  return holdFault(s, what, undo)
}

function listIn(list: string[], item: string): Undo {
  list.push(item)
  return () => void list.splice(list.indexOf(item), 1)
}

function links({ network }: World, from: readonly Machine[], to: readonly Machine[]): Link[] {
  return from.flatMap((a) => to.filter((b) => b !== a).map((b) => network.link(a.address, b.address)))
}

function linksFrom({ world, target }: FaultContext): Link[] {
  return links(world, [target], world.machines)
}

function linksTo({ world, target }: FaultContext): Link[] {
  return links(world, world.machines, [target])
}

function cut(all: readonly Link[]): Undo[] {
  return all.map((link) => link.shut())
}

function raise<Field extends string>(thing: Record<NoInfer<Field>, number>, field: Field, by: number): Undo {
  thing[field] += by
  return () => {
    thing[field] -= by
  }
}

function intercept({ world }: FaultContext, interceptor: MessageInterceptor): Undo[] {
  return world.machines.map(({ outbox }) => {
    outbox.interceptors.add(interceptor)
    return () => outbox.interceptors.delete(interceptor)
  })
}

/**
 * Sends an unnecessary snapshot, as after lost acknowledgements. Waits for a commit with more entries in flight, then
 * drops all messages, so that the follower has entries beyond the snapshot but does not know their commit index.
 */
function sendNeedlessState({ world }: FaultContext): MessageInterceptor {
  let before: Message | undefined
  let sent = false
  return (message) => {
    if (sent) return []
    const { type, from, to, commit, index } = message
    if (type !== 'MsgApp' || to !== (before?.to ?? to)) return undefined
    sent = before !== undefined && before.commit < commit && commit < index
    before = message
    if (!sent) return undefined
    const process = world.machines.find(({ member }) => member?.memberId === from)?.process
    // The sender declines the first request, because its log continues from the follower's commit index.
    for (const ms of [0, 200])
      process?.after(ms, () => process.host?.peers?.send([{ ...message, type: 'MsgSnap', entries: [] }]))
    return []
  }
}

/** A forwarded command without a proposal id relies on the transport's at-most-once delivery. */
function mayBeDuplicated({ type, entries }: Message): boolean {
  return type !== 'MsgProp' || entries.every((entry) => entry.type !== 'normal' || hasProposalId(entry.data))
}

function slowReads(s: FaultContext): Promise<void> {
  const { name, process } = s.target
  const ms = s.random.pick([50, 500])
  return holdFault(
    s,
    `reads of the engine of ${name} take ${ms} ms more`,
    process ? [raise(process, 'engineReadMs', ms)] : [],
  )
}

function sleep(s: FaultContext): Promise<void> {
  const { process } = s.target
  process?.pause()
  return holdFault(s, `${s.target.name} sleeps`, [() => process?.resume()])
}

/** Pauses a new leader, which resumes with its first leader tasks half done. */
async function sleepOnceElected(s: FaultContext): Promise<void> {
  const { world, random } = s
  world.leader?.crash('kill')
  for (let ms = 0; ms < 3_000 && world.leader === undefined; ms += 2) await world.outside.sleep(2)
  await world.outside.sleep(random.below(4) * world.profile.latencyMs)
  await sleep({ ...s, target: world.leader ?? s.target })
}

function drawStop({ random }: Pick<FaultContext, 'random'>): Stop {
  return random.pick(['kill', 'power', 'power'])
}

function crash(s: FaultContext, machines: readonly Machine[]): Promise<void> {
  const names = machines.map(({ name }) => name).join(', ')
  const down = holdFault(
    s,
    `down: ${names}`,
    machines.map(({ supervisor }) => supervisor.shut()),
  )
  for (const machine of machines) machine.crash(drawStop(s))
  return down
}

function crashAtFileCall(s: FaultContext): Promise<void> {
  s.target.crashAtFileCall(drawStop(s), s.random.between(1, 40))
  return holdFault(s, `a call to a file may end ${s.target.name}`, [() => s.target.drive.disk.heal()])
}

/** Takes the target down during a burst of writes, so that it may need a snapshot afterwards. */
async function leaveBehind(s: FaultContext): Promise<void> {
  await Promise.all([crash(s, [s.target]), flood({ ...s, target: s.random.pick(s.world.inService) })])
}

/** One side loses power during a snapshot transfer, so that the other side gets no notification. */
async function crashInTransfer(s: FaultContext): Promise<void> {
  const { world, target, random } = s
  await leaveBehind(s)
  const looking = world.outside.every(2, () => {
    if (!target.process?.host?.peers?.transport.peers().some((peer) => peer.snapshotReceivesInFlight > 0)) return
    looking.cancel()
    random.pick([target, world.leader ?? target]).crash('power', 'while a state travels')
  })
  await holdFault({ ...s, forMs: 3_000 }, `a transfer to ${target.name} may lose an end`, [() => looking.cancel()])
}

/** Crashes the machine a few file operations after the next rename of `name`. */
function crashAfterRename(s: FaultContext, machine: Machine, name: string): Undo {
  const { disk } = machine.drive
  const stopObserving = machine.drive.observe((operation, path) => {
    if (operation !== 'rename' || !path.endsWith(name)) return
    stopObserving()
    machine.crashAtFileCall(drawStop(s), s.random.between(1, 15))
  })
  return () => {
    stopObserving()
    disk.heal()
  }
}

/** Crashes the sender of the next message of this type. The message is still sent. */
function crashAfter(s: FaultContext, wanted: MessageType): Promise<void> {
  let struck = false
  const watch: MessageInterceptor = ({ type, from }) => {
    if (struck || type !== wanted) return undefined
    struck = true
    const sender = s.world.machines.find(({ member }) => member?.memberId === from)
    s.world.outside.after(0.01, () => sender?.crash('power', `right after its ${type}`))
    return undefined
  }
  return holdFault(s, `a power failure waits for the next to send a ${wanted}`, intercept(s, watch))
}

/** Crashes all members except the target as soon as one member has applied the target's removal. */
async function crashAfterRemoval(s: FaultContext): Promise<void> {
  const { world, target } = s
  const id = target.member?.memberId ?? 0n
  const witness = s.random.pick([target, world.leader ?? target])
  let down: Promise<void> | undefined
  const looking = world.outside.every(1, () => {
    if (!witness.member?.machine.membership.isRemoved(id)) return
    down ??= crash(
      s,
      world.inService.filter((machine) => machine !== target),
    )
  })
  await operations.removeMember(s)
  await world.outside.sleep(50)
  looking.cancel()
  await down
}

/** Kills the target and flips a bit in the first `bytes` of a file before it restarts with `--auto-repair=false`. */
function flipBit({ world, target, random, note }: FaultContext, path: string, bytes: number): void {
  const { disk } = target.drive
  if (target.undoBitFlip !== undefined || target.repairs.isDamaged || bytes === 0) return
  target.crash('kill')
  const bit = random.below(bytes * 8)
  const undo = disk.flipBit(path, bit)
  if (undo === undefined) return
  note(`bit ${bit} of ${path} flips on ${target.name}; it is put right if a start is refused`)
  world.runLog.count('bits flipped on disk')
  target.undoBitFlip = () => {
    undo()
    target.undoBitFlip = undefined
  }
}
