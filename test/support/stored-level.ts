/** No API shows the protocol level, so the tests read it from a stopped member's state. */
import { join } from 'node:path'
import { realFiles } from '../../src/platform/io/real-files.ts'
import { decodeLevel, defaultLevel } from '../../src/state/cluster/protocol-level.ts'
import { spaceKey } from '../../src/storage/engine/keyspace.ts'
import { openEngine } from '../../src/storage/engine/open.ts'
import type { ClusterMember } from './cluster.ts'
import { pollUntil } from './eventually.ts'

async function readStoredLevel({ dataDir }: ClusterMember): Promise<number> {
  await using engine = await openEngine({ kind: 'rocksdb', directory: join(dataDir, 'member/state'), files: realFiles })
  return decodeLevel(String(await engine.get(spaceKey('cluster', 'version'))))
}

/** Restarts the member until its state has `defaultLevel`. */
export function waitForDefaultLevel(member: ClusterMember): Promise<void> {
  return pollUntil('the cluster has reached its protocol level', async () => {
    await member.stop()
    const level = await readStoredLevel(member)
    await member.start()
    return level === defaultLevel
  })
}
