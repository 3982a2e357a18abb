/** Temporary directories that are removed with their contents after use. */
import { mkdtempSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const prefix = (): string => join(tmpdir(), 'keelson-test-')
const remove = (path: string): Promise<void> => rm(path, { recursive: true, force: true, maxRetries: 3 })

/** A directory that is removed on disposal. */
export async function temporaryDirectory(): Promise<AsyncDisposable & { readonly path: string }> {
  const path = await mkdtemp(prefix())
  return { path, [Symbol.asyncDispose]: () => remove(path) }
}

/** The caller's directory, which disposal leaves in place, or else a temporary directory. */
export async function givenOrTemporaryDirectory(path: string | undefined): ReturnType<typeof temporaryDirectory> {
  return path === undefined ? temporaryDirectory() : { path, [Symbol.asyncDispose]: () => Promise.resolve() }
}

/** A directory that is removed after the test `t`. Pass `{ after }` from node:test to keep it for the whole file. */
export function testDirectory(t: { after(hook: () => Promise<void>): void }): string {
  const path = mkdtempSync(prefix())
  t.after(() => remove(path))
  return path
}
