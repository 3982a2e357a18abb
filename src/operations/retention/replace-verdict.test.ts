import assert from 'node:assert/strict'
import { test } from 'node:test'
import { judgeReplacement, type ReplaceFacts, type ReplaceVerdict, type UnreadFile } from './replace-verdict.ts'

function unreadable(file: Partial<UnreadFile>): ReplaceFacts {
  return { readError: 'EACCES', unread: { bytes: 1 << 20, isOlderThanCluster: undefined, isNewEmpty: false, ...file } }
}

// biome-ignore format: one row per case
const cases: readonly (readonly [file: string, facts: ReplaceFacts, action: ReplaceVerdict['action']])[] = [
  ['an earlier state', {}, 'replace'],
  ['a file with other writes', { lostWrites: 'it differs' }, 'keep'],
  ['a damaged file whose records show other writes', { readError: 'damaged', lostByRecords: 'it differs' }, 'keep'],
  ['a file about which nothing is known', { readError: 'EIO' }, 'replaceUncompared'],
  ['an old file that is too small for a snapshot', unreadable({ bytes: 100, isOlderThanCluster: true }), 'replaceUncompared'],
  ['an unreadable file from before the cluster', unreadable({ isOlderThanCluster: true }), 'keep'],
  ['an unreadable file from the time of an empty cluster', unreadable({ isOlderThanCluster: false, isNewEmpty: true }), 'replaceUncompared'],
  ['an unreadable file of unknown age before an empty snapshot', unreadable({ isNewEmpty: true }), 'keep'],
  ['an unreadable file of unknown age', unreadable({}), 'replaceUncompared'],
]
for (const [file, facts, action] of cases) {
  test(`the verdict on ${file} is ${action}`, () => assert.equal(judgeReplacement(facts).action, action))
}
