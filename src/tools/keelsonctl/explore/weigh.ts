/** `weigh`: shows bytes, keys and writes by prefix. */
import { keyToBytes } from '../../../base/bytes.ts'
import { formatBinarySize } from '../../../base/format-size.ts'
import { ExplorerService, WeighOrder, Weight } from '../../../generated/keelson/explorer.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { duration, integer, text } from '../../../platform/command-line/flags.ts'
import { errorTable } from '../../../rules/errors.ts'
import { checkFlagRange, parseFlagChoice } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { callExplorer, formatKeyOrValue, parseKeyArgument } from '../shared/explorer.ts'
import type { Json } from '../shared/json.ts'
import { headerJson } from '../shared/messages.ts'

const orders = {
  total: WeighOrder.TOTAL,
  bytes: WeighOrder.BYTES,
  keys: WeighOrder.KEYS,
  writes: WeighOrder.WRITES,
  history: WeighOrder.HISTORY,
}
const headers = ['Keys', 'Bytes', 'History', 'Writes', 'Prefix']

export const weigh = command({
  name: 'weigh',
  usage: 'weigh [options] [prefix]',
  summary: 'Shows bytes, keys and writes by key prefix',
  description: `Groups keys at "/". History is the space used by old revisions and deleted keys, which compaction frees. Writes are counted
only since the last compaction and, with --since, only since the member started.`,
  flags: {
    depth: integer('number of levels below the prefix', 1),
    'sort-by': text('total (bytes plus history), bytes, keys, writes or history', 'total'),
    since: duration('count only writes within this recent period, such as 2h', 0),
    limit: integer('number of prefixes to show, up to 1000', 20),
  },
  async run({ session, flags, args, given }) {
    session.rejectFormats('fields', 'protobuf')
    if (args.length > 1) throw badArguments('weigh takes one argument at most, the prefix')
    const request = {
      prefix: parseKeyArgument(args[0] ?? ''),
      depth: checkFlagRange('depth', flags.depth, 1, 100),
      order: parseFlagChoice('sort-by', flags['sort-by'], orders),
      seconds: checkFlagRange('since, in seconds,', Math.ceil(flags.since / 1000), 0, 2 ** 32 - 1),
      limit: checkFlagRange('limit', flags.limit, 1, 1000),
    }
    const { weigh: method } = ExplorerService.methods
    const response = await callExplorer(session, method, request).catch((error: Error) => {
      if (given.has('sort-by') || !error.message.includes(errorTable.InvalidSortOption.text)) throw error
      session.printStderr('This member runs a release that cannot sort by total, so the list is sorted by bytes.')
      return callExplorer(session, method, { ...request, order: WeighOrder.BYTES })
    })
    const { header, weights, total = Weight.create({}), more, sinceRevision } = response
    const rows = [
      ...weights.map((weight) => [...weightCells(weight), formatKeyOrValue(session, weight.prefix) || '(no prefix)']),
      [...weightCells(total), more ? '(total, with those beyond --limit)' : '(total)'],
    ]
    const writes = sinceRevision > 0 ? `Writes after revision ${sinceRevision}` : 'Writes'
    await session.print({
      simple: () => [
        ...[headers, ...rows].map(formatRow),
        sinceRevision > 0 ? `Writes are those after revision ${sinceRevision}.\n` : '',
      ],
      table: () => ({ headers: headers.map((name) => (name === 'Writes' ? writes : name)), rows }),
      json: () => ({
        header: headerJson(header),
        weights: weights.map(weightJson),
        total: weightJson(total),
        more,
        since_revision: sinceRevision,
      }),
    })
  },
})

function weightCells({ keys, bytes, historyBytes, writes }: Weight): string[] {
  return [String(keys), formatBinarySize(bytes), formatBinarySize(historyBytes), String(writes)]
}

function formatRow(cells: readonly string[]): string {
  return `${cells.map((cell, i) => (i < cells.length - 1 ? cell.padStart(9) : cell)).join('  ')}\n`
}

function weightJson({ prefix, keys, bytes, historyBytes, writes }: Weight): Json {
  return { prefix: keyToBytes(prefix), keys, bytes, history_bytes: historyBytes, writes }
}
