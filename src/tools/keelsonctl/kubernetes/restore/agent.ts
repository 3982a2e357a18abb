/**
 * The steps of the backup commands that run where the data is. The plugin and the pods can be of different releases, so a
 * step's arguments and its JSON result may only gain fields.
 */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { defined } from '../../../../base/assert.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { shape } from '../../../../base/shape.ts'
import { openSnapshotStore } from '../../../../operations/backup/open-store.ts'
import { defaultStoreFlags } from '../../../../operations/backup/snapshot-store.ts'
import { describeSnapshot, listSnapshots } from '../../../../operations/retention/catalog.ts'
import { badArguments } from '../../../../platform/command-line/failure.ts'
import type { Files } from '../../../../platform/io/files.ts'
import { realFiles } from '../../../../platform/io/real-files.ts'
import { measureCatchUpFiles } from '../../../../server/member/catch-up-files.ts'
import { dataNames, memberDirectory, stagedRestorePath } from '../../../../server/member/data-files.ts'
import { listKeptData } from '../../../../server/member/kept-data.ts'
import { describeDatabase } from '../../../../state/etcd-database/describe.ts'
import { openSnapshotDatabase } from '../../../../state/etcd-database/open-snapshot.ts'
import { httpGet } from '../../shared/member-http.ts'
import type { Session } from '../../shared/session.ts'
import { withSnapshotFile } from '../../snapshot/file.ts'
import type { SourceFlags } from '../../snapshot/source.ts'
import { type ListedSnapshot, targetKinds, type VerifiedSnapshot, type VolumeReport } from './results.ts'

const revisionTimeoutMs = 10_000

export async function runAgentStep(session: Session, args: readonly string[], flags: SourceFlags): Promise<void> {
  const [step, path = '', ...rest] = args
  const print = (result: unknown): Promise<void> => session.outVerbatim(`${JSON.stringify(result)}\n`)
  switch (step) {
    case 'volume':
      return print(await inspectVolume(session, path, rest))
    case 'list':
      return print(await list(session, path, flags))
    case 'verify':
      return print(await verify(session, path, flags))
    case 'send':
      return withSnapshotFile(path, flags, session, async (file) => {
        for await (const chunk of file.chunks()) await session.outVerbatim(chunk)
      })
    case 'stage':
      await stage(session, path, rest)
      return print({ timeMs: Date.now() })
    case 'survey':
    case 'move':
    case 'delete': {
      // Imported lazily, because other steps count towards a member's memory limit.
      const { deleteFromTarget, moveFromTarget, surveyTarget } = await import('./cleanup-steps.ts')
      const kind = shape.oneOf(targetKinds)(rest[0], 'the kind of target')
      if (step === 'delete') return deleteFromTarget(session, path, kind, flags)
      if (step === 'move') return moveFromTarget(session, path, kind, flags)
      return print(await surveyTarget(session, path, kind, flags.identity))
    }
    default:
      throw badArguments(`unknown step ${step}: use the plugin of the release that the pods run`)
  }
}

async function inspectVolume(
  session: Session,
  dataDir: string,
  [metricsUrl = '']: readonly string[],
): Promise<VolumeReport> {
  const freeBytes = await measureRoomForRestore(realFiles, dataDir, (text) => session.printStderr(text))
  const revision = await readRevision(metricsUrl).catch((error: unknown) => {
    session.printStderr(`Warning: a member's revision is not known: ${errorMessage(error)}`)
    return undefined
  })
  return { freeBytes, kept: await listKeptData(realFiles, dataDir), revision }
}

/** The free space, plus the size of the files that a restore deletes. */
export async function measureRoomForRestore(
  files: Files,
  dataDir: string,
  warn: (text: string) => void,
): Promise<number> {
  let bytes = await measureCatchUpFiles(files, memberDirectory(dataDir)).catch((error: unknown) => {
    warn(`Warning: a member's old WAL segments do not count as free space: ${errorMessage(error)}`)
    return 0
  })
  for (const path of await listStaged(dataDir)) bytes += (await files.stat(path))?.bytes ?? 0
  return bytes + defined(await files.freeBytes?.(dataDir), 'a real volume reports its free space')
}

/** Uses the metrics port, because a login needs a quorum. Returns undefined if the pod runs no member. */
async function readRevision(metricsUrl: string): Promise<number | undefined> {
  const { status, body } = await httpGet(metricsUrl, '/revision', {}, revisionTimeoutMs)
  if (status !== 200) throw new Error(`HTTP status ${status}`)
  return shape.object({ revision: shape.optional(shape.count) })(JSON.parse(body), '').revision
}

async function list(session: Session, pattern: string, flags: SourceFlags): Promise<ListedSnapshot[]> {
  const store = await openSnapshotStore(pattern, flags, session.environment)
  const listed: ListedSnapshot[] = []
  for (const entry of await listSnapshots(store, pattern)) {
    const details = await describeSnapshot(store, entry.name).then(
      ({ revision, bytes, isEncrypted }) => ({ revision, bytes, isEncrypted }),
      (error: unknown) => ({ problem: errorMessage(error) }),
    )
    listed.push({ ...entry, ...details })
  }
  return listed
}

function verify(session: Session, name: string, flags: SourceFlags): Promise<VerifiedSnapshot> {
  return withSnapshotFile(name, flags, session, async (file) => {
    await file.verify()
    await using database = await openSnapshotDatabase(file)
    const { keys } = await describeDatabase(database)
    const hash = createHash('sha256')
    for await (const chunk of file.chunks()) hash.update(chunk)
    return { revision: await database.revision(), keys, bytes: file.bytes, sha256: hash.digest('hex') }
  })
}

/**
 * Stores stdin on the volume, if it is the snapshot that was verified. It first removes what interrupted commands have left, except
 * for the snapshots of restores that are requested or in progress.
 */
async function stage(
  session: Session,
  dataDir: string,
  [id = '', sha256, ...inProgress]: readonly string[],
): Promise<void> {
  if (!/^[\da-f]+$/.test(id)) throw badArguments(`the ID of a restore is in hex, but ${JSON.stringify(id)} is not`)
  for (const path of await listStaged(dataDir))
    if (!inProgress.some((other) => path === stagedRestorePath(dataDir, other))) await realFiles.remove(path)
  async function* checked(): AsyncGenerator<Buffer> {
    const hash = createHash('sha256')
    for await (const chunk of session.stdin) {
      hash.update(chunk)
      yield chunk
    }
    if (hash.digest('hex') !== sha256) throw new Error('the copy of the backup is incomplete: repeat the command')
  }
  const path = stagedRestorePath(dataDir, id)
  await (await openSnapshotStore(path, defaultStoreFlags, session.environment)).write(path, checked())
}

async function listStaged(dataDir: string): Promise<string[]> {
  const names = await realFiles.list(dataDir)
  return names.filter((name) => name.startsWith(dataNames.stagedRestorePrefix)).map((name) => join(dataDir, name))
}
