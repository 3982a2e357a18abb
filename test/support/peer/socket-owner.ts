/** Finds the process behind a loopback connection. Not all of etcd's peer requests name their sender. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { errorCode } from '../../../src/platform/io/files.ts'

/** The processes' open connections to `remotePort`, as the process ID for each local port. */
export function findSocketOwners(pids: readonly number[], remotePort: number): Map<number, number> {
  const portOf = (address = ''): number => Number.parseInt(address.slice(-4), 16)
  const localPorts = new Map(
    readFileSync('/proc/self/net/tcp', 'utf8')
      .split('\n')
      .filter((line) => line.includes(remotePort.toString(16).toUpperCase()))
      .map((line) => line.trim().split(/ +/))
      .filter(([, , remote]) => portOf(remote) === remotePort)
      .map((fields): [string, number] => [`socket:[${fields[9]}]`, portOf(fields[1])]),
  )
  const owners = new Map<number, number>()
  for (const pid of pids) {
    for (const fd of unlessGone(() => readdirSync(`/proc/${pid}/fd`)) ?? []) {
      const port = localPorts.get(unlessGone(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) ?? '')
      if (port !== undefined) owners.set(port, pid)
    }
  }
  return owners
}

function unlessGone<Result>(read: () => Result): Result | undefined {
  try {
    return read()
  } catch (error) {
    if (errorCode(error) === 'ENOENT' || errorCode(error) === 'ESRCH') return undefined
    throw error
  }
}
