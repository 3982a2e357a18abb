import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('../..', import.meta.url))
const known = new Map<string, readonly string[]>()

/** The files that `file` imports by a relative path, also dynamically or only for their types. Paths start at the repository root. */
export function findImports(file: string): readonly string[] {
  return known.getOrInsertComputed(file, () => {
    const matches = readFileSync(join(root, file), 'utf8').matchAll(/(?:from|import)\s*\(?\s*'(\.[^']+)'/g)
    return [...matches].map(([, specifier = '']) => posix.join(file, '..', specifier))
  })
}
