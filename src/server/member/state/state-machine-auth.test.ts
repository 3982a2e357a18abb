import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openStateMachine, waitingContext } from '../../../../test/support/fixtures/state-machine.ts'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { PutRequest } from '../../../generated/etcdserverpb/kv.ts'
import { Command, type CommandHeader } from '../../../generated/keelson/raft.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import { encodeVersion } from '../../../state/cluster/protocol-level.ts'
import { openEngine } from '../../../storage/engine/open.ts'
import { bootstrapEngine } from '../directory/bootstrap.ts'

type Asked = CommandHeader | undefined

/** Creates a standalone state machine that the test feeds with entries. */
async function scene() {
  const engine = await openEngine({ kind: 'memory', directory: '/state', files: new SimulatedDisk(1).start() })
  const initialCluster = [{ name: 'm', peerUrls: ['http://localhost:2380'] }]
  await bootstrapEngine({ engine, name: 'm', initialCluster, token: 't' })
  const told: [string, number][] = []
  let outcome = ''
  const machine = await openStateMachine(engine, (event) => {
    if (event.type === 'authApplied') told.push([event.request.case, event.index])
  })
  const context = waitingContext(machine, (error) => {
    outcome = error?.reason ?? 'done'
  })
  /** Applies one command and returns its failure reason, or `done`. */
  const apply = async (request: CommandRequest, header?: Asked): Promise<string> => {
    const data = Command.encode({ id: 7n, term: 0n, header, request })
    outcome = 'unanswered'
    await machine.apply([{ type: 'normal', index: machine.appliedIndex + 1, term: 1, data }], context)
    return outcome
  }
  return { machine, apply, told }
}

const hashedPassword = Buffer.from('hash').toString('base64')

async function guarded() {
  const at = await scene()
  const { apply, machine } = at
  for (const name of ['root', 'ann']) {
    const value = { name, password: '', hashedPassword, options: undefined }
    assert.equal(await apply({ case: 'authUserAdd', value }), 'done')
  }
  await apply({ case: 'authUserGrantRole', value: { user: 'root', role: 'root' } })
  await apply({ case: 'authRoleAdd', value: { name: 'r' } })
  const perm = { permType: 2 as const, key: 'a', rangeEnd: '' }
  await apply({ case: 'authRoleGrantPermission', value: { name: 'r', perm } })
  await apply({ case: 'authUserGrantRole', value: { user: 'ann', role: 'r' } })
  assert.equal(await apply({ case: 'authEnable', value: {} }), 'done')
  return { ...at, as: (username: string): Asked => ({ username, authRevision: machine.auth.revision }) }
}

const put = (key: string): CommandRequest => ({ case: 'put', value: PutRequest.create({ key }) })

test('permissions are checked when a command is applied, not when it is proposed', async () => {
  const { machine, apply, as } = await guarded()
  const proposedBy = as('ann')
  assert.equal(await apply(put('a'), proposedBy), 'done')
  assert.equal(await apply(put('b'), proposedBy), 'PermissionDenied')
  assert.equal(await apply(put('a'), undefined), 'UserEmpty')
  assert.equal(await apply({ case: 'authRoleDelete', value: { role: 'r' } }, as('root')), 'done')
  assert.equal(await apply(put('a'), proposedBy), 'AuthOldRevision')
  assert.equal(await apply(put('a'), as('ann')), 'PermissionDenied')
  assert.equal(machine.store.revision, 2, 'one put was carried out')
  assert.equal(await apply({ case: 'authDisable', value: {} }, as('ann')), 'PermissionDenied')
  assert.equal(await apply({ case: 'authDisable', value: {} }, as('root')), 'done')
  assert.equal(await apply(put('b'), undefined), 'done')
  await machine.close()
})

test('a login is reported with its entry index, unless the user may not log in', async () => {
  const { machine, apply, as, told } = await guarded()
  const login = (name: string): Promise<string> =>
    apply({ case: 'authenticate', value: { name, simpleToken: 'abc' } }, undefined)
  told.length = 0
  assert.equal(await login('ann'), 'done')
  assert.deepEqual(told, [['authenticate', machine.appliedIndex]])
  assert.equal(await login('bob'), 'AuthFailed')
  assert.equal(await apply({ case: 'authDisable', value: {} }, as('root')), 'done')
  assert.equal(await login('ann'), 'AuthNotEnabled')
  assert.deepEqual(
    told.map(([kind]) => kind),
    ['authenticate', 'authDisable'],
  )
  await machine.close()
})

test('a grant is applied according to the protocol level in the log', async () => {
  const { apply, machine } = await scene()
  const held = async (name: string): Promise<number | undefined> => {
    await apply({ case: 'authRoleAdd', value: { name } })
    for (const [permType, rangeEnd] of [
      [0, ''],
      [0, 'c'],
      [1, 'c'],
    ] as const) {
      await apply({ case: 'authRoleGrantPermission', value: { name, perm: { permType, key: 'a', rangeEnd } } })
    }
    return machine.auth.permissionsOf(name)?.length
  }
  await apply({ case: 'clusterVersionSet', value: { ver: '3.7.0' } })
  assert.equal(await held('before'), 2)
  await apply({ case: 'clusterVersionSet', value: { ver: encodeVersion('3.7.0', 1) } })
  assert.equal(await held('after'), 3)
  assert.equal(machine.membership.version, '3.7.0')
})
