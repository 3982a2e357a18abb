import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { PermissionType } from '../../../generated/authpb/auth.ts'
import { type Reason, RequestError } from '../../../rules/errors.ts'
import { AuthStore } from '../../../state/auth/auth-store.ts'
import { defaultLevel } from '../../../state/cluster/protocol-level.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import { applyAuthCommand } from '../state/auth-commands.ts'
import type { UserChange } from '../state/command-table.ts'
import { completeGrant } from './permission-grants.ts'

const { READ, WRITE, READWRITE } = PermissionType
const range = { key: 'a', rangeEnd: 'b' }

/** Grants a range to a role that has an earlier permission at the same key. The test decides the fate of each proposal. */
function startGrant(before: readonly PermissionType[], granted: PermissionType) {
  const auth = new AuthStore(new RowCounter())
  auth.addRole('r')
  auth.grantPermission('r', { key: 'a', rangeEnd: '', permType: READ })
  for (const permType of [...before, granted]) auth.grantPermission('r', { ...range, permType })
  const held = () => auth.permissionsOf('r') ?? []
  const proposals: ((failure?: Reason) => void)[] = []
  const completed = completeGrant('r', { ...range, permType: granted }, held(), (request) => {
    return new Promise<void>((resolve, reject) => {
      proposals.push((failure) => {
        const reason = failure ?? applyAuthCommand(auth, request as UserChange, defaultLevel)
        if (reason === undefined) resolve()
        else reject(new RequestError(reason))
      })
    })
  })
  const settle = (position: number, failure?: Reason) => (proposals[position] ?? assert.fail('not proposed'))(failure)
  const types = () => held().flatMap(({ rangeEnd, permType }) => (rangeEnd === range.rangeEnd ? [permType] : []))
  return { auth, proposals, completed, settle, types }
}

test('a grant that takes no access away proposes nothing further', () => {
  for (const { proposals } of [startGrant([], READ), startGrant([READ], READ), startGrant([WRITE], READWRITE)])
    assert.equal(proposals.length, 0)
})

test('two commands that are proposed together replace all permissions for the range', async () => {
  for (const before of [[READWRITE], [WRITE], [READWRITE, READ, READ]]) {
    const { settle, completed, types } = startGrant(before, READ)
    settle(0)
    settle(1)
    await completed
    assert.deepEqual(types(), [READ])
  }
})

test('the grant is repeated if it overtakes the revocation, or is rejected', async () => {
  for (const failure of [undefined, 'TooManyRequests'] as const) {
    const { settle, completed, types } = startGrant([READWRITE], READ)
    settle(1, failure)
    settle(0)
    await setImmediate()
    settle(2)
    await completed
    assert.deepEqual(types(), [READ])
  }
})

test('the call fails if the revocation fails', async () => {
  const { settle, completed } = startGrant([READWRITE], READ)
  settle(0, 'TooManyRequests')
  settle(1)
  await assert.rejects(completed, { reason: 'TooManyRequests' })
})

test('a concurrent revocation does not fail the call', async () => {
  const { auth, settle, completed, types } = startGrant([READWRITE], READ)
  auth.revokePermission('r', range)
  settle(0)
  settle(1)
  await completed
  assert.deepEqual(types(), [READ])
})
