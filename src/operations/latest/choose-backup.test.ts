import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseBackup } from './choose-backup.ts'

/**
 * Each word is a backup, from the oldest to the newest: its members and its revision. `^` marks a raised revision, and
 * `?` an unreadable file.
 */
function choose(words: string): string | undefined {
  const all = (words.match(/\S+/g) ?? []).map((name, time) => ({
    ...{ name, fromMs: time, toMs: time, problem: 'damaged' },
    revision: Number(/\d+/.exec(name)),
    memberIds: name.match(/[a-z]/g) ?? [],
    isRaised: name.includes('^'),
  }))
  const readable = all.filter(({ name }) => name !== '?').reverse()
  const unreadable = all.filter(({ name }) => name === '?')
  const choice = chooseBackup(readable, unreadable)
  return choice && [choice.chosen, ...choice.passedOver].map(({ name }) => name).join(' over ')
}

for (const [behavior, words, expected] of [
  ['an empty target has no latest backup', '', undefined],
  ['an installation keeps its identity while its members change', 'ab5 bc6 cd7', 'cd7'],
  ['the revision decides within an installation, and then the time', 'a7 ab7 a6', 'ab7'],
  ['an empty reinstall loses, also with a higher revision', 'a5 b1 b9 c2', 'a5 over b9 over c2'],
  ['a quorum recovery does not make an empty reinstall eligible', 'a5 b2 b102^', 'a5 over b102^'],
  ['a restored cluster wins, also with a lower revision', 'a205^ b1 c103^', 'c103^'],
  ['a cluster wins over a restored copy that it has outlived', 'a5 b105^ a6', 'a6'],
  ['an installation that never had keys does not count as the first', 'a1 b4 c1', 'b4 over c1'],
  ['a backup without keys is restored if there is no other', 'a1', 'a1'],
  ['an unreadable file between two backups is ignored', 'a5 ? a6', 'a6'],
  ['an unreadable file before a restore is ignored', '? b105^', 'b105^'],
] as const) {
  test(behavior, () => assert.equal(choose(words), expected))
}

test('an unreadable file that could change the choice is an error', () => {
  for (const words of ['?', 'a5 ?', 'a5 ? b1', '? b9'])
    assert.throws(() => choose(words), /may be the backup to restore, but cannot be read: damaged/, words)
})
