/**
 * Divides the limit of open files (RLIMIT_NOFILE) among its users, so that leaked connections cannot take the
 * descriptors that the log and RocksDB need.
 */
import { readFileSync } from 'node:fs'
import { errorCode } from './files.ts'

export interface OpenFileBudget {
  /** For one RocksDB instance. A second instance is open while a snapshot is received. */
  readonly storage: number
  readonly peerConnections: number
  readonly metricsConnections: number
  readonly clientConnections: number
}

/** Used if the system does not report the limit. On macOS, Node.js raises the soft limit to this value (OPEN_MAX). */
const assumedLimit = 10_240

/** The soft limit, which Node.js raises to the hard limit when it starts. */
function openFileLimit(): number {
  try {
    const limit = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1]
    return limit === undefined ? assumedLimit : Number(limit)
  } catch (error) {
    if (errorCode(error) === 'ENOENT' || errorCode(error) === 'EACCES') return assumedLimit
    throw error
  }
}

function divideFileLimit(limit: number): OpenFileBudget {
  const share = (divisor: number, max: number): number => Math.min(max, Math.floor(limit / divisor))
  // RocksDB should keep its table files open, because reopening a file loads its whole index. The maximum of 8,192
  // open files is enough for more than 100 GB of data.
  const storage = Math.max(share(8, 500), share(16, 8_192))
  const peerConnections = share(8, 2_048)
  const metricsConnections = share(32, 256)
  // Log segments, outgoing connections, DNS queries, worker threads and Node.js itself.
  const other = share(4, 1_024)
  const clientConnections = limit - 2 * storage - peerConnections - metricsConnections - other
  return { storage, peerConnections, metricsConnections, clientConnections }
}

export const openFileBudget: OpenFileBudget = divideFileLimit(openFileLimit())
