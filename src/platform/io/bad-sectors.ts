/** Reads files on a failing disk. Unreadable pages become zeros, which the caller's checksums then reject. */
import { errorCode, type Files, type OpenFile } from './files.ts'

const pageBytes = 4096

/** Returns `bytes` bytes from `position`, with zeros for bad sectors and beyond the end of the file. */
export async function readAroundErrors(file: Pick<OpenFile, 'read'>, position: number, bytes: number): Promise<Buffer> {
  const buffer = Buffer.alloc(bytes)
  const tryRead = async (from: number, to: number): Promise<boolean> => {
    try {
      await file.read(buffer.subarray(from, to), position + from)
      return true
    } catch (error) {
      if (errorCode(error) !== 'EIO') throw error
      return false
    }
  }
  if (await tryRead(0, bytes)) return buffer
  for (let at = -(position % pageBytes); at < bytes; at += pageBytes) await tryRead(Math.max(0, at), at + pageBytes)
  return buffer
}

/** Like `readAroundErrors`, for a whole file. A missing file is empty. */
export async function readFileAroundErrors(files: Files, path: string): Promise<Buffer> {
  const bytes = (await files.stat(path))?.bytes ?? 0
  try {
    const file = await files.open(path, { mode: 'read' })
    return await readAroundErrors(file, 0, bytes).finally(() => file.close())
  } catch (error) {
    if (errorCode(error) !== 'ENOENT') throw error
    return Buffer.alloc(0)
  }
}
