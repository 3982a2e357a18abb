/** `watch`: prints the events of a range as they arrive, and optionally runs a program for each. */
import {
  type Watch,
  type WatchBatch,
  WatchCanceled,
  type WatchEvent,
  type WatchOptions,
} from '../../../client/index.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, type FlagValues, integer, parseFlags } from '../../../platform/command-line/flags.ts'
import { quote } from '../../../platform/command-line/go-text.ts'
import { startProgram } from '../shared/child.ts'
import { command, type Invocation } from '../shared/command.ts'
import type { Session } from '../shared/session.ts'
import { parseRangeFlags } from './get.ts'
import { watchReport } from './watch-report.ts'
import { splitWords } from './words.ts'

const watchFlags = {
  interactive: bool('read watches from stdin, one per line', false, 'i'),
  prefix: bool('watch all keys with the given prefix'),
  'prev-kv': bool('also print the previous key-value pair of each event'),
  'progress-notify': bool('print periodic progress notifications from the server'),
  rev: integer('revision to start watching from'),
}

interface WatchSpec {
  readonly key: string
  readonly options: WatchOptions
  /** The program to run for each event, or empty for none. */
  readonly program: readonly string[]
}

export const watch = command({
  name: 'watch',
  usage: 'watch [options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]',
  summary: 'Prints changes to a key, prefix or range as they happen',
  examples: ['watch --prefix /config/', 'watch --rev=42 /config/color', 'watch /config/color -- ./reload.sh'],
  description: `Prints the events of a key or range as they arrive, until interrupted.

A program after '--' runs once for each event, with ETCD_WATCH_REVISION, ETCD_WATCH_EVENT_TYPE, ETCD_WATCH_KEY and
ETCD_WATCH_VALUE in its environment. With -i, lines on stdin start watches ('watch foo --prefix'), and 'progress' requests a
progress notification. KEELSONCTL_WATCH_KEY and KEELSONCTL_WATCH_RANGE_END (or ETCDCTL_…) can specify the range.`,
  flags: watchFlags,
  async run({ session, flags, args, dashAt }) {
    session.rejectFormats('table')
    if (flags.interactive) return runInteractive(session)
    const spec = parseWatch(session, { flags, args, dashAt })
    const client = await session.client()
    await printEvents(session, client.watch(spec.key, spec.options), spec.program)
  },
})

function parseWatch(
  session: Session,
  { flags, args, dashAt }: Pick<Invocation<typeof watchFlags>, 'flags' | 'args' | 'dashAt'>,
): WatchSpec {
  const readVariable = (suffix: string) => {
    const { environment } = session
    return environment[`KEELSONCTL_WATCH_${suffix}`] ?? environment[`ETCDCTL_WATCH_${suffix}`]
  }
  const words = args.slice(0, dashAt ?? args.length)
  const program = dashAt === undefined ? [] : args.slice(dashAt)
  const fromEnvironment = readVariable('KEY')
  if (fromEnvironment !== undefined && words.length > 0) {
    throw badArguments('bad number of arguments (found conflicting environment key)')
  }
  const [key, rangeEnd, ...more] = fromEnvironment === undefined ? words : [fromEnvironment, readVariable('RANGE_END')]
  if (key === undefined || more.length > 0) throw badArguments('bad number of arguments')
  if (flags.prefix && rangeEnd !== undefined) throw badArguments('`range_end` and `--prefix` are mutually exclusive')
  const range = parseRangeFlags({ prefix: flags.prefix, 'from-key': false }, rangeEnd)
  // The empty key is not a valid key, so without a range end it means all keys.
  const options = key === '' && rangeEnd === undefined ? { fromKey: true } : range
  return {
    key,
    options: {
      ...options,
      startRevision: flags.rev,
      prevKv: flags['prev-kv'],
      progressNotify: flags['progress-notify'],
    },
    program,
  }
}

async function printEvents(session: Session, watching: Watch, program: readonly string[]): Promise<void> {
  try {
    for await (const batch of watching) {
      await session.print(watchReport(batch, session.globals.hex))
      for (const event of batch.events) await runForEvent(session, program, batch, event)
    }
  } catch (error) {
    if (!(error instanceof WatchCanceled)) throw error
    session.printStderr(`watch was canceled (${error.message})`)
    if (session.format === 'json') {
      await session.print(watchReport({ header: error.header, events: [] }, false, error))
    }
    throw new Failure(ExitCode.Interrupted, 'watch is canceled by the server', { cause: error })
  }
}

async function runForEvent(
  session: Session,
  words: readonly string[],
  { header }: WatchBatch,
  { kind, kv }: WatchEvent,
): Promise<void> {
  const [program, ...args] = words
  if (program === undefined) return
  const { ended } = await startProgram(program, args, {
    ...session.environment,
    ETCD_WATCH_REVISION: String(header.revision),
    ETCD_WATCH_EVENT_TYPE: quote(kind.toUpperCase()),
    ETCD_WATCH_KEY: quote(kv.key),
    ETCD_WATCH_VALUE: quote(kv.value),
  })
  const code = await ended
  if (code === 0) return
  session.printStderr(`command [${words.map(quote).join(' ')}] error (exit status ${code})`)
  throw new Failure(ExitCode.Error, '')
}

async function runInteractive(session: Session): Promise<void> {
  const client = await session.client()
  const watches: Watch[] = []
  const lines = session.stdinLines()[Symbol.asyncIterator]()
  const { promise: failed, reject: fail } = Promise.withResolvers<never>()
  for (;;) {
    const next = await Promise.race([lines.next(), failed])
    if (next.done === true) {
      throw new Failure(ExitCode.InvalidInput, 'error reading watch request line: EOF')
    }
    const line = next.value.trim()
    if (line === 'progress') for (const each of watches) each.requestProgress()
    else if (!/^watch(\s|$)/.test(line)) session.printStderr(`Invalid command ${line} (only support watch)`)
    else {
      const spec = tryParseLine(session, line)
      if (spec === undefined) continue
      const watching = client.watch(spec.key, spec.options)
      watches.push(watching)
      // A failed watch stops the loop above, which throws its error.
      void printEvents(session, watching, spec.program).catch(fail)
    }
  }
}

/** Parses a watch line. For an invalid line, prints an error to stderr and returns undefined. */
function tryParseLine(session: Session, line: string): WatchSpec | undefined {
  try {
    const { values, args, dashAt } = parseFlags(splitWords(line).slice(1), watchFlags)
    return parseWatch(session, { flags: values as FlagValues<typeof watchFlags>, args, dashAt })
  } catch (error) {
    if (!(error instanceof Error)) throw error
    session.printStderr(`Invalid command ${line} (${error.message})`)
    return undefined
  }
}
