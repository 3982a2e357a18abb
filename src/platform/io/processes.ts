/** Finds processes, and identifies them precisely enough to tell whether the one that created a PID file is still running. */
import { existsSync, readdirSync } from 'node:fs'
import { errorCode } from './files.ts'
import { readIfExists } from './text-file.ts'

/** PIDs are reused, but the combination of PID, start time and boot ID is unique. */
export interface ProcessIdentity {
  readonly pid: number
  /** Clock ticks from boot to process start, or 0 if unavailable. */
  readonly startTicks: number
  /** The boot ID (letters, digits and dashes), or `none` if unavailable. */
  readonly boot: string
}

export interface Processes {
  readonly self: ProcessIdentity
  /** True if the process is running on this machine. A zombie does not count. */
  isAlive(identity: ProcessIdentity): boolean
}

export const realProcesses: Processes = {
  self: { pid: process.pid, startTicks: readStat(process.pid)?.startTicks ?? 0, boot: readBoot() },

  isAlive({ pid, startTicks, boot }) {
    if (boot !== realProcesses.self.boot) return false
    if (startTicks === 0) return pidExists(pid)
    const stat = readStat(pid)
    return stat !== undefined && stat.startTicks === startTicks && !'ZXx'.includes(stat.state)
  },
}

/** The children of a process, their children and so on, each after its parent. Empty on a system without /proc. */
export function listDescendants(pid: number): ProcessIdentity[] {
  const pids = (existsSync('/proc') ? readdirSync('/proc') : []).map(Number).filter(Number.isInteger)
  const stats = new Map(pids.filter(isReadable).map((each) => [each, readStat(each)]))
  const found = new Set([pid])
  for (const ancestor of found) for (const [each, stat] of stats) if (stat?.parent === ancestor) found.add(each)
  const { boot } = realProcesses.self
  return [...found].slice(1).map((each) => ({ pid: each, startTicks: stats.get(each)?.startTicks ?? 0, boot }))
}

/** Mounted with `hidepid`, /proc lists the processes of other users, but denies access to them. */
function isReadable(pid: number): boolean {
  return existsSync(`/proc/${pid}/stat`)
}

/**
 * Parses `pid (name) state ppid ...`, see proc(5). The name may contain spaces and parentheses, so fields are counted
 * from the last `)`.
 */
function readStat(pid: number): { state: string; parent: number; startTicks: number } | undefined {
  const text = readIfExists(`/proc/${pid}/stat`)
  if (text === undefined) return undefined
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  const [state, startTicks] = [fields[0], Number(fields[19])]
  return state === undefined || !Number.isSafeInteger(startTicks)
    ? undefined
    : { state, parent: Number(fields[1]), startTicks }
}

function readBoot(): string {
  return readIfExists('/proc/sys/kernel/random/boot_id')?.trim() ?? 'none'
}

function pidExists(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return errorCode(error) === 'EPERM'
  }
}
