/**
 * The identity of a volume, stored in `DATA/volume.json`. It is the first file written to an empty volume.
 *
 * Membership is bound to the volume's random ID: a member can run only on the volume that it was added for, and a pod
 * that starts with an empty volume is recognized as new.
 */
import { join } from 'node:path'
import { hexId } from '../../base/bytes.ts'
import type { Entropy } from '../../platform/io/entropy.ts'
import type { Files } from '../../platform/io/files.ts'
import { replaceFile } from '../../platform/io/replace-file.ts'
import { dataNames } from '../member/data-files.ts'

export interface VolumeRecord {
  /** 128 random bits in hex. */
  readonly volumeId: string
  /** Name of the pod that first used the volume. */
  readonly slot: string
  /** 0n until the volume belongs to a cluster. */
  readonly clusterId: bigint
  readonly memberId: bigint
  /** True while a member is being created on this volume and has not run yet. */
  readonly beginning: boolean
  /** The member was notified of its removal. A quorum must confirm that before the data is moved aside. */
  readonly removed: boolean
  /** The confirmation code of a request to force a single-member cluster at the next start, or '' if there is none. */
  readonly recover: string
}

export class VolumeRecordDamaged extends Error {}

export function newVolumeRecord(entropy: Entropy, slot: string): VolumeRecord {
  const volumeId = entropy.bytes(16).toString('hex')
  return { volumeId, slot, clusterId: 0n, memberId: 0n, beginning: false, removed: false, recover: '' }
}

/**
 * Returns undefined if there is no record.
 * @throws VolumeRecordDamaged
 */
export async function readVolumeRecord(files: Files, directory: string): Promise<VolumeRecord | undefined> {
  const path = join(directory, dataNames.volumeRecord)
  if ((await files.stat(path)) === undefined) return undefined
  const text = (await files.readFile(path)).toString()
  try {
    const record = JSON.parse(text) as Record<keyof VolumeRecord, unknown>
    const { volumeId, slot, clusterId, memberId, beginning, removed, recover } = record
    if (typeof volumeId !== 'string' || typeof slot !== 'string' || volumeId === '') throw new Error('no volumeId')
    return {
      volumeId,
      slot,
      clusterId: BigInt(`0x${String(clusterId)}`),
      memberId: BigInt(`0x${String(memberId)}`),
      beginning: beginning === true,
      removed: removed === true,
      recover: typeof recover === 'string' ? recover : '',
    }
  } catch (cause) {
    throw new VolumeRecordDamaged(`${path} is damaged: ${text.slice(0, 200)}`, { cause })
  }
}

/** Replaces the record atomically. The new record is durable when the promise resolves. */
export async function writeVolumeRecord(files: Files, directory: string, record: VolumeRecord): Promise<void> {
  const { clusterId, memberId, ...rest } = record
  const text = JSON.stringify({ ...rest, clusterId: hexId(clusterId), memberId: hexId(memberId) })
  await replaceFile(files, join(directory, dataNames.volumeRecord), `${text}\n`)
}
