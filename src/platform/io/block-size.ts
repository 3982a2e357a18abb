/** Finds a file system's block size on Node.js releases whose `statfs` lacks `frsize`. */
import { execFile } from 'node:child_process'

const timeoutMs = 10_000
/** A member asks about only a few directories. */
const blockBytesByPath = new Map<string, number | undefined>()

/** Returns undefined if the `stat` program of GNU or BusyBox is not available. */
export async function readBlockBytes(path: string): Promise<number | undefined> {
  if (blockBytesByPath.has(path)) return blockBytesByPath.get(path)
  const bytes = await new Promise<number | undefined>((resolve) => {
    execFile('stat', ['-f', '-c', '%S', '--', path], { timeout: timeoutMs }, (error, output) =>
      resolve(error === null && Number(output) > 0 ? Number(output) : undefined),
    )
  })
  blockBytesByPath.set(path, bytes)
  return bytes
}
