/**
 * Decides when a start deserves more time. Importing etcd's data, restoring a backup or receiving a snapshot can outlast
 * systemd's `TimeoutStartSec`, and a restart would only begin the same work again. A start that only waits must time out, or
 * `systemctl start` never returns.
 *
 * Every long step reads or writes data, partly inside RocksDB, so the kernel's I/O counters measure all of them.
 */
import { readFileSync } from 'node:fs'
import { errorCode } from '../io/files.ts'

export interface StartStatus {
  /** For `systemctl status`. */
  readonly text: string
  /** True if the start depends on others. Only bulk I/O is progress then, such as saving a snapshot without a quorum. */
  readonly isWaiting: boolean
  /** True during a transfer that fails by itself if it stalls. It is progress at any speed. */
  readonly isReceiving?: boolean
  /** The applied index, or 0 if there is none yet. */
  readonly position: number
}

export interface StartSample extends StartStatus {
  /** Undefined if the kernel does not report it. */
  readonly ioBytes: number | undefined
}

export const sampleIntervalMs = 3000
/** More than heartbeats, retries and their log lines cause in one interval. */
const workBytesMin = 64 << 10
/** More than metrics scrapes cause in one interval. */
const bulkBytesMin = 1 << 20

export function hasProgressed(before: StartSample, after: StartSample): boolean {
  if (before.position > 0 && after.position > before.position) return true
  if (after.isReceiving) return true
  if (after.ioBytes === undefined) return !after.isWaiting
  const bytes = after.ioBytes - (before.ioBytes ?? 0)
  return after.isWaiting ? before.isWaiting && bytes >= bulkBytesMin : bytes >= workBytesMin
}

/** The bytes that this process and its finished children have read and written. See proc_pid_io(5). */
export function readIoBytes(): number | undefined {
  try {
    const counters = readFileSync('/proc/self/io', 'latin1').match(/(?<=^[rw]char: )\d+/gm)
    return counters?.reduce((sum, bytes) => sum + Number(bytes), 0)
  } catch (error) {
    // The file is optional, and a Node.js with file capabilities may not read it.
    if (errorCode(error) === 'ENOENT' || errorCode(error) === 'EACCES') return undefined
    throw error
  }
}
