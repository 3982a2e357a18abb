import assert from 'node:assert/strict'
import { test } from 'node:test'
import { camelCase } from '../../../../scripts/proto/names.ts'
import { registry } from '../../../../scripts/proto/testing.ts'
import { Command, type CommandInit } from '../../../generated/keelson/raft.ts'
import { AlarmType, type CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import { AuthStore } from '../../../state/auth/auth-store.ts'
import { Leases } from '../../../state/lease/leases.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import { checkBlockingAlarm } from './alarm-check.ts'
import { checkCommandPermission, checkProposer } from './command-table.ts'

/** One request for each command in `proto/`. The transaction contains a put. */
const requests = (registry.getMessage('keelson.raft.Command')?.oneofs ?? []).flatMap(({ fields }) =>
  fields.map(({ name }) => {
    const value = name === 'txn' ? { success: [{ request: { case: 'requestPut', value: { key: 'k' } } }] } : {}
    const data = Command.encode({ request: { case: camelCase(name), value } } as CommandInit)
    return Command.decode(data).request ?? assert.fail(name)
  }),
)

const kindsWhere = (holds: (request: CommandRequest) => boolean): string[] =>
  requests.filter(holds).map((request) => request.case)

test('an anonymous caller may run no command, and a user without roles may only grant and revoke leases', () => {
  const auth = new AuthStore(new RowCounter())
  const noPassword = { password: '', hashedPassword: '', options: { noPassword: true } }
  for (const name of ['root', 'ann']) auth.addUser({ name, ...noPassword })
  auth.grantRole('root', 'root')
  auth.enable()
  const context = { auth, leases: new Leases(new RowCounter()) }
  const allowedFor = (username?: string): string[] => {
    const caller = username === undefined ? undefined : { username, revision: auth.revision }
    return kindsWhere(
      (request) =>
        (checkProposer(context, caller, request) ?? checkCommandPermission(context, caller, request)) === undefined,
    )
  }
  assert.deepEqual(allowedFor(), [])
  assert.deepEqual(allowedFor('ann'), ['leaseGrant', 'leaseRevoke'])
})

test('CORRUPT blocks every change to the data, and NOSPACE blocks growth', () => {
  const blockedBy = (alarm: number): string[] =>
    kindsWhere((request) => checkBlockingAlarm({ has: (type) => type === alarm }, request) !== undefined)
  assert.deepEqual(blockedBy(AlarmType.CORRUPT), [
    'put',
    'deleteRange',
    'txn',
    'compaction',
    'leaseGrant',
    'leaseRevoke',
  ])
  assert.deepEqual(blockedBy(AlarmType.NOSPACE), ['put', 'txn', 'leaseGrant'])
})
