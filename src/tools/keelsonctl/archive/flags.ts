/** Flags and arguments that the `archive` commands share. */

import { hexId } from '../../../base/bytes.ts'
import { formatTime, parseTime } from '../../../base/human-time.ts'
import type { Archive } from '../../../operations/archive/archive.ts'
import type { RestorePoint } from '../../../operations/archive/choose-generation.ts'
import type { Replay, ReplayOptions } from '../../../operations/archive/replay.ts'
import type { SelectedState, SelectOptions } from '../../../operations/archive/select-state.ts'
import { type StoreFlags, storeFlags } from '../../../operations/backup/snapshot-store.ts'
import { badArguments, Failure } from '../../../platform/command-line/failure.ts'
import { integer, text } from '../../../platform/command-line/flags.ts'
import { parseArgument } from '../shared/arguments.ts'
import { identity } from '../shared/encryption-flags.ts'
import { Interrupt } from '../shared/interrupt.ts'
import type { Session } from '../shared/session.ts'

export const archiveHelp = `An archive is s3://BUCKET/PREFIX or file:DIRECTORY. S3 credentials are resolved as in the AWS tools.`

export const timeHelp = `A time is 2026-12-17T14:05:00Z, '2026-12-17 15:05 +01:00' or '10m ago'. It selects the last revision that had reached
the archiver by then. If changes of the last seconds may be missing, the command prints the time until which the result
is complete. It fails if the archive does not know the state at that time: see 'archive list'.`

export const cluster = text(
  "ID of the cluster or origin whose history to use, if the archive has several: see 'archive list'",
)

/** The flags of the commands that read keys and values. */
export const readFlags = { ...storeFlags, identity, cluster }

export const pointFlags = {
  'to-time': text('the time to go back to'),
  'to-revision': integer('the revision to go back to'),
}

/** Returns an empty point if neither flag is given. Rejects an empty value, which an unset shell variable produces. */
export function readPointFlags(
  flags: { readonly 'to-time': string; readonly 'to-revision': number },
  given: ReadonlySet<string>,
): RestorePoint {
  const { 'to-time': time, 'to-revision': revision } = flags
  if (given.has('to-time') && given.has('to-revision'))
    throw badArguments('give either --to-time or --to-revision, not both')
  if (given.has('to-time')) return { timeMs: parseTimeFlag('to-time', time) }
  if (given.has('to-revision') && revision < 1) throw badArguments(`--to-revision is ${revision}: revisions start at 1`)
  return given.has('to-revision') ? { revision } : {}
}

export function parseTimeFlag(flag: string, value: string): number {
  const parse = (text: string): number => parseTime(text, Date.now())
  return parseArgument(value, parse, (reason) => `--${flag} ${JSON.stringify(value)} is ${reason}`)
}

/** Parses a flag that takes either a revision or a time. */
export function parsePoint(flag: string, value: string): RestorePoint {
  return /^[1-9]\d*$/.test(value) ? { revision: Number(value) } : { timeMs: parseTimeFlag(flag, value) }
}

export function parseFlag<T>(name: string, value: string, parse: (value: string) => T): T {
  return parseArgument(value, parse, (reason) => `--${name} is ${JSON.stringify(value)}: ${reason}`)
}

/** Names the point that a replay chose, so that a user can repeat it exactly. */
export function describeChoice({ timeMs }: RestorePoint, reached: Replay['reached']): string {
  const { revision, completeUntilMs } = reached
  const choice = `revision ${revision}, archived at ${formatTime(reached.timeMs)}`
  if (timeMs === undefined || completeUntilMs === undefined) return choice
  if (completeUntilMs === timeMs) return `${choice} (the state at ${formatTime(timeMs)})`
  return `${choice} (complete until ${formatTime(completeUntilMs)}; changes from then to ${formatTime(timeMs)} may be missing)`
}

export function formatCompleteUntil({ completeUntilMs }: Replay['reached']): string | undefined {
  return completeUntilMs === undefined ? undefined : formatTime(completeUntilMs)
}

/** The archive's modules are imported lazily, because no other command needs them. */
export async function openArchive(
  location: string,
  flags: StoreFlags & { readonly identity?: readonly string[] },
  session: Session,
): Promise<Archive> {
  return (await import('../../../operations/archive/archive.ts')).Archive.open(
    location,
    flags,
    session.environment,
    flags.identity,
  )
}

type SelectionFlags = StoreFlags & { readonly identity?: readonly string[]; readonly cluster: string }

/** Resolves `point` in the history that `--cluster` names, or else in the one that is in use. */
export async function openState(
  location: string,
  flags: SelectionFlags,
  session: Session,
  point: RestorePoint,
  options: SelectOptions = {},
): Promise<SelectedState & { readonly root: Archive }> {
  const cluster = flags.cluster === '' ? '' : parseFlag('cluster', flags.cluster, parseClusterId)
  const root = await openArchive(location, flags, session)
  const { selectState } = await import('../../../operations/archive/select-state.ts')
  const state = await selectState(root, point, { ...options, cluster })
  if (state.archive !== root) session.printStderr(`Using the branch ${state.archive.location}`)
  return { ...state, root }
}

/** Like `openState`, for a command that works on all generations of a branch. */
export async function openBranch(
  location: string,
  flags: SelectionFlags,
  session: Session,
  point: RestorePoint = {},
): Promise<Archive> {
  return (await openState(location, flags, session, point, { isWholeBranch: true })).archive
}

export function parseClusterId(text: string): string {
  if (!/^[0-9a-f]{1,16}$/i.test(text)) throw new Error("want a cluster ID in hex, as 'archive list' prints it")
  return hexId(BigInt(`0x${text}`))
}

/** Opens a replay up to `point` and passes it to `use`. Ctrl-C stops the replay and removes its temporary files. */
export async function withReplay<T>(
  archive: Archive,
  point: ReplayOptions,
  use: (replay: Replay) => Promise<T>,
): Promise<T> {
  const { Replay } = await import('../../../operations/archive/replay.ts')
  using interrupt = new Interrupt({ once: true })
  try {
    await using replay = await Replay.open(archive, { ...point, signal: interrupt.signal })
    return await use(replay)
  } catch (error) {
    throw interrupt.signal.aborted ? new Failure(interrupt.exitCode, 'interrupted', { cause: error }) : error
  }
}
