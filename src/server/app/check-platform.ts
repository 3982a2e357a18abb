import type { Logger } from '../../platform/telemetry/log.ts'

/** Logs this operating system's limitations. Returns false if a member cannot run on this system. */
export function checkPlatform(platform: NodeJS.Platform, logger: Pick<Logger, 'fatal' | 'warn'>): boolean {
  if (platform === 'win32') {
    logger.fatal('a member cannot run on Windows, which cannot fsync a directory: use WSL 2 or the container image')
    return false
  }
  if (platform === 'darwin') {
    logger.warn('macOS is for development only: RocksDB does not use F_FULLFSYNC, so a power failure can lose data')
  }
  return true
}
