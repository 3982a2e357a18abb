/** Finds processes, and identifies them precisely enough to tell whether the one that created a PID file is still running. */
import { existsSync, readdirSync, readlinkSync } from 'node:fs'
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
    return stat !== undefined && stat.startTicks === startTicks && isRunning(stat.state)
  },
}

export interface ListedProcess {
  readonly pid: number
  readonly parent: number
  /** True if the process is in the same session as this one. A daemon starts a session of its own. */
  readonly isInOwnSession: boolean
}

/**
 * The running processes that `isRoot` selects, followed by their children, the children of those, and so on. Empty on a system
 * without /proc.
 */
export function listProcessTrees(isRoot: (candidate: ListedProcess) => boolean): ProcessIdentity[] {
  const pids = (existsSync('/proc') ? readdirSync('/proc') : []).map(Number).filter(Number.isInteger)
  const running = pids.filter(isReadable).flatMap((pid) => {
    const stat = readStat(pid)
    return stat !== undefined && isRunning(stat.state) ? [{ pid, ...stat }] : []
  })
  const ownSession = readStat(process.pid)?.session
  const found = new Set(
    running.filter(({ pid, parent, session }) => isRoot({ pid, parent, isInOwnSession: session === ownSession })),
  )
  for (const ancestor of found) for (const each of running) if (each.parent === ancestor.pid) found.add(each)
  const { boot } = realProcesses.self
  return [...found].map(({ pid, startTicks }) => ({ pid, startTicks, boot }))
}

/** True if the process was started with this `NAME=value` in its environment, and this user may see that. */
export function hasVariable(pid: number, variable: string): boolean {
  const environment = readIfVisible(() => readIfExists(`/proc/${pid}/environ`))
  return environment?.split('\0').includes(variable) === true
}

/** Names the file behind a descriptor of a process, such as `socket:[4711]`. Undefined if it is closed, or hidden from this user. */
export function readDescriptor(pid: number, fd: number): string | undefined {
  return readIfVisible(() => readlinkSync(`/proc/${pid}/fd/${fd}`))
}

/** Returns undefined if the process has exited, or belongs to another user. */
function readIfVisible(read: () => string | undefined): string | undefined {
  try {
    return read()
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes(errorCode(error) ?? '')) return undefined
    throw error
  }
}

/** False for a zombie. */
function isRunning(state: string): boolean {
  return !'ZXx'.includes(state)
}

/** Mounted with `hidepid`, /proc lists the processes of other users, but denies access to them. */
function isReadable(pid: number): boolean {
  return existsSync(`/proc/${pid}/stat`)
}

/**
 * Parses `pid (name) state ppid ...`, see proc(5). The name may contain spaces and parentheses, so fields are counted
 * from the last `)`.
 */
function readStat(pid: number): { state: string; parent: number; session: number; startTicks: number } | undefined {
  const text = readIfExists(`/proc/${pid}/stat`)
  if (text === undefined) return undefined
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  const state = fields[0]
  const startTicks = Number(fields[19])
  return state === undefined || !Number.isSafeInteger(startTicks)
    ? undefined
    : { state, parent: Number(fields[1]), session: Number(fields[3]), startTicks }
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
