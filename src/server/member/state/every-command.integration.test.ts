/**
 * Any log can be applied on every member, and the resulting state can be read back, both after a restart and from a
 * snapshot.
 *
 * Commands are generated from the definition of `keelson.raft.Command` in `proto/`, so new commands are covered
 * automatically. Commands that carry an RPC request use the RPC fuzzer's inputs: values that collide with each other,
 * and some unexpected ones.
 */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import type { DescField, DescMessage } from '@bufbuild/protobuf'
import * as fc from 'fast-check'
import { camelCase } from '../../../../scripts/proto/names.ts'
import { arbitraryMessage, type Properties, registry } from '../../../../scripts/proto/testing.ts'
import {
  applyAndFlush,
  type Data,
  dumpReplicatedRows,
  newState,
  openStateMachine,
} from '../../../../test/support/fixtures/state-machine.ts'
import { isFullForm } from '../../../../test/support/full-form.ts'
import { fuzzedMethods } from '../../../../test/support/rpc/rpc-messages.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { encodeConfChange } from '../../../consensus/raft/conf-change-codec.ts'
import type { ConfChangeV1 } from '../../../consensus/raft/conf-state.ts'
import { draftMessage } from '../../../consensus/raft/message.ts'
import { RangeRequest, type RequestOpInit } from '../../../generated/etcdserverpb/kv.ts'
import { Command, type CommandInit, MemberChange } from '../../../generated/keelson/raft.ts'
import { KeyValue } from '../../../generated/mvccpb/kv.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { encodeVersion, supportedLevel } from '../../../state/cluster/protocol-level.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { openEngine } from '../../../storage/engine/open.ts'
import { stateDirectories } from '../data-files.ts'
import { receiveStateSnapshot, sendStateSnapshot } from '../transfer/snapshot-transfer.ts'
import type { StateMachine } from './state-machine.ts'

type Request = NonNullable<CommandInit['request']>

function described(typeName: string): DescMessage {
  const found = registry.getMessage(typeName)
  assert.ok(found !== undefined, `proto/ describes ${typeName}`)
  return found
}

/** Uses few ids, so that changes often hit existing members. */
const memberId = fc.bigInt(1n, 4n)

function requestOf({ name, message }: DescField): fc.Arbitrary<Request> {
  assert.ok(message !== undefined, `${name} is a message`)
  const fuzzed = fuzzedMethods.find(({ method }) => method.request.typeName === message.typeName)
  const values = (fuzzed?.message ?? arbitraryMessage(message)) as fc.Arbitrary<Properties>
  return fc
    .tuple(values, memberId)
    .map(
      ([value, id]) =>
        ({ case: camelCase(name), value: 'memberId' in value ? { ...value, memberId: id } : value }) as Request,
    )
}

const requests = described('keelson.raft.Command').oneofs.flatMap(({ fields }) => fields.map(requestOf))

/**
 * Unusually long or deep commands. Some builds accepted these names and this transaction into the log but could not
 * apply them.
 */
const extreme: fc.Arbitrary<Request> = fc.oneof(
  fc
    .constantFrom(65_533, 65_536, 1_500_000)
    .map((bytes) => ({ case: 'put', value: { key: 'k'.repeat(bytes) } }) as const),
  fc
    .tuple(fc.constantFrom('authRoleAdd' as const, 'authUserAdd' as const), fc.constantFrom(65_533, 65_534, 1_000_000))
    .map(([kind, bytes]) => ({ case: kind, value: { name: 'n'.repeat(bytes) } })),
  fc.integer({ min: 40, max: 50 }).map((levels) => {
    let op: RequestOpInit = { request: { case: 'requestPut', value: { key: 'deep' } } }
    for (let level = 1; level < levels; level++) op = { request: { case: 'requestTxn', value: { success: [op] } } }
    return { case: 'txn' as const, value: { success: [op] } }
  }),
)

/** How much of an entry a failure prints. */
const shownMax = 200

function dataOf(command: CommandInit): Data {
  const shown = (): string => fc.stringify(command).slice(0, shownMax)
  const data: Data = { type: 'normal', data: Command.encode({ id: 1n, ...command }) }
  return Object.assign(data, { [fc.toStringMethod]: shown })
}

/** The caller, which is checked while authentication is enabled. */
const header = fc.record({
  username: fc.constantFrom('root', 'root', 'u1', 'u1', 'u2', ''),
  authRevision: fc.constantFrom(1_000_000, 1_000_000, 1_000_000, 1, 0),
})

const entry: fc.Arbitrary<Data> = fc
  .tuple(
    fc.option(header, { freq: 10, nil: undefined }),
    fc.oneof({ weight: 30, arbitrary: fc.oneof(...requests) }, { weight: 1, arbitrary: extreme }),
  )
  .map(([header, request]) => dataOf({ header, request }))

const memberChange: fc.Arbitrary<Data> = fc
  .tuple(
    fc.constantFrom<ConfChangeV1['type']>('addNode', 'removeNode', 'updateNode', 'addLearnerNode'),
    memberId,
    arbitraryMessage(described('keelson.raft.MemberChange')),
  )
  .map(([type, id, about]: [ConfChangeV1['type'], bigint, Properties]) =>
    encodeConfChange({ type, id: 1n, nodeId: id, context: MemberChange.encode({ ...about, id, expected: '' }) }),
  )

/** Enables authentication, with a user who has some permissions. */
const guarded: readonly Data[] = (
  [
    { case: 'authUserAdd', value: { name: 'root' } },
    { case: 'authUserGrantRole', value: { user: 'root', role: 'root' } },
    { case: 'authUserAdd', value: { name: 'u1' } },
    { case: 'authRoleAdd', value: { name: 'r1' } },
    { case: 'authRoleGrantPermission', value: { name: 'r1', perm: { permType: 2, key: 'a', rangeEnd: 'b' } } },
    { case: 'authUserGrantRole', value: { user: 'u1', role: 'r1' } },
    { case: 'authEnable', value: {} },
  ] as const
).map((request) => dataOf({ header: { username: 'root', authRevision: 1_000_000 }, request }))

const newestLevel: readonly Data[] = [
  dataOf({ request: { case: 'clusterVersionSet', value: { ver: encodeVersion('3.7.0', supportedLevel) } } }),
]

const log = fc
  .tuple(
    fc.constantFrom([], newestLevel),
    fc.constantFrom([], guarded),
    fc.array(fc.oneof({ weight: 12, arbitrary: entry }, { weight: 1, arbitrary: memberChange }), {
      minLength: 200,
      maxLength: 400,
    }),
  )
  .map(([level, before, entries]) => [...level, ...before, ...entries])

const engineOf = (kind: Engine['kind'], directory: string): Promise<Engine> =>
  openEngine({ kind, directory, files: realFiles })

/** Sends a snapshot as if to a lagging member, and returns the engine that the receiver opens. */
async function sent(machine: StateMachine, directory: string): Promise<Engine> {
  const open = (folder: string): Promise<Engine> => engineOf('rocksdb', folder)
  const source = {
    engine: machine.engine,
    scheduler: machine.store.state.scheduler,
    appliedIndex: () => machine.appliedIndex,
    drain: () => machine.drain(),
    pinLog: () => () => undefined,
  }
  await sendStateSnapshot(source, draftMessage('MsgSnap', 2n), async (message, chunks) => {
    await receiveStateSnapshot({ files: realFiles, directory, open, message, chunks })
  })
  return open(stateDirectories(directory).next)
}

/** Returns the state that is visible to clients. */
async function toldBy(machine: StateMachine) {
  const { auth, membership, alarms, leases, quotas, store, confState } = machine
  const everything = RangeRequest.create({ key: '\0', rangeEnd: '\0' })
  return {
    confState,
    keys: (await store.range(everything)).kvs.map((kv) => KeyValue.encode(kv)),
    compacted: store.compactRevision,
    leases: [...leases.list()].sort((a, b) => (a.id < b.id ? -1 : 1)),
    users: auth.userNames().map((name) => auth.user(name)),
    roles: auth.roleNames().map((name) => [name, auth.permissionsOf(name)]),
    auth: [auth.enabled, auth.revision],
    members: membership.members(),
    quotas: quotas.list(),
    removed: membership.removed().toSorted(),
    versions: [membership.version, membership.downgrade],
    alarms: alarms.list().toSorted((a, b) => Number(a.memberId - b.memberId) || a.alarm - b.alarm),
  }
}

test('all members apply any log identically, and the state survives a restart and a snapshot transfer', async (t) => {
  const property = fc.property(log, async (entries) => {
    const place = testDirectory(t)
    const engine = await engineOf('rocksdb', join(place, 'one'))
    await newState(engine)
    const one = await openStateMachine(engine)
    await applyAndFlush(one, entries)

    const memory = await engineOf('memory', join(place, 'other'))
    await newState(memory)
    const other = await openStateMachine(memory)
    for (const data of entries) await applyAndFlush(other, [data])
    assert.ok(
      (await dumpReplicatedRows(engine)).equals(await dumpReplicatedRows(memory)),
      'two members have the same rows',
    )

    const told = await toldBy(one)
    const copy = await sent(one, join(place, 'sent'))
    for (const machine of [one, other]) await machine.close()
    for (const opened of [await engineOf('rocksdb', join(place, 'one')), copy]) {
      const again = await openStateMachine(opened)
      assert.deepEqual(await toldBy(again), told)
      await again.close()
    }
  })
  await fc.assert(property, { numRuns: isFullForm ? 20 : 4, plugins: [fc.interruptAfterTimeLimit(120_000)] })
})

test('a member stops at an entry that it cannot decode, and reports its index', async (t) => {
  const engine = await engineOf('memory', testDirectory(t))
  await newState(engine)
  const machine = await openStateMachine(engine)
  const index = machine.appliedIndex + 1
  const cutOff = Command.encode({ id: 1n, request: { case: 'put', value: { key: 'a' } } }).subarray(0, -1)
  assert.throws(() => machine.apply([{ type: 'normal', term: 1, index, data: cutOff }]), {
    message: new RegExp(`cannot read entry ${index} of the log: .*A newer release`),
  })
  await machine.close()
})

test('a member stops at a command that it does not know, and does not skip the entry', async (t) => {
  const engine = await engineOf('memory', testDirectory(t))
  await newState(engine)
  const machine = await openStateMachine(engine)
  const index = machine.appliedIndex + 1
  const emptyField6000 = Buffer.of(0x82, 0xf7, 0x02, 0x00)
  const data = Buffer.concat([Command.encode({ id: 1n }), emptyField6000])
  assert.throws(() => machine.apply([{ type: 'normal', term: 1, index, data }]), {
    message: new RegExp(`entry ${index} of the log: this release does not know its command. A newer release`),
  })
  assert.equal(machine.appliedIndex, index - 1)
  await machine.close()
})
