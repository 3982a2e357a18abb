/**
 * Inspects a directory's file names before RocksDB is opened in it.
 *
 * A database that has ever been opened has a CURRENT file, which names its MANIFEST. Creation writes `MANIFEST-000001`,
 * and the first open writes another MANIFEST. `MANIFEST-000001` alone therefore means that a crash interrupted creation
 * and no data exists.
 */
import { checkpointFileName } from '../../checkpoint-file.ts'

/** Returns a file that exists only in a previously opened database, or undefined if there is none. */
export function findDatabaseFile(names: readonly string[]): string | undefined {
  return names.find((name) => /^CURRENT$|^MANIFEST-(?!000001$)|\.sst$/.test(name))
}

export function isManifestName(name: string): boolean {
  return /^MANIFEST-\d{6,15}$/.test(name)
}

export function parseManifestNumber(name: string): number {
  return Number(name.slice('MANIFEST-'.length))
}

export function tableName(number: number): string {
  return `${String(number).padStart(6, '0')}.sst`
}

/** Returns undefined if the file is not one of RocksDB's logs. */
export function parseLogNumber(name: string): number | undefined {
  return /^\d{6,15}\.log$/.test(name) ? Number.parseInt(name, 10) : undefined
}

/** Identifies the format of a copied database. Change it if an earlier release could not verify or open the files. */
export const fileFormat = 'rocksdb-6.17/1'

/** True for the files that a copy of a database may have. None of these names is a path, or is local to a member. */
export function isCopiedFileName(name: string): boolean {
  return ['CURRENT', checkpointFileName].includes(name) || isManifestName(name) || /^\d{6,15}\.(?:sst|log)$/.test(name)
}

/** Returns the MANIFESTs that were begun after the one that CURRENT names. */
export function findLaterManifests(names: readonly string[], current: string): string[] {
  return names.filter((name) => isManifestName(name) && parseManifestNumber(name) > parseManifestNumber(current))
}

/**
 * Returns a MANIFEST under which the database ran after the one that CURRENT names. Only copying an older database over
 * a newer one leaves both. An interrupted open also leaves a later MANIFEST, but no OPTIONS file or log after it.
 *
 * A log alone would not do, because RocksDB 9.10 numbers the first log of a run before its MANIFEST.
 */
export function findOverriddenManifest(names: readonly string[], current: string): string | undefined {
  if (!names.includes(current)) return undefined
  const numberOfRun = (name: string): number => parseLogNumber(name) ?? Number(/^OPTIONS-(\d+)$/.exec(name)?.[1] ?? 0)
  const lastOfRun = names.reduce((last, name) => Math.max(last, numberOfRun(name)), 0)
  return findLaterManifests(names, current).find((name) => parseManifestNumber(name) < lastOfRun)
}
