import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { writeKeptLog } from '../../../test/support/kept-log.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { silentLogger } from '../../platform/telemetry/log.ts'
import { readLog } from '../../storage/wal/reader.ts'
import { FormerMembers } from './former-members.ts'

function volumeWith(t: TestContext, ...paths: string[]) {
  const dataDir = testDirectory(t)
  for (const path of ['member/state/CURRENT', ...paths]) {
    mkdirSync(dirname(join(dataDir, path)), { recursive: true })
    writeFileSync(join(dataDir, path), '')
  }
  const aside = (): string[] => readdirSync(dataDir).filter((name) => name !== 'member')
  return { former: new FormerMembers(realFiles, dataDir, silentLogger), aside, dataDir }
}

for (const [path, left] of Object.entries({
  'member/state/DAMAGED': [],
  'member/state/DIVERGED': ['kept-a.1'],
  'member/state.old/DIVERGED': ['kept-a.1'],
  'member/DIVERGED': ['kept-a.1'],
  'member/state.diverged.1/CURRENT': ['kept-a.1'],
  'removed-a/state/CURRENT': ['removed-a'],
})) {
  test(`with ${path}, a removal by a quorum leaves ${left.join() || 'nothing'}`, async (t) => {
    const { former, aside } = volumeWith(t, path)
    await former.setAside(10n, true)
    assert.equal(await former.mayHoldOnlyCopy(), left.length > 0)
    await former.deleteObsolete(() => true)
    assert.deepEqual([aside(), await former.mayHoldOnlyCopy()], [left, left.length > 0])
  })
}

for (const isForcedLater of [false, true]) {
  test(`a quorum recovery ${isForcedLater ? 'after' : 'before'} the data is moved aside keeps it`, async (t) => {
    const { former, aside } = volumeWith(t, 'kept-a.1/state/CURRENT')
    // The second call repeats the first, as after a crash.
    for (let i = 0; i < 2; i++) await former.setAside(10n, isForcedLater)
    await former.deleteObsolete(() => !isForcedLater)
    assert.deepEqual(aside(), ['kept-a.1', 'kept-a.2'])
  })
}

test('the cleanup after an interrupted first start spares a kept state', async (t) => {
  const { former, aside } = volumeWith(t, 'member/state.diverged.1/CURRENT')
  await former.discardFirstStart()
  assert.deepEqual([aside(), await former.hasMemberData()], [['kept-0.1'], false])
})

test('a former member keeps neither the log for other members nor an unfinished snapshot', async (t) => {
  const { former, dataDir } = volumeWith(t, 'member/state.copy.delivered/file')
  await writeKeptLog(join(dataDir, 'member/wal'), 2_000)
  await former.setAside(10n, false)
  const { segments, entries } = await readLog(realFiles, join(dataDir, 'kept-a.1/wal'))
  assert.deepEqual([segments[0]?.sequence, entries.map(({ index }) => index)], [2, [4]])
  assert.deepEqual(readdirSync(join(dataDir, 'kept-a.1')).toSorted(), ['state', 'wal'])
})
