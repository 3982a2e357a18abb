import { open } from 'node:fs/promises'

/** Flips one bit in place, so that a process that has the file open sees it. Defaults to the middle of the file. */
export async function flipBit(path: string, offset?: number): Promise<void> {
  await using file = await open(path, 'r+')
  const at = offset ?? (await file.stat()).size >> 1
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, at)
  await file.write(Buffer.of(buffer.readUInt8() ^ 1), 0, 1, at)
}
