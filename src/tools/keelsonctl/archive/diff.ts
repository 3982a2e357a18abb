import { createHash } from 'node:crypto'
import { keyRange, keyToBytes, prefixEnd } from '../../../base/bytes.ts'
import { formatTime } from '../../../base/human-time.ts'
import type { Archive } from '../../../operations/archive/archive.ts'
import type { RestorePoint } from '../../../operations/archive/choose-generation.ts'
import type { Replay } from '../../../operations/archive/replay.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { text } from '../../../platform/command-line/flags.ts'
import type { KeyValue } from '../../../state/mvcc/types/key-value.ts'
import { command } from '../shared/command.ts'
import { formatKeyOrValue, parseKeyArgument } from '../shared/explorer.ts'
import {
  archiveHelp,
  describeChoice,
  formatCompleteUntil,
  openState,
  parsePoint,
  readFlags,
  timeHelp,
  withReplay,
} from './flags.ts'

export const archiveDiff = command({
  name: 'diff',
  usage: 'archive diff <archive> --from <time|revision> [--to <time|revision>] [--prefix <prefix>]',
  summary: 'Lists the keys that differ between two archived times or revisions',
  description: `Prints CREATE, UPDATE or DELETE for each key whose value or lease differs. Does not need a server.

${timeHelp}

${archiveHelp}`,
  flags: {
    ...readFlags,
    from: text('the earlier time or revision'),
    to: text('the later time or revision (default: the newest archived state)'),
    prefix: text('compare only the keys with this prefix'),
  },
  async run({ session, flags, args, given }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    const [location] = args
    if (location === undefined || args.length > 1 || !given.has('from'))
      throw badArguments('archive diff expects one argument, the archive, and --from')
    const points = [parsePoint('from', flags.from), given.has('to') ? parsePoint('to', flags.to) : {}] as const
    const prefix = parseKeyArgument(flags.prefix)
    const read = async (wanted: RestorePoint) => {
      const { archive, point } = await openState(location, flags, session, wanted, {
        formatFlag: (id, end) => `--cluster=${id}${end ? ` --to=${end.revision}` : ''}`,
      })
      return readArchivedKeys(archive, point, prefix, digestContent)
    }
    const before = await read(points[0])
    const after = await read(points[1])
    const changes = [...new Set([...before.keys.keys(), ...after.keys.keys()])]
      .filter((key) => before.keys.get(key) !== after.keys.get(key))
      .sort()
      .map((key) => ({ key, action: !before.keys.has(key) ? 'CREATE' : after.keys.has(key) ? 'UPDATE' : 'DELETE' }))
    await session.print({
      simple: () => [
        changes.map(({ action, key }) => `${action}\t${formatKeyOrValue(session, key)}\n`).join(''),
        `${changes.length} changed from revision ${before.revision} to ${after.revision}\n`,
        `From ${describeChoice(points[0], before)}\nTo ${describeChoice(points[1], after)}\n`,
      ],
      json: () => ({
        from_revision: before.revision,
        to_revision: after.revision,
        from_time: formatTime(before.timeMs),
        to_time: formatTime(after.timeMs),
        from_complete_until: formatCompleteUntil(before),
        to_complete_until: formatCompleteUntil(after),
        changes: changes.map(({ action, key }) => ({ action, key: keyToBytes(key) })),
      }),
    })
  },
})

function digestContent({ lease, value }: KeyValue): string {
  return createHash('sha256').update(`${lease} `).update(value).digest('base64')
}

/**
 * Reads the keys under a prefix as they were at the given time or revision. With `exact`, reads only the key that
 * equals the prefix.
 */
export async function readArchivedKeys<T>(
  archive: Archive,
  point: RestorePoint,
  prefix: string,
  keep: (kv: KeyValue) => T,
  exact = false,
): Promise<Replay['reached'] & { readonly keys: Map<string, T>; readonly clusterId: string }> {
  const { readKeys } = await import('../../../operations/archive/history.ts')
  return withReplay(archive, { ...point, keysOnly: true }, async (replay) => {
    const keys = await readKeys(replay, keyRange(prefix || '\0', exact ? '' : prefixEnd(prefix)), keep)
    return { ...replay.reached, keys, clusterId: replay.clusterId }
  })
}
