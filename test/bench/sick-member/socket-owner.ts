/** Finds the process behind a loopback connection. Not all of etcd's peer requests name their sender. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { errorCode } from '../../../src/platform/io/files.ts'

/** Returns undefined if none of the processes has that connection open. */
export function findSocketOwner(pids: readonly number[], localPort: number, remotePort: number): number | undefined {
  const portOf = (address = ''): number => Number.parseInt(address.slice(-4), 16)
  const inode = readFileSync('/proc/self/net/tcp', 'utf8')
    .split('\n')
    .filter((line) => line.includes(localPort.toString(16).toUpperCase()))
    .map((line) => line.trim().split(/ +/))
    .find(([, local, remote]) => portOf(local) === localPort && portOf(remote) === remotePort)?.[9]
  return pids.find((pid) =>
    unlessGone(() => readdirSync(`/proc/${pid}/fd`))?.some(
      (fd) => unlessGone(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) === `socket:[${inode}]`,
    ),
  )
}

function unlessGone<Result>(read: () => Result): Result | undefined {
  try {
    return read()
  } catch (error) {
    if (errorCode(error) === 'ENOENT' || errorCode(error) === 'ESRCH') return undefined
    throw error
  }
}
