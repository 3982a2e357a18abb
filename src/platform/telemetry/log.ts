/**
 * Structured logging: one line per event, in etcd's format, so that tools for etcd's logs also work with Keelson's.
 *
 *   {"level":"info","ts":"2026-11-20T22:24:08.466455Z","caller":"server/member/member.ts","msg":"ready to serve client requests"}
 *
 * `caller` is the file that owns the logger, set once when the logger is created. Capturing a stack would cost more
 * than the line itself, and operators search by message anyway. Lines are written synchronously so that the last ones
 * before an exit are not lost (see `log-sink.ts`).
 */
import { redactText } from '../../base/redact.ts'
import { formatters, type LogFormat, type LogRecord } from './log-format.ts'
import { type LogSink, openOutputs } from './log-sink.ts'

/** In increasing severity. `panic` and `fatal` only label the line: the caller is responsible for exiting. */
export type Level = 'debug' | 'info' | 'warn' | 'error' | 'panic' | 'fatal'

const rank: { readonly [level in Level]: number } = { debug: 0, info: 1, warn: 2, error: 3, panic: 4, fatal: 5 }

/**
 * The fields of a log line, named in kebab-case. Undefined fields are omitted. A bigint is written in decimal (pass IDs
 * as hex strings), an Error as its message and causes, and a Buffer in base64.
 */
export type LogLineFields = { readonly [name: string]: unknown }

/** As in etcd, this many identical lines (same level and message) per second are written, and then every hundredth. */
const identicalLinesMax = 100

/** Returns the name of the member that has this ID, given in hex, or undefined if the name is not known. */
export type MemberNames = (id: string) => string | undefined

/** The fields that hold another member's ID, such as `remote-peer-id`. */
const peerIdField = /^(?!local-)(.*\b(?:peer|member))-id$/

interface Scope {
  readonly name?: string | undefined
  readonly fields?: LogLineFields | undefined
  readonly memberNames?: MemberNames | undefined
}

/** Shared by a logger and its children. */
interface Target {
  readonly sink: LogSink
  readonly format: (record: LogRecord) => string
  readonly wallMs: () => number
  level: Level
  samplingSecond: number
  readonly sampled: Map<string, number>
}

export class Logger {
  readonly #target: Target
  readonly #caller: string
  readonly #name: string | undefined
  readonly #fields: LogLineFields | undefined
  readonly #memberNames: MemberNames | undefined

  constructor(target: Target, caller: string, { name, fields, memberNames }: Scope = {}) {
    this.#target = target
    this.#caller = caller
    this.#name = name
    this.#fields = fields
    this.#memberNames = memberNames
  }

  /** The lowest level that is written. It is shared with all children and may change at runtime. */
  get level(): Level {
    return this.#target.level
  }

  set level(level: Level) {
    this.#target.level = level
  }

  /** True if a line at this level would be written. Check it before computing expensive fields. */
  enabled(level: Level): boolean {
    return rank[level] >= rank[this.#target.level]
  }

  /**
   * Creates a logger for one file: `log.child('server/member/member.ts')`.
   * @param options.name the subsystem, written as `logger` (etcd uses this for `raft`)
   * @param options.fields added to every line, before the line's own fields
   */
  child(caller: string, options: { readonly name?: string; readonly fields?: LogLineFields } = {}): Logger {
    const fields = options.fields === undefined ? this.#fields : { ...this.#fields, ...options.fields }
    return new Logger(this.#target, caller, {
      name: options.name ?? this.#name,
      fields,
      memberNames: this.#memberNames,
    })
  }

  /** Creates a logger that writes `remote-peer-name` after `remote-peer-id`, and likewise for other members' IDs. */
  withMemberNames(memberNames: MemberNames): Logger {
    return new Logger(this.#target, this.#caller, { name: this.#name, fields: this.#fields, memberNames })
  }

  debug(msg: string, fields?: LogLineFields): void {
    this.#write('debug', msg, fields)
  }

  info(msg: string, fields?: LogLineFields): void {
    this.#write('info', msg, fields)
  }

  warn(msg: string, fields?: LogLineFields): void {
    this.#write('warn', msg, fields)
  }

  error(msg: string, fields?: LogLineFields): void {
    this.#write('error', msg, fields)
  }

  panic(msg: string, fields?: LogLineFields): void {
    this.#write('panic', msg, fields)
  }

  fatal(msg: string, fields?: LogLineFields): void {
    this.#write('fatal', msg, fields)
  }

  /** Flushes buffered lines for at most a second, then closes the files. */
  close(): void {
    this.#target.sink.close()
  }

  #write(level: Level, msg: string, fields: LogLineFields | undefined): void {
    const target = this.#target
    if (rank[level] < rank[target.level]) return
    const wallMs = target.wallMs()
    if (level !== 'fatal' && !passesSampling(target, level, msg, wallMs)) return
    const given = this.#fields === undefined ? fields : { ...this.#fields, ...fields }
    const all =
      given === undefined || this.#memberNames === undefined ? given : addMemberNames(given, this.#memberNames)
    const stack = rank[level] >= rank.error
    const line = target.format({ level, wallMs, caller: this.#caller, name: this.#name, msg, fields: all, stack })
    target.sink.write(redactText(line))
  }
}

function addMemberNames(fields: LogLineFields, nameOf: MemberNames): LogLineFields {
  const named: Record<string, unknown> = {}
  for (const [field, value] of Object.entries(fields)) {
    named[field] = value
    const subject = peerIdField.exec(field)?.[1]
    if (subject !== undefined && typeof value === 'string') named[`${subject}-name`] = nameOf(value)
  }
  return named
}

/**
 * True if this line should be written, given how many identical lines preceded it. The counters reset every second,
 * which also bounds their number.
 */
function passesSampling(target: Target, level: Level, msg: string, wallMs: number): boolean {
  const second = Math.floor(wallMs / 1000)
  if (second !== target.samplingSecond) {
    target.samplingSecond = second
    target.sampled.clear()
  }
  const key = level + msg
  const seen = (target.sampled.get(key) ?? 0) + 1
  target.sampled.set(key, seen)
  return seen <= identicalLinesMax || seen % identicalLinesMax === 0
}

/** Wall time with the microsecond precision of etcd's `ts`. */
function wallClockMs(): number {
  return performance.timeOrigin + performance.now()
}

export interface LoggerOptions {
  readonly level: Level
  readonly format: LogFormat
  /** The `caller` of the root logger. */
  readonly caller?: string
  /** The wall clock, in fractional milliseconds. */
  readonly wallMs?: () => number
}

/** Creates a logger that passes each line, including its newline, to `sink`. */
export function createLoggerTo(sink: LogSink, options: LoggerOptions): Logger {
  const target: Target = {
    sink,
    format: formatters[options.format],
    wallMs: options.wallMs ?? wallClockMs,
    level: options.level,
    samplingSecond: -1,
    sampled: new Map(),
  }
  return new Logger(target, options.caller ?? 'cli/keelson.ts')
}

/**
 * Creates a logger that writes to each of `outputs`: `stderr`, `stdout` or a file to append to. An empty list means
 * stderr.
 * @throws Error if a file cannot be opened
 */
export function createLogger(options: LoggerOptions & { readonly outputs: readonly string[] }): Logger {
  return createLoggerTo(openOutputs(options.outputs), options)
}

/** Discards all lines. For tests and for tools with their own output. */
export const silentLogger: Logger = createLoggerTo(
  { write: () => {}, close: () => {} },
  { level: 'fatal', format: 'json' },
)

export type { LogFormat, LogSink }

/** A log line that the caller writes once it has a logger. */
export interface DeferredLogLine {
  readonly level: 'debug' | 'info' | 'warn' | 'fatal'
  readonly msg: string
  readonly fields: { readonly [name: string]: unknown }
}
