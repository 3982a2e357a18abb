/** Compares the HashKV of members and of snapshot files. */
import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { methods } from '../../support/client.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import type { Site } from './site.ts'

export interface Hash {
  readonly hash: number
  readonly hashRevision: number
  readonly compactRevision: number
}

/** Longer than any step, whose deadline therefore applies. */
const deadlineMs = 86_400_000

/** Waits until the member has `revision` and the compaction, because both enter the hash. */
export function hashMember({ scope }: Site, member: ClusterMember, revision: number, compacted: number): Promise<Hash> {
  return scope.until(`${member.clientUrl} hashes revision ${revision}, compacted at ${compacted}`, async () => {
    const { hash, compactRevision } = await member.client.call(methods.hashKv, { revision }, { deadlineMs })
    return Math.max(0, compactRevision) >= compacted && { hash, hashRevision: revision, compactRevision }
  })
}

/** Also deletes the file. */
export async function hashSnapshot({ processes }: Site, path: string): Promise<Hash> {
  const output = await processes.keelsonctl('snapshot', 'hashkv', path, '--write-out=json')
  await rm(path)
  return JSON.parse(output)
}

export function assertEqualHashes(hashes: Readonly<Record<string, Hash>>): void {
  const texts = Object.values(hashes).map((each) => `${each.hash} ${each.hashRevision} ${each.compactRevision}`)
  assert.ok(new Set(texts).size === 1, `the hashes differ: ${JSON.stringify(hashes)}`)
}
