/** Text replacements in the sources, for mutants and simulations. They are applied in memory, never to the files. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { transformSync } from 'esbuild'

export interface Patch {
  /** Relative to the project root. */
  readonly file: string
  /** Must occur in the file exactly once. */
  readonly find: string
  readonly put: string
}

export const root = fileURLToPath(new URL('../..', import.meta.url))

/** @param file relative to `src` */
export function patch(file: string, find: string, put: string): Patch {
  return { file: `src/${file}`, find, put }
}

/**
 * Returns the patched sources, by path.
 * @throws Error if a patch does not match exactly once, or causes a syntax error
 */
export function patchedSources(patches: readonly Patch[]): Map<string, string> {
  const sources = new Map<string, string>()
  for (const { file, find, put } of patches) {
    const path = join(root, file)
    const parts = (sources.get(path) ?? readFileSync(path, 'utf8').replaceAll('\r\n', '\n')).split(find)
    if (parts.length !== 2) {
      throw new Error(
        `${file} has ${parts.length - 1} places, not one, that read "${find}": bring that patch up to date`,
      )
    }
    sources.set(path, parts.join(put))
  }
  for (const [sourcefile, source] of sources) transformSync(source, { loader: 'ts', sourcefile })
  return sources
}
