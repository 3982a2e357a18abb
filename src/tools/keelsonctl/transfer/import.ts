/** `import`: writes the keys of a JSON or YAML file, as the console's import does. */

import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { keyToBytes } from '../../../base/bytes.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { ChangeAction, type EditResponse, KeyChange } from '../../../generated/keelson/explorer.ts'
import { type Batch, previewBatches, writeBatches } from '../../../operations/edits/batches.ts'
import { type Cluster, exceedsRequestBytes } from '../../../operations/edits/model.ts'
import { describeLargestPair, splitIntoBatches } from '../../../operations/key-files/batches.ts'
import type { Pair, ReadOptions } from '../../../operations/key-files/key-files.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, text } from '../../../platform/command-line/flags.ts'
import { showProgress } from '../../../platform/command-line/progress.ts'
import { errorCode } from '../../../platform/io/files.ts'
import { parseFlagChoice, singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { connectCluster, openFrontend, warnOfLosses } from '../shared/edits.ts'
import { changesJson, formatChanges, parseKeyArgument } from '../shared/explorer.ts'
import type { Report, Session } from '../shared/session.ts'
import type { ImportJob, ImportResult } from './import-thread.ts'

/** The default of a member's `--max-request-bytes`, which a client cannot query. */
const defaultRequestBytes = 1.5 * 1024 * 1024
/** The syntax tree of a smaller file fits into any heap. */
const threadBytesMin = 64 << 10
/** The bundled script, also when this module runs from source, because a worker thread has no TypeScript loader. */
const threadScript = new URL('../../../../dist/programs/import-thread.js', import.meta.url)

export const importKeys = command({
  name: 'import',
  usage: 'import [options] <file>',
  summary: 'Writes the keys of a JSON or YAML file',
  examples: ['import config.json'],
  description: `Reads the output of export or of "get -w json", or a mapping of keys to values. The file - is stdin. The whole
file is validated before anything is written. Existing keys are overwritten and keep their leases. A file of more than
10,000 keys or half of --max-request-bytes (by default 768 KiB) is applied as several transactions.
Keys that had a lease when the file was written, such as locks, are skipped, because they would never expire.

Values are stored as they are written, so 1.10 stays 1.10. Unknown fields of an entry are ignored. In JSON Lines, either all
lines are entries, or all are mappings. With --flatten, "db: {hosts: [a, b]}" becomes the keys db/hosts/0 and db/hosts/1, and
an empty list or mapping is stored as [] or {}.

The output of "get -w json" must keep its base64, so a file that a script has decoded is rejected. The command warns if such
a file has only a part of its range, as after --limit.`,
  takesFile: true,
  flags: {
    prefix: text('a prefix to put before each key', ''),
    flatten: bool('turn nested mappings and lists into keys, joining their names with /'),
    format: text('the file format: json or yaml; by default, taken from the file name or the content', ''),
    'include-leased': bool(
      'also import the keys that had a lease, which then never expire; by default they are skipped',
    ),
    'dry-run': bool('show the changes without applying them'),
  },
  async run({ session, flags, args }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    const path = singleArgument(args, 'import needs one argument: a file, or - for stdin')
    const format =
      flags.format === '' ? undefined : parseFlagChoice('format', flags.format, { json: 'json', yaml: 'yaml' } as const)
    const prefix = parseKeyArgument(flags.prefix)
    const all = (await readPairs(session, path, { format, flatten: flags.flatten })).map((pair) => ({
      ...pair,
      key: prefix + pair.key,
    }))
    const isSkipped = ({ isLeased = false }: Pair): boolean => isLeased && !flags['include-leased']
    const pairs = all.filter((pair) => !isSkipped(pair))
    const cluster = connectCluster(session)
    const batches = await previewImport(session, cluster, pairs)
    const previews = batches.map(({ preview }) => preview)
    warnOfLosses(
      session,
      previews.flatMap(({ changes }) => changes),
    )
    if (!flags['dry-run']) {
      using frontend = openFrontend(session, 'importing', 'import the file again')
      await writeBatches(cluster, batches, frontend)
    }
    await session.print(importReport(session, previews, all.filter(isSkipped), flags['dry-run']))
  },
})

async function previewImport(
  session: Session,
  cluster: Cluster<EditResponse>,
  pairs: readonly Pair[],
): Promise<Batch<EditResponse>[]> {
  // A password prompt must come before the progress line.
  await session.client()
  using progress = showProgress({ label: 'comparing', unit: 'keys', total: pairs.length })
  const batches: Batch<EditResponse>[] = []
  for (const part of splitIntoBatches(pairs, session.globals['max-request-bytes'] || defaultRequestBytes)) {
    const entries = part.map(({ key, value }) => ({ key, value: keyToBytes(value) }))
    try {
      for await (const batch of previewBatches(cluster, [{ case: 'import', value: { entries } }])) batches.push(batch)
    } catch (cause) {
      if (!exceedsRequestBytes(cause)) throw cause
      throw new Failure(ExitCode.Error, `${describeOversized(part)} (${errorMessage(cause)})`, { cause })
    }
    progress.add(part.length)
  }
  return batches
}

function describeOversized(batch: readonly Pair[]): string {
  return batch.length === 1
    ? `cannot import the key ${describeLargestPair(batch)}: it exceeds the request limit. Remove it from the file, or raise --max-request-bytes on the members and pass the same flag to keelsonctl`
    : `cannot import a batch of ${batch.length} keys: it exceeds the request limit. Pass the members' --max-request-bytes to keelsonctl, which then sends smaller batches. The largest key is ${describeLargestPair(batch)}`
}

async function readPairs(session: Session, path: string, { format, flatten }: Required<ReadOptions>): Promise<Pair[]> {
  // Loaded here, so that other commands do not load the YAML library.
  const { keyFileLimits, readKeyFile } = await import('../../../operations/key-files/key-files.ts')
  const { findFormat } = await import('../../../operations/key-files/documents.ts')
  try {
    const file = await session.readInput(path, keyFileLimits.bytesMax)
    const options = { format: format ?? findFormat(path), flatten }
    const warn = (warning: string): void => session.printStderr(`Warning: ${warning}`)
    if (file.length < threadBytesMin) return readKeyFile(file, options, warn)
    const { pairs, warnings } = await readInThread({ file, options })
    for (const warning of warnings) warn(warning)
    return pairs
  } catch (error) {
    throw new Failure(ExitCode.InvalidInput, `cannot import ${path === '-' ? 'stdin' : path}: ${errorMessage(error)}`)
  }
}

async function readInThread(job: ImportJob): Promise<ImportResult> {
  using _progress = showProgress({ label: 'reading', unit: 'seconds' })
  const { buffer } = job.file
  const transferList = buffer instanceof ArrayBuffer ? [buffer] : []
  try {
    const [result] = await once(new Worker(threadScript, { workerData: job, transferList, execArgv: [] }), 'message')
    return result
  } catch (cause) {
    if (errorCode(cause) !== 'ERR_WORKER_OUT_OF_MEMORY') throw cause
    const advice = 'Split it, or raise the limit with NODE_OPTIONS=--max-old-space-size=MIB.'
    throw new Error(`The file needs more memory than the heap limit of Node.js allows. ${advice}`, { cause })
  }
}

function importReport(
  session: Session,
  previews: readonly EditResponse[],
  skipped: readonly Pair[],
  dryRun: boolean,
): Report {
  const writes = previews.flatMap((preview) => preview.changes)
  const changes = writes.concat(skipped.map(({ key }) => KeyChange.create({ key, action: ChangeAction.SKIP })))
  const unchanged = previews.reduce((sum, preview) => sum + preview.unchanged, 0)
  const summary = [
    dryRun ? `Dry run: ${writes.length} to change` : `${writes.length} changed`,
    `${unchanged} unchanged`,
    ...(skipped.length > 0
      ? [`${skipped.length} skipped because of a lease (--include-leased imports such keys, which then never expire)`]
      : []),
  ]
  return {
    simple: () => [formatChanges(session, changes), `${summary.join(', ')}\n`],
    json: () => ({ dry_run: dryRun, changes: changesJson(changes), unchanged }),
  }
}
