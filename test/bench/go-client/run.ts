/** One run of a workload on one server: its data directory, its processes and their removal. */
import { readdir, readFile } from 'node:fs/promises'
import { eventually } from '../../support/eventually.ts'
import { commandOutput } from '../../support/run-command.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { type Build, createCluster, type Subject, startSubject } from '../subjects.ts'
import { Pauses } from './pauses.ts'

export const MiB = 1024 * 1024

/** Keyed by row title. NaN marks a figure that the server does not have. */
export type Figures = Readonly<Record<string, number>>

export interface Server {
  readonly name: string
  readonly build: Build
}

export interface Run {
  readonly server: Server
  readonly directory: string
  /** Multiplies sizes and durations. */
  readonly scale: number
  /** Aborted when the run is over, for any reason. */
  readonly signal: AbortSignal
  readonly pauses: Pauses
}

/** Runs `measure` in a new directory. Afterwards, also on failure or interruption, no process or data is left. */
export async function runIsolated<Result>(
  measure: (run: Run) => Promise<Result>,
  { server, scale, signal: interrupted }: Omit<Run, 'directory' | 'pauses'>,
): Promise<Result> {
  // Flush the previous run's deletions, so that they do not slow this run's writes.
  await commandOutput('sync', [])
  await using data = await temporaryDirectory()
  interrupted.throwIfAborted()
  const over = new AbortController()
  const interruption = new Promise<never>((_, reject) => {
    interrupted.addEventListener('abort', () => reject(interrupted.reason), { signal: over.signal })
  })
  try {
    const run = { server, scale, directory: data.path, signal: over.signal, pauses: new Pauses() }
    return await Promise.race([measure(run), interruption])
  } finally {
    over.abort()
    await killMembers(data.path)
  }
}

/** Returns a function that starts the cluster, and starts it again on the same data after a stop. */
export async function prepareCluster(
  { server: { build }, directory, signal, pauses }: Run,
  members: number,
  args: readonly string[] = [],
): Promise<() => Promise<Subject>> {
  const cluster = await createCluster(build, members, directory, args)
  return () => {
    signal.throwIfAborted()
    pauses.watch(cluster.endpoints)
    return startSubject(cluster)
  }
}

export async function startCluster(run: Run, members: number, args: readonly string[] = []): Promise<Subject> {
  return (await prepareCluster(run, members, args))()
}

/** A count multiplied by the run's scale, and at least 1. */
export function scaled({ scale }: Pick<Run, 'scale'>, count: number): number {
  return Math.max(1, Math.round(count * scale))
}

/** Finds the members by their data directory, because an interrupted measurement does not dispose of its clusters. */
async function killMembers(directory: string): Promise<void> {
  await eventually(`the members in ${directory} exit`, async () => {
    const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name))
    const killed = await Promise.all(pids.map((pid) => killIfMember(Number(pid), directory)))
    return killed.includes(true) ? undefined : true
  })
}

async function killIfMember(pid: number, directory: string): Promise<boolean> {
  try {
    const commandLine = await readFile(`/proc/${pid}/cmdline`, 'utf8')
    return commandLine.includes(`\0--data-dir=${directory}/`) && process.kill(pid, 'SIGKILL')
  } catch (error) {
    // The process has exited since it was listed, or belongs to another user.
    if (['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) return false
    throw error
  }
}
