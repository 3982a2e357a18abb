/**
 * Tests how a follower handles a snapshot from its leader, using a real member on a real data directory and a scripted
 * leader.
 */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { eventually } from '../../../test/support/eventually.ts'
import { freePorts } from '../../../test/support/free-port.ts'
import { openHost } from '../../../test/support/host.ts'
import { temporaryDirectory } from '../../../test/support/temporary-directory.ts'
import { serveCalls } from '../../consensus/peer/calls.ts'
import { PeerTransport } from '../../consensus/peer/transport.ts'
import type { Entry } from '../../consensus/raft/entry.ts'
import { newMessage } from '../../consensus/raft/message.ts'
import { realClock } from '../../platform/io/clock.ts'
import { realEntropy } from '../../platform/io/entropy.ts'
import { silentLogger } from '../../platform/telemetry/log.ts'
import { decodeConfState } from '../../state/cluster/conf-state-record.ts'
import { bootstrapMembers } from '../../state/cluster/membership.ts'
import type { Host } from './host.ts'
import { peerCodec } from './peers/peer-codec.ts'
import type { TracedMessage } from './tracing/traced-message.ts'
import { openStateStream } from './transfer/state-stream.ts'

const token = 'test'
/** Entries that follow the bootstrap snapshot at index 1, term 1. */
const entriesOf = (term: number, last: number): Entry[] =>
  Array.from({ length: last - 1 }, (_, i) => ({ term, index: i + 2, type: 'normal', data: Buffer.alloc(0) }))

class Group implements AsyncDisposable {
  /** The member under test. */
  follower!: Host
  /** The member whose state the leader sends as a snapshot. */
  source!: Host
  replaced = 0
  onReplaced: (() => void) | undefined
  readonly #answers: TracedMessage[] = []
  readonly #directory: Awaited<ReturnType<typeof temporaryDirectory>>
  readonly #leader: PeerTransport<TracedMessage>
  readonly #ids: ReadonlyMap<string, bigint>

  private constructor(
    directory: Awaited<ReturnType<typeof temporaryDirectory>>,
    urls: ReadonlyMap<string, string>,
    { clusterId, members }: ReturnType<typeof bootstrapMembers>,
  ) {
    this.#directory = directory
    this.#ids = new Map(members.map(({ name, id }) => [name, id]))
    this.#leader = new PeerTransport<TracedMessage>({
      self: { memberId: this.#id('leader'), clusterId, version: '3.7.1', peerUrls: () => [urls.get('leader') ?? ''] },
      codec: peerCodec,
      clock: realClock,
      entropy: realEntropy,
      log: silentLogger,
      handlers: {
        onMessages: (_from, messages) => void this.#answers.push(...messages),
        onUnreachable: () => undefined,
        onRemoved: () => undefined,
        onSnapshot: () => Promise.reject(new Error('a leader takes no state')),
        isRemoved: () => false,
        members: () => [],
        versions: () => ({ release: '0.10.0' }),
        // A member asks a voter for its release at the start, and for its history before it installs a snapshot.
        rpc: serveCalls({
          fitSettings: () => ({ isEnabled: false, quotaBytes: 0, heapBytes: 0, processBytes: 0, valueCacheBytes: 0 }),
          historyEvidence: (request) => this.source.member.history.comparison.readings.readEvidence(request),
        }),
      },
    })
  }

  static async start(): Promise<Group> {
    const names = ['leader', 'follower', 'source']
    const ports = await freePorts(names.length)
    const urls = new Map(names.map((name, at) => [name, `http://127.0.0.1:${ports[at]}`]))
    const initialCluster = [...urls].map(([name, url]) => ({ name, peerUrls: [url] }))
    const directory = await temporaryDirectory()
    const group = new Group(directory, urls, bootstrapMembers(initialCluster, token))
    const open = (name: string): Promise<Host> =>
      openHost({
        // Only the test acts as leader.
        config: { name, dataDir: join(directory.path, name), initialCluster, electionTimeoutMs: 50_000 },
        onReplaced: () => {
          if (name !== 'follower') return
          group.replaced++
          group.onReplaced?.()
        },
      })
    group.follower = await open('follower')
    group.source = await open('source')
    await Promise.all([group.follower.start(), group.source.start()])
    await group.#leader.listen([urls.get('leader') ?? ''])
    for (const name of ['follower', 'source']) group.#leader.setPeer(group.#id(name), [urls.get(name) ?? ''])
    return group
  }

  get lastIndex(): number {
    return this.follower.member.consensus.status().lastIndex
  }

  /** Resends `entries` until they are acknowledged as durable, as a leader does. */
  async append(to: 'follower' | 'source', entries: readonly Entry[], commit: number): Promise<void> {
    const { term = 0, index = 0 } = entries.at(-1) ?? {}
    await eventually(`entry ${index} is acknowledged`, () => {
      this.#say(to, { type: 'MsgApp', term, index: 1, logTerm: 1, entries, commit })
      return this.#heard(to, (said) => said.term === term && !said.reject && said.index >= index)
    })
  }

  /** Probes whether the follower's log still has this entry. */
  async ask({ term, index }: Pick<Entry, 'term' | 'index'>): Promise<'there' | 'forgotten'> {
    this.#answers.length = 0
    const answer = await eventually('an answer', () => {
      this.#say('follower', { type: 'MsgApp', term, index, logTerm: term, commit: 0 })
      return this.#heard('follower', (said) => said.index === index)
    })
    return answer.reject ? 'forgotten' : 'there'
  }

  /** Sends a snapshot of `source` in `term`. `whileItTravels` runs once the follower has started to receive it. */
  async sendState(term: number, whileItTravels: () => Promise<void> = async () => undefined): Promise<number> {
    await this.source.member.machine.drain()
    const { applied, chunks, close } = await openStateStream(this.source.member.machine.engine)
    const { index } = applied
    const confState = decodeConfState(applied.confState)
    const snapshot = { index, term: applied.term, confState, data: Buffer.alloc(0) }
    const from = this.#id('leader')
    const to = this.#id('follower')
    async function* interrupted(): AsyncGenerator<Buffer> {
      for await (const chunk of chunks) yield chunk
      await whileItTravels()
    }
    try {
      await this.#leader.sendSnapshot(to, {
        meta: peerCodec.encode(newMessage({ type: 'MsgSnap', to, from, term, snapshot })),
        chunks: interrupted(),
      })
    } finally {
      await close()
    }
    return index
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#leader.close()
    await Promise.all([this.follower.stop(), this.source.stop()])
    await this.#directory[Symbol.asyncDispose]()
  }

  #id(name: string): bigint {
    return this.#ids.get(name) ?? 0n
  }

  #say(name: string, message: Partial<TracedMessage> & Pick<TracedMessage, 'type'>): void {
    const to = this.#id(name)
    this.#leader.send(to, newMessage({ ...message, to, from: this.#id('leader') }), false)
  }

  #heard(name: string, test: (said: TracedMessage) => boolean): TracedMessage | undefined {
    return this.#answers.find((said) => said.type === 'MsgAppResp' && said.from === this.#id(name) && test(said))
  }
}

const notNeeded = /does not need that snapshot/

test('a snapshot of a log prefix does not discard acknowledged entries (Raft paper figure 13, 6)', async () => {
  await using group = await Group.start()
  const entries = entriesOf(5, 101)
  await group.append('source', entries.slice(0, 80), 81)
  // The leader may count these entries once they are acknowledged, even if the follower does not know that they are
  // committed.
  await group.append('follower', entries, 50)
  await assert.rejects(group.sendState(5), notNeeded)
  assert.equal(await group.ask({ term: 5, index: 101 }), 'there')
  assert.equal(group.follower.member.consensus.status().commit, 81, 'what a state holds is committed')
  assert.equal(group.replaced, 0)
})

test('entries that arrive during a snapshot transfer are kept, and the snapshot is discarded', async () => {
  await using group = await Group.start()
  const entries = entriesOf(5, 101)
  await group.append('source', entries.slice(0, 80), 81)
  await assert.rejects(
    group.sendState(5, () => group.append('follower', entries, 50)),
    notNeeded,
  )
  assert.equal(await group.ask({ term: 5, index: 101 }), 'there')
  assert.equal(group.replaced, 0)
})

test('a snapshot replaces conflicting entries from an earlier leader', async () => {
  await using group = await Group.start()
  await group.append('follower', entriesOf(4, 101), 1)
  await group.append('source', entriesOf(5, 81), 81)
  assert.equal(await group.sendState(5), 81)
  assert.equal(group.replaced, 1)
  assert.equal(group.lastIndex, 81)
  assert.equal(await group.ask({ term: 5, index: 81 }), 'there')
})

test('stopping during a snapshot install leaves no engine open', async () => {
  await using group = await Group.start()
  await group.append('source', entriesOf(5, 81), 81)
  const stopped = new Promise<void>((resolve) => {
    group.onReplaced = () => void setImmediate(() => resolve(group.follower.stop()))
  })
  // The sender may lose its connection before it gets the response.
  await Promise.allSettled([group.sendState(5)])
  await stopped
  const { machine } = group.follower.member
  assert.equal(machine.appliedIndex, 81)
  await assert.rejects(async () => machine.engine.get(Buffer.from('a')), /closed/)
})

// Found by the member simulation: seed 3802043 at 1145223.
test('the log is truncated after a burst of writes, even if no further write follows', async () => {
  await using group = await Group.start()
  // The last snapshot marker may be 10,000 entries back, and 5,000 more are kept before it.
  await group.append('follower', entriesOf(5, 15_500), 15_500)
  await eventually('a cut', () => group.follower.member.logFirstIndex > 2 || undefined)
})

// Found by the member simulation: seed 3901419 at 7d8564e.
test('an initial member that has not started does not block peer calls', async () => {
  await using directory = await temporaryDirectory()
  const initialCluster = (await freePorts(2)).map((port, i) => ({
    name: `m${i}`,
    peerUrls: [`http://127.0.0.1:${port}`],
  }))
  const host = await openHost({ config: { name: 'm0', dataDir: directory.path, initialCluster } })
  const refused = assert.rejects(host.member.confirmLeader(), /no leader/)
  await Promise.all([refused, host.stop()])
})
