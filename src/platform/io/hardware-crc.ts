/** Loads the native CRC-32C, which uses the CPU's checksum instruction. Its results equal those of the portable code. */
import { createRequire } from 'node:module'
import { accelerateCrc32c } from '../../base/crc32c.ts'
import { errorMessage } from '../../base/error-message.ts'

type NativeCrc = Pick<typeof import('@node-rs/crc32'), 'crc32c'>

const requireNativeCrc = (): NativeCrc => createRequire(import.meta.url)('@node-rs/crc32')

/**
 * The package has no binary for some platforms, and `npm install --omit=optional` leaves it out. The portable code is
 * used then.
 */
export function enableHardwareCrc(
  logger: { info(message: string, fields: { readonly error: string }): void },
  load = requireNativeCrc,
): void {
  try {
    accelerateCrc32c(load().crc32c)
  } catch (error) {
    logger.info('hardware checksums are not available; large values will use more CPU time', {
      error: errorMessage(error),
    })
  }
}
