/** Tests how a bucket or a file system behaves, before the archiver relies on it. */
import { randomBytes } from 'node:crypto'
import { errorMessage } from '../../base/error-message.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { Archive } from './archive.ts'

/**
 * Writes, reads, lists and deletes a probe file, and sets `archive.hasConditionalWrites`. Logs a warning for a
 * capability that the archiver can work without.
 * @throws Error if the store cannot hold an archive
 */
export async function checkStore(archive: Archive, logger: Logger): Promise<void> {
  const { store, location } = archive
  const name = `probe-${randomBytes(6).toString('hex')}`
  const content = Buffer.from('The archiver tests its storage with this file. It can be deleted.\n')
  const fail = (problem: string, cause?: unknown): Error =>
    new Error(`${location} cannot hold an archive: ${problem}`, { cause })

  const createProbe = (): Promise<boolean | Error> => store.create(location + name, content).catch((error) => error)
  if ((await createProbe()) instanceof Error) {
    await archive.write(name, content).catch((cause: unknown) => {
      throw fail(`writing ${name} failed: ${errorMessage(cause)}`, cause)
    })
  }
  try {
    const repeated = await createProbe()
    archive.hasConditionalWrites = repeated === false
    if (!archive.hasConditionalWrites) {
      const feature = archive.isRemote ? 'conditional writes (If-None-Match)' : 'hard links'
      logger.warn(`the storage does not support ${feature}: make sure that only one archiver writes to this archive`, {
        reason: repeated === true ? 'an existing file was overwritten' : errorMessage(repeated),
      })
    }
    if (!content.equals(await archive.read(name))) throw fail(`${name} was read back with different content`)
    if (!(await store.list(location + name)).includes(location + name))
      throw fail(`${name} was written but is not listed, and the archiver needs consistent listings`)
  } finally {
    await archive.remove(name).catch((error: unknown) => {
      logger.warn('cannot delete files, so --keep will not work', { file: name, error })
    })
  }
}
