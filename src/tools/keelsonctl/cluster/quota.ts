/** The `quota` commands: `set`, `list` and `remove`. */
import { keyToBytes } from '../../../base/bytes.ts'
import { unescapeKey } from '../../../base/format-key.ts'
import { formatBinarySize } from '../../../base/format-size.ts'
import { parseByteLimit, parseCountLimit } from '../../../base/parse-limit.ts'
import { Quota, QuotaLimits, QuotasService } from '../../../generated/keelson/quota.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool, type FlagSpec } from '../../../platform/command-line/flags.ts'
import { quote } from '../../../platform/command-line/go-text.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command, type Group } from '../shared/command.ts'
import { callExplorer, formatKeyOrValue, parseKeyArgument } from '../shared/explorer.ts'
import { type Json, omitZeroValues } from '../shared/json.ts'
import { messageReport } from '../shared/message-report.ts'
import { headerJson } from '../shared/messages.ts'
import type { Session } from '../shared/session.ts'
import { formatColumns, type Table } from '../shared/table.ts'

const { quotaSet, quotaList, quotaRemove } = QuotasService.methods
const noLimits = QuotaLimits.create({})

/** Each limit with its flag and its display form. */
const limitKinds = [
  { field: 'bytes', flag: 'bytes', usage: 'usedBytes', format: formatBinarySize },
  { field: 'keys', flag: 'keys', usage: 'usedKeys', format: String },
  { field: 'writeBytesPerSecond', flag: 'write-bytes-per-second', usage: undefined, format: formatBinarySize },
] as const

function limitFlag(help: string, parse: (text: string) => number, typeName: 'string' | 'int'): FlagSpec<number> {
  return { typeName, fallback: 0, help, parse }
}

const escaped = bool('read each \\xNN in the prefix as a byte, for a prefix that is not text')

const set = command({
  name: 'set',
  usage: 'quota set [options] <prefix>',
  summary: 'Sets the quota of a key prefix',
  examples: ['quota set --bytes=1GiB --keys=100000 /shop/'],
  description: `Creates the quota of a prefix, or replaces all its limits: a limit that you omit no longer applies. Sizes take the units kB, MB,
GB and TB, or KiB, MiB, GiB and TiB.`,
  flags: {
    bytes: limitFlag('total size of the current keys and values, such as 2GiB', parseByteLimit, 'string'),
    keys: limitFlag('number of current keys', parseCountLimit, 'int'),
    'write-bytes-per-second': limitFlag(
      'size of the keys and values put each second, such as 1MiB',
      parseByteLimit,
      'string',
    ),
    escaped,
  },
  async run({ session, flags, args }) {
    const prefix = parsePrefix(session, 'set', args, flags.escaped)
    const limits = { bytes: flags.bytes, keys: flags.keys, writeBytesPerSecond: flags['write-bytes-per-second'] }
    if (Object.values(limits).every((limit) => limit === 0))
      throw badArguments('quota set needs at least one of --bytes, --keys and --write-bytes-per-second')
    const response = await callExplorer(session, quotaSet, { prefix, limits })
    const { quota = Quota.create({ prefix, limits }), previousLimits = noLimits } = response
    for (const { field, flag, usage, format } of limitKinds) {
      if (limits[field] === 0 && previousLimits[field] > 0)
        session.printStderr(`Warning: the previous limit --${flag} ${format(previousLimits[field])} no longer applies`)
      if (usage !== undefined && limits[field] > 0 && quota[usage] > limits[field]) {
        session.printStderr(
          `Warning: the prefix already uses ${quota[usage]} ${field}, above the limit of ${limits[field]}. Writes that add ${field} will be rejected`,
        )
      }
    }
    const sentence = `Quota of ${formatKeyOrValue(session, prefix)} set\n`
    await session.print(messageReport(quotaSet, response, [sentence], { quota: quotaJson(quota) }))
  },
})

const list = command({
  name: 'list',
  usage: 'quota list [options] [prefix]',
  summary: 'Lists the quotas with their usage',
  description:
    'Lists all quotas, or those under a prefix. Omits the quota of a prefix that the user may not read in full.',
  flags: { local: bool("read the contacted member's own state, which needs no quorum") },
  async run({ session, flags, args }) {
    session.rejectFormats('fields')
    if (args.length > 1) throw badArguments('quota list takes one argument at most, the prefix')
    const request = { prefix: parseKeyArgument(args[0] ?? ''), serializable: flags.local }
    const response = await callExplorer(session, quotaList, request)
    const { header, quotas } = response
    const table: Table = {
      headers: ['Prefix', 'Bytes', 'Keys', 'Write rate'],
      rows: quotas.map(({ prefix, limits = noLimits, usedBytes, usedKeys }) => [
        formatKeyOrValue(session, prefix),
        formatUsage(usedBytes, limits.bytes, formatBinarySize),
        formatUsage(usedKeys, limits.keys, String),
        limits.writeBytesPerSecond === 0 ? 'no limit' : `${formatBinarySize(limits.writeBytesPerSecond)}/s`,
      ]),
    }
    await session.print({
      simple: () => (quotas.length === 0 ? [] : [formatColumns(table)]),
      table: () => table,
      json: () => ({ header: headerJson(header), quotas: quotas.map(quotaJson) }),
      protobuf: () => quotaList.response.encode(response),
    })
  },
})

const remove = command({
  name: 'remove',
  usage: 'quota remove <prefix>',
  summary: 'Removes the quota of a key prefix, and keeps its keys',
  flags: { escaped },
  async run({ session, flags, args }) {
    const prefix = parsePrefix(session, 'remove', args, flags.escaped)
    const response = await callExplorer(session, quotaRemove, { prefix })
    const sentence = `Quota of ${formatKeyOrValue(session, prefix)} removed\n`
    await session.print(messageReport(quotaRemove, response, [sentence]))
  },
})

export const quota: Group = { name: 'quota', summary: 'Manages quotas by key prefix', commands: [list, remove, set] }

function parsePrefix(session: Session, name: string, args: readonly string[], isEscaped: boolean): string {
  session.rejectFormats('table')
  const argument = singleArgument(args, `quota ${name} takes one argument, the prefix`)
  const prefix = isEscaped ? unescapeKey(argument) : parseKeyArgument(argument)
  if (prefix !== undefined) return prefix
  throw badArguments(
    `invalid escape in the prefix ${quote(Buffer.from(argument))}: write a byte as \\xNN, and a backslash as \\x5c`,
  )
}

function formatUsage(used: number, limit: number, format: (value: number) => string): string {
  if (limit === 0) return `${format(used)} (no limit)`
  return `${format(used)} of ${format(limit)} (${Math.floor((100 * used) / limit)}%)`
}

function quotaJson({ prefix, limits = noLimits, usedBytes, usedKeys }: Quota): Json {
  const { bytes, keys, writeBytesPerSecond } = limits
  return {
    prefix: keyToBytes(prefix),
    limits: omitZeroValues({ bytes, keys, write_bytes_per_second: writeBytesPerSecond }),
    used_bytes: usedBytes,
    used_keys: usedKeys,
  }
}
