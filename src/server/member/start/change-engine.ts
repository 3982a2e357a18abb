/**
 * Migrates the state when `--storage-engine` differs from the last start. The state is copied into the new engine next
 * to the old one, then swapped in like a received snapshot (`incoming-state.ts`). An interrupted migration starts over.
 */
import type { Files } from '../../../platform/io/files.ts'
import { replaceFile } from '../../../platform/io/replace-file.ts'
import { appliedKey, encodeApplied, readApplied } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { replicatedSpaces, spaceRange } from '../../../storage/engine/keyspace.ts'
import { type EngineKind, openEngine } from '../../../storage/engine/open.ts'
import { divergenceMarkerPath, stateDirectories } from '../data-files.ts'
import { buildNextState, swapInNextState } from '../transfer/incoming-state.ts'

/** @param directory the directory that contains `state`, which must be closed and complete */
export async function changeEngine(
  files: Files,
  directory: string,
  { from, to }: { readonly from: EngineKind; readonly to: EngineKind },
): Promise<void> {
  const open = (kind: EngineKind) => (path: string) => openEngine({ kind, directory: path, files })
  {
    await using old = await open(from)(stateDirectories(directory).current)
    const fill = async (engine: Engine): Promise<void> => {
      await copyAll(old, engine)
      await copyDivergenceMarker(files, directory)
    }
    await buildNextState({ files, directory, open: open(to), fill })
  }
  await swapInNextState(files, directory)
}

/** Without the marker, an outvoted state would run again. */
async function copyDivergenceMarker(files: Files, directory: string): Promise<void> {
  const { current, incoming } = stateDirectories(directory)
  const marker = divergenceMarkerPath(current)
  if ((await files.stat(marker)) === undefined) return
  await replaceFile(files, divergenceMarkerPath(incoming), (await files.readFile(marker)).toString())
}

async function copyAll(from: Engine, to: Engine): Promise<void> {
  const applied = await readApplied(from)
  for (const space of replicatedSpaces) {
    for await (const rows of from.scan(spaceRange(space))) await to.write(rows)
  }
  if (applied !== undefined) await to.write([{ key: appliedKey, value: encodeApplied(applied) }])
  await to.sync()
}
