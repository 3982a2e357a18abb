/** Finds out, while the cluster still runs, whether a restore of the latest backup would refuse. */
import { isS3 } from '../backup/snapshot-store.ts'
import { classifyOthers, type Doubt } from '../lineage/lineage.ts'
import { locateTarget, predictDoubt, type SearchOptions, searchTarget } from './find-backup.ts'

type StoreAccess = Pick<SearchOptions, 'environment' | 'storeFlags'>

/** Also counts the snapshots among `kept` whose history the cluster of `newest` has replaced. */
export async function forecastSeries(
  pattern: string,
  newest: string,
  kept: readonly string[],
  access: StoreAccess,
): Promise<{ readonly replaced: number; readonly doubt: Doubt | undefined }> {
  const target = await searchTarget({ snapshots: pattern, archive: '', identityFiles: [], ...access })
  const own = target.backups.find(({ name }) => name === newest)
  const replaced = own === undefined ? [] : classifyOthers(own, target.backups, Date.now()).replaced
  return { replaced: replaced.filter(({ name }) => kept.includes(name)).length, doubt: predictDoubt(target) }
}

/** In a bucket, this includes the snapshots that the chart saves next to the archive. */
export async function forecastArchive(archive: string, access: StoreAccess): Promise<Doubt | undefined> {
  const snapshots = isS3(archive) ? (locateTarget(archive)?.snapshots ?? '') : ''
  return predictDoubt(await searchTarget({ snapshots, archive, identityFiles: [], chainEndsOnly: true, ...access }))
}
