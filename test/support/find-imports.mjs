import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('../..', import.meta.url))
const known = new Map()

/** The files that `file` imports by a relative path, also dynamically or only for their types. Paths start at the repository root. */
export function findImports(file) {
  if (!known.has(file)) {
    const matches = readFileSync(join(root, file), 'utf8').matchAll(/(?:from|import)\s*\(?\s*'(\.[^']+)'/g)
    const targets = [...matches].map(([, specifier]) => posix.join(file, '..', specifier))
    known.set(file, targets)
  }
  return known.get(file)
}
