/** Tests replacing one state with another, with a crash at every step. */
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { appliedKey, encodeApplied, RowCounter, readApplied } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { openEngine } from '../../../storage/engine/open.ts'
import { stateDirectories } from '../data-files.ts'
import { promoteIncomingState, recoverStateSwap, swapInNextState } from './incoming-state.ts'

const open = (folder: string): Promise<Engine> => openEngine({ kind: 'memory', directory: folder, files: realFiles })

/** Writes a closed state at `index` in `folder`. */
async function stateAt(folder: string, index: number): Promise<void> {
  const engine = await open(folder)
  const applied = { index, term: 1, confState: Buffer.from('{}'), rows: new RowCounter().toRowCounts() }
  await engine.write([{ key: appliedKey, value: encodeApplied(applied) }])
  await engine.sync()
  await engine.close()
}

async function indexIn(folder: string): Promise<number | undefined> {
  const engine = await open(folder)
  const applied = await readApplied(engine)
  await engine.close()
  return applied?.index
}

const oldIndex = 10
const newIndex = 50

const rows = [
  { name: 'while the new state is written', steps: ['incoming'], logMark: oldIndex, want: oldIndex, done: 'nothing' },
  {
    name: 'after the new state is complete but before the WAL marker',
    steps: ['incoming', 'next'],
    logMark: oldIndex,
    want: oldIndex,
    done: 'undone',
  },
  { name: 'after the WAL marker', steps: ['incoming', 'next'], logMark: newIndex, want: newIndex, done: 'finished' },
  {
    name: 'between the two renames',
    steps: ['incoming', 'next', 'half'],
    logMark: newIndex,
    want: newIndex,
    done: 'finished',
  },
  {
    name: 'after the swap',
    steps: ['incoming', 'next', 'takeOver'],
    logMark: newIndex,
    want: newIndex,
    done: 'nothing',
  },
] as const

for (const { name, steps, logMark, want, done } of rows) {
  test(`a process that crashes ${name} restarts with the state at index ${want}`, async () => {
    const directory = await mkdtemp(join(tmpdir(), 'keelson-test-'))
    try {
      const folders = stateDirectories(directory)
      await stateAt(folders.current, oldIndex)
      for (const step of steps) {
        if (step === 'incoming') await stateAt(folders.incoming, newIndex)
        else if (step === 'next') await promoteIncomingState(realFiles, directory)
        else if (step === 'half') await realFiles.rename(folders.current, folders.old)
        else await swapInNextState(realFiles, directory)
      }
      assert.equal(await recoverStateSwap({ files: realFiles, directory, logMark, open }), done)
      assert.equal(await indexIn(folders.current), want)
      assert.deepEqual(await realFiles.list(directory), ['state'], 'nothing else is left')
    } finally {
      await rm(directory, { recursive: true, force: true })
    }
  })
}

test('an unneeded snapshot never replaces a newer state, however far the log has advanced', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'keelson-test-'))
  try {
    const folders = stateDirectories(directory)
    await stateAt(folders.current, 90)
    await stateAt(folders.next, 50)
    assert.equal(await recoverStateSwap({ files: realFiles, directory, logMark: 80, open }), 'undone')
    assert.equal(await indexIn(folders.current), 90)
    assert.deepEqual(await realFiles.list(directory), ['state'])
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
})

// An uncommitted swap would hide the old state's applied index, which shows whether the log has lost its end.
for (const [damaged, logMark, done] of [
  ['state.dump', 50, 'finished'],
  ['state.dump', 40, 'undone'],
  ['DAMAGED', 50, 'undone'],
] as const) {
  test(`with garbage in ${damaged} and the log's marker at ${logMark}, a swap to index 50 is ${done}`, async () => {
    await using directory = await temporaryDirectory()
    const { current, next } = stateDirectories(directory.path)
    await stateAt(current, 60)
    await stateAt(next, 50)
    await writeFile(join(current, damaged), 'garbage')
    assert.equal(await recoverStateSwap({ files: realFiles, directory: directory.path, logMark, open }), done)
  })
}
