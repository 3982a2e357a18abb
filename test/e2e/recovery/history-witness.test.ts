/** A leader sends no snapshot during a dispute, so the deciding member must be heard without catching up. */
import assert from 'node:assert/strict'
import { cp, rename, rm } from 'node:fs/promises'
import { test } from 'node:test'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'

async function run(member: ClusterMember, ...args: string[]): Promise<void> {
  const { status, stderr } = await runKeelsonctl([`--endpoints=${member.clientUrl}`, ...args])
  assert.equal(status, 0, stderr)
}

for (const leading of ['ally', 'opponent']) {
  for (const isCompacted of [false, true]) {
    const gap = isCompacted ? 'has missed a compaction' : 'needs a snapshot'
    test(`a member that ${gap} settles a dispute while its ${leading} leads`, {
      skip: fullFormOnly,
    }, async () => {
      await using cluster = await startCluster({ args: ['--snapshot-catchup-entries=10'] })
      const witness = cluster.member(0)
      const ally = cluster.member(1)
      const opponent = cluster.member(2)
      const backup = (name: string): string => `${witness.dataDir}.${name}.db`
      for (const key of ['older', 'newer']) {
        await witness.client.put(key, 'v')
        await run(witness, 'snapshot', 'save', backup(key))
      }
      for (const member of cluster.members) {
        await member.kill()
        await rm(member.dataDir, { recursive: true })
        await run(
          member,
          ...['snapshot', 'restore', backup(member === opponent ? 'older' : 'newer'), `--data-dir=${member.dataDir}`],
          ...[`--name=${member.name}`, `--initial-advertise-peer-urls=${member.peerUrl}`],
          `--initial-cluster=${cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`)}`,
        )
      }
      await Promise.all([witness.start(), ally.start()])
      await witness.client.put('later', 'v')
      await witness.stop()
      if (isCompacted) {
        // The compaction needs the witness for its quorum, so the witness gets its earlier disk back afterwards.
        const copy = `${witness.dataDir}.copy`
        await cp(witness.dataDir, copy, { recursive: true })
        await witness.start()
        const { header = assert.fail() } = await ally.client.put('missed', '1')
        await ally.client.put('missed', '2')
        await run(ally, 'compaction', '--physical', String(header.revision))
        await witness.kill()
        await rm(witness.dataDir, { recursive: true })
        await rename(copy, witness.dataDir)
      }
      await opponent.start()
      // A clean stop truncates the log.
      await Promise.all([ally.stop(), opponent.stop()])
      await Promise.all([ally.start(), opponent.start()])
      const wanted = leading === 'ally' ? ally : opponent
      await eventually(`the ${leading} leads`, async () => {
        const leader = await cluster.leader()
        if (leader !== wanted) await run(leader, 'move-leader', wanted.idHex)
        return leader === wanted
      })
      for (const { client } of [ally, opponent]) await assert.rejects(client.put('k', 'v'), /differs from its peers/)

      await witness.start()
      for (const member of [witness, ally]) {
        await eventually('a write', () => member.client.put('k', 'v'))
        assert.equal(String(await eventually('a read', () => member.client.get('newer'))), 'v')
      }
      await ally.running.waitForLine(({ msg }) => msg === 'sent database snapshot')
    })
  }
}
