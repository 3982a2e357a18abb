/** `export`: writes keys and values in the console's file format. */
import { keyFromBytes, openEnd, prefixEnd } from '../../../base/bytes.ts'
import { KvService, type RangeResponse } from '../../../generated/etcdserverpb/kv.ts'
import { collectPages } from '../../../operations/key-files/batches.ts'
import type { Pair } from '../../../operations/key-files/key-files.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool, integer, text } from '../../../platform/command-line/flags.ts'
import { checkFlagRange, parseFlagChoice } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { parseKeyArgument } from '../shared/explorer.ts'
import type { Session } from '../shared/session.ts'

const pageKeys = 500

export const exportKeys = command({
  name: 'export',
  usage: 'export [options] <prefix>',
  summary: 'Writes the keys under a prefix to stdout as JSON or YAML',
  examples: ['export /config/ > config.json'],
  description: `Writes a list of { key, value } at one revision, up to 128 MiB. Binary data uses keyBase64 and valueBase64.
A key that has a lease is marked with leased: true. The import command and the web console read this format.`,
  flags: {
    format: text('the file format: json or yaml', 'json'),
    rev: integer('the revision to export; 0 for the latest'),
    all: bool('export all keys instead of a prefix'),
  },
  async run({ session, flags, args }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    const [prefix = ''] = args
    if (args.length > 1 || flags.all !== (prefix === ''))
      throw badArguments('export needs either one prefix that is not empty, or --all')
    const format = parseFlagChoice('format', flags.format, { json: 'json', yaml: 'yaml' } as const)
    const revision = checkFlagRange('rev', flags.rev, 0, Number.MAX_SAFE_INTEGER)
    const pairs = await collectPages(readPages(session, parseKeyArgument(prefix), revision))
    // Loaded here, so that other commands do not load the YAML library.
    const { keyFileLimits, writeKeyFile } = await import('../../../operations/key-files/key-files.ts')
    const leased = pairs.filter(({ isLeased }) => isLeased).length
    if (leased > 0)
      session.printStderr(
        `${leased} of ${pairs.length} keys are marked as leased. An import skips them, unless you add --include-leased.`,
      )
    // Each key is a list item with two fields, or three if it is leased.
    if (3 * pairs.length + leased > keyFileLimits.valuesMax[format])
      session.printStderr(`Warning: import cannot read ${pairs.length} keys from one YAML file: use --format json`)
    await session.outVerbatim(writeKeyFile(pairs, format))
  },
})

/** Reads all pages at `revision` or, if that is 0, at the revision of the first page. */
async function* readPages(session: Session, prefix: string, revision: number): AsyncGenerator<Pair[]> {
  const client = await session.client()
  let request = { key: prefix || openEnd, rangeEnd: prefixEnd(prefix), revision, limit: pageKeys }
  for (;;) {
    const { header, kvs, more }: RangeResponse = await client.call(KvService.methods.range, request)
    yield kvs.map(({ key, value, lease }) => ({ key, value: keyFromBytes(value), isLeased: lease !== 0n }))
    if (!more) return
    request = { ...request, key: `${kvs.at(-1)?.key}\0`, revision: request.revision || (header?.revision ?? 0) }
  }
}
