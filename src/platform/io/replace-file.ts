import { dirname } from 'node:path'
import type { Files } from './files.ts'

/** Creates or replaces a small file atomically, by way of `PATH.next`. It is durable when the promise resolves. */
export async function replaceFile(files: Files, path: string, text: string): Promise<void> {
  const next = `${path}.next`
  if ((await files.stat(next)) !== undefined) await files.unlink(next)
  const file = await files.open(next, { mode: 'create' })
  try {
    await file.write([Buffer.from(text)], 0)
    await file.sync()
  } finally {
    await file.close()
  }
  await files.rename(next, path)
  await files.syncDirectory(dirname(path))
}
