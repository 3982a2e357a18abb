import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Command, type CommandInit } from '../../../generated/keelson/raft.ts'
import { buildCommandPrefix } from '../loop/command-prefix.ts'
import { UnappliedRevokes } from './unapplied-revokes.ts'

function encode(request: CommandInit['request'], epoch: number): Buffer {
  const body = Command.encode({ header: { username: 'root', authRevision: 3 }, request })
  return Buffer.concat([buildCommandPrefix(1n, epoch), body])
}

const revoke = (id: bigint, epoch = 0): Buffer => encode({ case: 'leaseRevoke', value: { id } }, epoch)

test('a change of users is found until it is applied, and a login is none', () => {
  const log = [
    encode({ case: 'authenticate', value: { name: 'ann' } }, 0),
    encode({ case: 'authUserDelete', value: { name: 'ann' } }, 5),
  ]
  const position = { applied: 0, visible: 0 }
  const revokes = new UnappliedRevokes({
    appliedIndex: () => position.applied,
    visibleIndex: () => position.visible,
    entry: (index) => ({ type: 'normal', term: 1, index, data: log[index - 1] ?? assert.fail('beyond the log') }),
  })
  const isFoundAt = (applied: number, visible: number): boolean => {
    Object.assign(position, { applied, visible })
    return revokes.hasUserChange(1)
  }
  assert.deepEqual([isFoundAt(0, 1), isFoundAt(1, 2), isFoundAt(2, 2)], [false, true, false])
})

test('a revoke is found from when another member may have applied it until this member has', () => {
  const log = [Buffer.alloc(0), revoke(7n), encode({ case: 'put', value: { key: 'k' } }, 0), revoke(8n, 5), revoke(7n)]
  const position = { applied: 0, visible: 1 }
  const revokes = new UnappliedRevokes({
    appliedIndex: () => position.applied,
    visibleIndex: () => position.visible,
    entry: (index) => ({ type: 'normal', term: 1, index, data: log[index - 1] ?? assert.fail('beyond the log') }),
  })
  const foundAt = (applied: number, visible: number, term = 1): bigint[] => {
    Object.assign(position, { applied, visible })
    return [7n, 8n, 9n].filter((id) => revokes.has(id, term))
  }
  assert.deepEqual(foundAt(0, 1), [])
  assert.deepEqual(foundAt(0, 4), [7n, 8n])
  assert.deepEqual(foundAt(2, 4), [8n])
  assert.deepEqual(foundAt(4, 5), [7n])
  log[4] = revoke(9n)
  assert.deepEqual(foundAt(4, 5, 2), [9n], 'another leader replaced the last entry')
})
