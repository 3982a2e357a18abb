/** Stops a long run at its start if its data cannot fit on the disk. */
import { statfsSync } from 'node:fs'

/** @param sizeFlag the flag that sets the amount of data, which the error names */
export function requireDiskSpace(directory: string, bytes: number, sizeFlag: string): void {
  const { bavail, bsize } = statfsSync(directory)
  const freeMb = Math.floor((bavail * bsize) / 1e6)
  const neededMb = Math.ceil(bytes / 1e6)
  if (freeMb >= neededMb) return
  throw new Error(
    `the run needs ${neededMb} MB of disk space, and ${directory} has ${freeMb} MB free: ` +
      `lower ${sizeFlag}, or set TMPDIR to a larger disk`,
  )
}
