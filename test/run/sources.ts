/** Lists the repository's TypeScript files. Paths start at the root, and are separated by `/`. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const root = fileURLToPath(new URL('../..', import.meta.url))

function sourcesBelow(directory: string): string[] {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = `${directory}/${entry.name}`
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : sourcesBelow(path)
    return path.endsWith('.ts') ? [path] : []
  })
}

export const sourceFiles = ['scripts', 'src', 'test'].flatMap(sourcesBelow).sort()
export const testFiles = sourceFiles.filter((file) => file.endsWith('.test.ts'))

/** True if a test file has a full form by `test/support/full-form.ts`. Kubernetes tests get theirs from the control plane's module. */
export function hasVariants(file: string): boolean {
  return /^import .*\/full-form\.ts'/m.test(readFileSync(join(root, file), 'utf8'))
}
