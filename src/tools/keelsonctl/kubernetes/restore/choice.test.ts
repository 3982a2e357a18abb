import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseAction } from './choice.ts'

const request = { id: 'ab', backup: 'a.db', code: 'same', expiresMs: 1000, minRevision: 7 }
const record = { phase: 'restore', nonce: 'ab', slot: 0, volumeId: '', clusterId: 0n, restore: request } as const
const failed = {
  type: 'Restoring',
  status: 'True',
  reason: 'RestoreFailed',
  message: '',
  lastTransitionTime: '',
} as const
const status = { summary: '', members: [], conditions: [failed] }
const finished = { ...record, phase: 'cluster' } as const

for (const [name, state, command, expected] of [
  ['the first restore starts', {}, 'same', 'start'],
  ['a repeated command follows its request', { request }, 'same', 'follow'],
  ['a repeated command follows its committed restore', { record }, 'same', 'follow'],
  ['a repeated command does not restore a second time', { record: finished }, 'same', 'unchanged'],
  ['a stale condition does not restart a finished restore', { record: finished, status }, 'same', 'unchanged'],
  ['a repeated command retries a failed restore', { record, status }, 'same', 'supersede'],
  ['an expired request is not followed', { request: { ...request, expiresMs: 500 } }, 'same', 'start'],
  ['another command supersedes a request', { record: finished, request }, 'other', 'supersede'],
  ['another command starts after a finished restore', { record: finished }, 'other', 'start'],
  ['a command without a backup follows even a failed restore', { record, status }, undefined, 'follow'],
] as const) {
  test(name, () => {
    const choice = chooseAction({ record: undefined, request: undefined, status: undefined, ...state }, command, 500)
    if (choice.action === 'follow') assert.equal(choice.isFinished ? 'unchanged' : 'follow', expected)
    else assert.equal(choice.supersedes ? 'supersede' : 'start', expected)
  })
}
