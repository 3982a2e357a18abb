/** `get`: reads a key or a range. */

import type { Bytes, GetOptions, GetResult } from '../../../client/index.ts'
import { getRequest } from '../../../client/kv-messages.ts'
import { KvService, type RangeResponse } from '../../../generated/etcdserverpb/kv.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, integer, text } from '../../../platform/command-line/flags.ts'
import { quote } from '../../../platform/command-line/go-text.ts'
import { command, type Invocation } from '../shared/command.ts'
import { rangeReport } from '../shared/kv-report.ts'
import { toWireKeyValue } from '../shared/messages.ts'
import type { Session } from '../shared/session.ts'

export const getFlags = {
  prefix: bool('get all keys with the prefix <key>'),
  'from-key': bool('get all keys greater than or equal to <key>, in byte order'),
  rev: integer('revision to read at'),
  limit: integer('maximum number of results'),
  order: text('ASCEND or DESCEND', '', { choices: ['ASCEND', 'DESCEND'] }),
  'sort-by': text('CREATE, KEY, MODIFY, VALUE or VERSION', '', {
    choices: ['CREATE', 'KEY', 'MODIFY', 'VALUE', 'VERSION'],
  }),
  consistency: text('l for linearizable, or s for serializable (may be stale)', 'l', { choices: ['l', 's'] }),
  'keys-only': bool('only the keys'),
  'count-only': bool('print only the number of keys'),
  'print-value-only': bool('print only the values (simple format only)'),
  'min-create-rev': integer('omit keys created before this revision'),
  'max-create-rev': integer('omit keys created after this revision'),
  'min-mod-rev': integer('omit keys last modified before this revision'),
  'max-mod-rev': integer('omit keys last modified after this revision'),
  stream: bool('read in chunks, for ranges larger than one message'),
}

type GetValues = Invocation<typeof getFlags>['flags']

export const get = command({
  name: 'get',
  usage: 'get [options] <key> [range_end]',
  summary: 'Reads one key, the keys under a prefix, or a range',
  examples: ['get /config/color', 'get --prefix --keys-only /config/', 'get --rev=42 --print-value-only /config/color'],
  flags: getFlags,
  async run({ session, flags, args }) {
    session.rejectFormats('table')
    const { key, options } = parseGetRequest({ flags, args })
    checkOutputFormat(flags, session.format)
    const response = flags.stream
      ? await readStreamedRange(session, key, options)
      : await session.call(KvService.methods.range, getRequest(key, options))
    const report = rangeReport(response, { hex: session.globals.hex, valueOnly: flags['print-value-only'] })
    await session.print(report)
  },
})

/** Also used for the `get` lines of a transaction. */
export function parseGetRequest({ flags, args }: Pick<Invocation<typeof getFlags>, 'flags' | 'args'>): {
  readonly key: string
  readonly options: GetOptions
} {
  const [key, rangeEnd] = args
  if (key === undefined) {
    throw badArguments('get command needs one argument as key and an optional argument as range_end')
  }
  if (flags['keys-only'] && flags['count-only']) {
    throw badArguments('`--keys-only` and `--count-only` cannot be set at the same time, choose one')
  }
  checkBounds('Create', flags['min-create-rev'], flags['max-create-rev'])
  checkBounds('Mod', flags['min-mod-rev'], flags['max-mod-rev'])
  const options = {
    ...parseRangeFlags(flags, rangeEnd),
    revision: flags.rev,
    limit: flags.limit,
    sortBy: parseSortTarget(flags['sort-by']),
    order: parseSortOrder(flags.order),
    serializable: isSerializable(flags.consistency),
    keysOnly: flags['keys-only'],
    countOnly: flags['count-only'],
    minCreateRevision: flags['min-create-rev'],
    maxCreateRevision: flags['max-create-rev'],
    minModRevision: flags['min-mod-rev'],
    maxModRevision: flags['max-mod-rev'],
  }
  return { key, options }
}

/** @param max 0 means no upper bound */
function checkBounds(what: 'Create' | 'Mod', min: number, max: number): void {
  if (max <= 0 || min <= max) return
  throw new Failure(ExitCode.BadFeature, `getMin${what}Rev(=${min}) > getMax${what}Rev(=${max})`)
}

/** Merges the chunks of a streamed range into one response. */
async function readStreamedRange(session: Session, key: string, options: GetOptions): Promise<RangeResponse> {
  const kvs: RangeResponse['kvs'][number][] = []
  let last: GetResult | undefined
  for await (const chunk of (await session.client()).kv.getStream(key, options)) {
    last = chunk
    for (const kv of chunk.kvs) kvs.push(toWireKeyValue(kv))
  }
  return { header: last?.header, kvs, more: last?.more ?? false, count: last?.count ?? 0 }
}

/** The range selected by `--prefix`, `--from-key` or a second argument. */
export function parseRangeFlags(
  flags: { readonly prefix: boolean; readonly 'from-key': boolean },
  rangeEnd: string | undefined,
): { prefix: boolean; fromKey: boolean; rangeEnd: Bytes | undefined } {
  if (flags.prefix && flags['from-key']) {
    throw badArguments('`--prefix` and `--from-key` cannot be set at the same time, choose one')
  }
  if (rangeEnd !== undefined && (flags.prefix || flags['from-key'])) {
    throw badArguments('too many arguments, only accept one argument when `--prefix` or `--from-key` is set')
  }
  return { prefix: flags.prefix, fromKey: flags['from-key'], rangeEnd }
}

/** Parses `--consistency`. */
export function isSerializable(consistency: string): boolean {
  if (consistency === 'l' || consistency === 's') return consistency === 's'
  throw new Failure(
    ExitCode.BadFeature,
    `unknown consistency flag ${quote(consistency)}\nUse l for linearizable, or s for serializable.`,
  )
}

const sortTargets = {
  CREATE: 'createRevision',
  KEY: 'key',
  MODIFY: 'modRevision',
  VALUE: 'value',
  VERSION: 'version',
} as const

function parseSortTarget(given: string): (typeof sortTargets)[keyof typeof sortTargets] | undefined {
  const name = given.toUpperCase()
  if (name === '') return undefined
  if (Object.hasOwn(sortTargets, name)) return sortTargets[name as keyof typeof sortTargets]
  throw new Failure(ExitCode.BadFeature, `bad sort target ${given}\nUse one of: CREATE, KEY, MODIFY, VALUE, VERSION.`)
}

function parseSortOrder(given: string): 'ascending' | 'descending' | undefined {
  const name = given.toUpperCase()
  if (name === '') return undefined
  if (name === 'ASCEND') return 'ascending'
  if (name === 'DESCEND') return 'descending'
  throw new Failure(ExitCode.BadFeature, `bad sort order ${given}\nUse one of: ASCEND, DESCEND.`)
}

function checkOutputFormat(flags: GetValues, format: string): void {
  if (flags['count-only'] && format !== 'fields') throw badArguments('--count-only is only for `--write-out=fields`')
  if (flags['print-value-only'] && format !== 'simple') {
    throw badArguments('print-value-only is only for `--write-out=simple`')
  }
}
