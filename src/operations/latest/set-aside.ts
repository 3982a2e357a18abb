/**
 * Settles a refused choice by moving the competing backups out of the target.
 *
 * Example: `s3://b/shop/k-archive/00000003-*` becomes `s3://b/shop/set-aside-TIME/k-archive/00000003-*`, which is an archive too.
 * A backup is removed only after the copies of all its files have been read back.
 */
import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import { assert } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import type { Origin } from '../../generated/keelson/origin.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { Archive, generationPrefix } from '../archive/archive.ts'
import { deleteGenerations } from '../archive/retention.ts'
import { openSnapshotStore } from '../backup/open-store.ts'
import {
  defaultStoreFlags,
  hashSnapshot,
  isS3,
  readSnapshotChunks,
  type SnapshotStore,
  type StoredSnapshot,
} from '../backup/snapshot-store.ts'
import { classifyOthers } from '../lineage/lineage.ts'
import { findOwnBackup } from '../lineage/ownership.ts'
import type { Backup } from '../lineage/records.ts'
import { hasHeldKeys } from '../lineage/timelines.ts'
import { nameSnapshot } from '../retention/catalog.ts'
import { fingerprintSuffix } from '../retention/fingerprint.ts'
import { originSuffix } from '../retention/origin-file.ts'
import { type SearchOptions, searchTarget } from './find-backup.ts'

/** A running archiver stores a segment at least once a minute. */
const silenceMsMin = 120_000
const parallelCopies = 8

/** @throws Error if the running cluster, which has this origin, has no backup with data, or a rival's archiver may still run */
export function findRivals<B extends Backup>(
  origin: Origin,
  backups: readonly B[],
  nowMs: number,
): { own: B; rivals: B[] } {
  const cluster = { origin, clusterId: origin.clusterId, appliedIndex: Number.POSITIVE_INFINITY }
  const own = findOwnBackup(
    cluster,
    backups.filter((each) => each.origin !== undefined),
  )
  if (own === undefined || !hasHeldKeys(own))
    throw new Error('the target has no backup of this cluster with data, so the other backups stay: back it up first')
  const { rivals } = classifyOthers(own, backups, nowMs)
  assert(!rivals.includes(own), "the cluster's newest backup stays", own.name)
  const active = rivals.find(({ chain, toMs }) => chain !== undefined && Math.abs(nowMs - toMs) < silenceMsMin)
  if (active !== undefined)
    throw new Error(`${active.name} may still be written: stop its archiver, and wait two minutes`)
  return { own, rivals }
}

/**
 * Moves the listed backups of a series or of an archive, and yields each one's name and new place.
 * @throws Error if one has been written since it was listed, or cannot be read
 */
export async function* moveBackups(
  options: SearchOptions,
  listed: readonly Pick<Backup, 'name' | 'toMs'>[],
  nowMs: number,
): AsyncGenerator<{ readonly name: string; readonly to: string }> {
  const { snapshots, archive: location, storeFlags = defaultStoreFlags, environment } = options
  assert((snapshots === '') !== (location === ''), 'a move has one source')
  const root = location === '' ? undefined : await Archive.open(location, storeFlags, environment)
  const store = root?.store ?? (await openSnapshotStore(snapshots, storeFlags, environment))
  const parent = (root?.location ?? snapshots).replace(/[^/]+\/?$/, '')
  const rename = (name: string): string => parent + nameSnapshot('set-aside-{time}/', nowMs) + name.slice(parent.length)

  const isListed = ({ name }: Pick<Backup, 'name'>): boolean => listed.some((each) => each.name === name)
  const target = await searchTarget(options)
  const selected = target.backups.filter(isListed)
  const changed = selected.find(({ name, toMs }) => !listed.some((each) => each.name === name && each.toMs === toMs))
  if (changed !== undefined) throw new Error(`${changed.name} was written since the preview, so its cluster still runs`)
  // A generation with a damaged end is in both lists, and can be moved.
  const unread = target.unreadable.find((each) => isListed(each) && !selected.some(({ name }) => name === each.name))
  if (unread !== undefined)
    throw new Error(`${unread.name} cannot be read: ${unread.problem}. Run the command again, or move it by hand`)
  for (const { name, generation } of selected) {
    if (generation === undefined) {
      const present = await store.list(name)
      const files = [name, name + fingerprintSuffix, name + originSuffix].filter((each) => present.includes(each))
      await copyFiles(store, files, rename)
      for (const file of files) await store.remove(file)
    } else {
      const list = () => store.list(generation.location + generationPrefix(generation.id))
      const files = await list()
      await copyFiles(store, files, rename)
      if ((await list()).length !== files.length) throw new Error(`${name} changed while it was copied, so it stays`)
      await deleteGenerations(await Archive.open(generation.location, storeFlags, environment), [generation.id])
    }
    yield { name, to: rename(generation?.location ?? name) }
  }
}

/** After a failure, deletes the copies again. They could fill the store, and would pass for a shorter backup. */
async function copyFiles(
  store: SnapshotStore,
  names: readonly string[],
  rename: (name: string) => string,
): Promise<void> {
  for (let at = 0, startedEnd = 0, width = parallelCopies; at < names.length;) {
    startedEnd = Math.max(startedEnd, at + width)
    const copies = names.slice(at, at + width).map((name) => copyFile(store, name, rename(name)))
    const failure = (await Promise.allSettled(copies)).find((result) => result.status === 'rejected')
    if (failure === undefined) {
      at += width
      continue
    }
    // The store may limit connections or requests, so only a copy that fails alone ends the move.
    width = 1
    if (copies.length > 1) continue
    try {
      for (const name of names.slice(0, startedEnd))
        if ((await store.exists(name)) && (await store.exists(rename(name)))) await store.remove(rename(name))
    } catch (cause) {
      throw new Error(`${errorMessage(failure.reason)}. The incomplete copy stays: ${errorMessage(cause)}`, { cause })
    }
    throw failure.reason
  }
}

async function copyFile(store: SnapshotStore, from: string, to: string): Promise<void> {
  async function read<T>(name: string, use: (file: StoredSnapshot) => Promise<T>): Promise<T> {
    const file = await store.open(name)
    return use(file).finally(() => file.close())
  }
  const hash = createHash('sha256')
  async function* chunks(file: StoredSnapshot): AsyncGenerator<Buffer> {
    for await (const chunk of readSnapshotChunks(file)) {
      hash.update(chunk)
      // The reader reuses its buffer.
      yield Buffer.from(chunk)
    }
  }
  if (!isS3(to)) await realFiles.makeDirectory(posix.dirname(to))
  await read(from, (file) => store.write(to, chunks(file)))
  const { digest } = await read(to, (file) => hashSnapshot(file, file.bytes))
  if (digest !== hash.digest('hex')) throw new Error(`${to} differs from ${from}, which therefore stays`)
}
