/**
 * Reads the intact rows of the memory engine's dump (`memory/dump.ts`). The running checksum has the same value after
 * every record, so a record can be verified without those before it.
 */
import { join } from 'node:path'
import { crc32c, crcResidue } from '../../../base/crc32c.ts'
import { readFileAroundErrors } from '../../../platform/io/bad-sectors.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { spaceOf } from '../keyspace.ts'
import { crcBytes, dumpName, fileHeader, lengthsBytes, recordSize, rejectNewerDump } from '../memory/dump.ts'
import { maxKeyBytes } from '../row-envelope.ts'
import { damagedValueBytes, type Findings, RowChunker, type RowVersion, type StateSource } from './source.ts'

export function openDumpSource(directory: string): StateSource {
  return { rows: (findings) => readRows(directory, findings), [Symbol.asyncDispose]: () => Promise.resolve() }
}

async function* readRows(directory: string, { faults, damagedValues }: Findings): AsyncGenerator<RowVersion[]> {
  const bytes = await readFileAroundErrors(realFiles, join(directory, dumpName))
  rejectNewerDump(bytes, directory)
  const chunker = new RowChunker()
  let intactEnd = fileHeader.length
  let hasEnd = false
  for (let at = intactEnd; !hasEnd && at + lengthsBytes <= bytes.length; at = Math.max(at + 1, intactEnd)) {
    const end = at + recordSize(bytes, at)
    const valueAt = at + lengthsBytes + bytes.readUInt32LE(at)
    const key = bytes.subarray(at + lengthsBytes, valueAt)
    const isPlausible = end <= bytes.length && key.length <= maxKeyBytes && (key.length === 0 || spaceOf(key))
    const seed = at === fileHeader.length ? crc32c(fileHeader) : crcResidue
    if (!isPlausible || crc32c(bytes, seed, at, end) !== crcResidue) {
      if (at === intactEnd) damagedValues.push(bytes.subarray(valueAt, valueAt + damagedValueBytes))
      continue
    }
    if (at !== intactEnd) faults.push(`${dumpName} is damaged at byte ${intactEnd}`)
    intactEnd = end
    hasEnd = key.length === 0
    if (!hasEnd && chunker.add({ key, value: bytes.subarray(valueAt, end - crcBytes), sequence: 1 }))
      yield chunker.take()
  }
  if (!hasEnd) faults.push(`${dumpName} is unreadable from byte ${intactEnd} on`)
  yield chunker.take()
}
