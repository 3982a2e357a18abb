import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { emptyHardState, type LogEntry, noSnapshot } from './entry.ts'
import { Replay } from './replay.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

test('replay frees the entries that a snapshot marker covers, because a leader may have retained gigabytes', async () => {
  const data = Buffer.alloc(0)
  const header = { sequence: 0, firstIndex: 1, previousBytes: 0, chain: 0, metadata: data, fastPath: false }
  const replay = new Replay({ ...header, hardState: emptyHardState, snapshot: noSnapshot })
  const entries = [1, 2, 3, 4].map((index) => {
    const entry: LogEntry = { term: 1, index, type: 'normal', data }
    replay.applyRecord({ kind: 'entry', entry })
    return new WeakRef(entry)
  })
  replay.applyRecord({ kind: 'snapshot', mark: { index: 2, term: 1, data } })
  await setImmediate()
  collectGarbage()
  assert.deepEqual(
    entries.map((entry) => entry.deref()?.index),
    [undefined, undefined, 3, 4],
  )
  assert.equal(replay.entriesAfterSnapshot()?.length, 2)
})
