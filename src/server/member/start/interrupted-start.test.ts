import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { emptyConfState } from '../../../consensus/raft/conf-state.ts'
import type { Files } from '../../../platform/io/files.ts'
import { encodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { appliedKey, encodeApplied, RowCounter } from '../../../storage/engine/applied.ts'
import { openEngine } from '../../../storage/engine/open.ts'
import type { DataDirectory } from '../directory/data-directory.ts'
import { hasWalMarkerKey } from '../transfer/incoming-state.ts'
import { rejectMissingWal } from './interrupted-start.ts'

interface State {
  readonly folder?: 'state' | 'state.next'
  readonly index: number
  readonly revisions?: number
  readonly hasLog?: boolean
}

async function write(files: Files, { folder = 'state', index, revisions = 0, hasLog = false }: State): Promise<void> {
  await using engine = await openEngine({ kind: 'memory', directory: `/data/member/${folder}`, files })
  const counts = new RowCounter()
  counts.add('revisions', revisions)
  const applied = { index, term: 1, confState: encodeConfState(emptyConfState), rows: counts.toRowCounts() }
  await engine.write([{ key: appliedKey, value: encodeApplied(applied) }])
  if (hasLog) await engine.write([{ key: hasWalMarkerKey, value: Buffer.alloc(0) }])
  await engine.sync()
}

const directory: DataDirectory = {
  path: '/data',
  member: '/data/member',
  wal: '/wal',
  limitation: undefined,
  release: async () => undefined,
}

const rows: readonly { name: string; state?: State; rebuilt?: boolean; lost: boolean }[] = [
  { name: 'nothing', lost: false },
  { name: 'the state of a new cluster', state: { index: 1 }, lost: false },
  { name: 'the state of a joining member', state: { index: 0 }, lost: false },
  {
    name: 'a partly imported backup that is imported again',
    state: { index: 1, revisions: 3 },
    rebuilt: true,
    lost: false,
  },
  { name: 'a restored state whose log is elsewhere', state: { index: 1, revisions: 3 }, lost: true },
  { name: 'a state that was created together with a log', state: { index: 1, hasLog: true }, lost: true },
  { name: 'the state of a member that has run', state: { index: 7 }, rebuilt: true, lost: true },
  {
    name: 'a new state whose log was never created',
    state: { folder: 'state.next', index: 1, hasLog: true },
    lost: false,
  },
  {
    name: 'a received snapshot that is being installed',
    state: { folder: 'state.next', index: 7, hasLog: true },
    lost: true,
  },
]
for (const { name, state, rebuilt = false, lost } of rows) {
  test(`without a log, ${name} ${lost ? 'is kept, and the start refused' : 'is a beginning'}`, async () => {
    const files = new SimulatedDisk(1).start()
    if (state !== undefined) await write(files, state)
    const looked = rejectMissingWal(files, directory, { rebuilt })
    if (lost) await assert.rejects(looked, /but the log is missing: there is none in \/wal/)
    else await looked
  })
}
