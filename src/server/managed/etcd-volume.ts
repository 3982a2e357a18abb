/**
 * Keeps a pod from starting as an empty store on a volume that holds etcd's data.
 *
 * A StatefulSet inherits the claims of an earlier one with the same name. Charts for etcd keep their data in the
 * volume's root or in a subdirectory, where a member would not look. Outside Kubernetes, a neighboring directory such
 * as `/var/lib/etcd` means nothing, so only pods are checked.
 */
import { basename, dirname, join, resolve } from 'node:path'
import { errorCode, type Files } from '../../platform/io/files.ts'
import { listSegments } from '../../storage/wal/reader.ts'
import { memberDirectory, stateDirectories, walDirectory } from '../member/data-files.ts'
import { findEtcdData } from '../member/start/import-etcd-data.ts'

export interface VolumeConfig {
  readonly dataDir: string
  readonly managed: boolean
  readonly advertisePeerUrls: readonly string[]
  readonly restoreFrom: string
  readonly replacedIds?: readonly string[]
  readonly follow: readonly string[] | undefined
}

/** Matches `POD.SERVICE.NAMESPACE.svc`, which identifies a StatefulSet's pod that runs without the controller. */
const podUrl = /-\d+\.[^.]+\.[^.]+\.svc[.:]/
/** The name of the data directory in Bitnami's chart, which runs etcd as another user. */
const bitnamiDirectory = 'data'
const etcdDirectoryName = /^data$|etcd$/

/** @throws Error if this pod has no data to start from, and etcd's data is in or next to its data directory */
export async function rejectEtcdVolume(files: Files, config: VolumeConfig): Promise<void> {
  if (!config.managed && !config.advertisePeerUrls.some((url) => podUrl.test(url))) return
  const own = resolve(config.dataDir)
  if ((await files.stat(stateDirectories(memberDirectory(own)).current)) !== undefined) return
  // The log is either this member's, or etcd's, which the start imports.
  const segments = await orIfInaccessible(listSegments(files, walDirectory(memberDirectory(own))), [])
  if (segments.length > 0) return
  // `latest` starts empty if there is no backup.
  const startsFromCopy =
    !['', 'latest'].includes(config.restoreFrom) || config.follow !== undefined || Boolean(config.replacedIds?.length)
  for (const path of startsFromCopy ? [own] : await listCandidates(files, own)) {
    const finding = await describeEtcdData(files, path, own)
    if (finding === undefined) continue
    throw new Error(
      `${finding}, and this member would start without it. Nothing was changed. To keep the keys, run etcd again, ` +
        "save a snapshot and install with restore.from (see docs/guides/migration.md). To start empty, delete the pod's claim",
    )
  }
}

/** The volume is mounted at the data directory or at its parent. A `subPath` mount puts etcd's data one level deeper. */
async function listCandidates(files: Files, own: string): Promise<string[]> {
  const listEntries = async (directories: readonly string[]): Promise<string[]> => {
    const lists = directories.map(async (directory) =>
      (await orIfInaccessible(files.list(directory), [])).map((name) => join(directory, name)),
    )
    return (await Promise.all(lists)).flat()
  }
  const roots = [own, dirname(own)].filter((path) => path !== '/')
  const entries = await listEntries(roots)
  const nested = (await listEntries(entries)).filter((path) => etcdDirectoryName.test(basename(path)))
  return [...roots, ...entries, ...nested]
}

async function describeEtcdData(files: Files, path: string, own: string): Promise<string | undefined> {
  const member = memberDirectory(path)
  const found = findEtcdData(files, { member, wal: walDirectory(member) }).then(
    (data) => data && `this volume holds etcd's data in ${path}`,
    (error: unknown) => {
      const bitnamiPaths = [own, dirname(own)].map((root) => join(root, bitnamiDirectory))
      if (errorCode(error) !== 'EACCES' || !bitnamiPaths.includes(path) || path === own) throw error
      return `this volume probably holds etcd's data in ${path}, which this user cannot read`
    },
  )
  return orIfInaccessible(found, undefined)
}

/** A volume also holds plain files, and directories such as `lost+found` that only root can read. */
async function orIfInaccessible<T>(result: Promise<T>, fallback: T): Promise<T> {
  try {
    return await result
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'EACCES'].includes(errorCode(error) ?? '')) return fallback
    throw error
  }
}
