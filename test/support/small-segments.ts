import assert from 'node:assert/strict'
import { cp, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { root } from './patch.ts'

export const segmentBytes = 16 * 1024

/** Copies the build into `directory` with smaller log segments, because their size is a constant of 64 MiB. Returns its `keelson.js`. */
export async function copyWithSmallSegments(directory: string): Promise<string> {
  const filter = (path: string): boolean => !/\.(map|d\.ts)$/.test(path)
  await cp(join(root, 'dist'), join(directory, 'dist'), { recursive: true, filter })
  for (const name of ['package.json', 'node_modules']) await symlink(join(root, name), join(directory, name))
  // The bundler numbers the names that several modules use.
  const constant = /options\d*\.segmentBytes \?\? 64 \* MiB\d*/
  const script = join(directory, 'dist/programs/keelson-server.cjs')
  const text = await readFile(script, 'utf8')
  assert.ok(constant.test(text), `the build does not contain ${constant}: bring this replacement up to date`)
  await writeFile(script, text.replace(constant, String(segmentBytes)))
  return join(directory, 'dist/cli/keelson.js')
}
