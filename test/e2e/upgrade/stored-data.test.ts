/** What any release has stored opens, whole. `store-release-cli.ts` writes the samples, and `../old-releases` runs the programs. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { RangeRequest } from '../../../src/generated/etcdserverpb/kv.ts'
import { realFiles } from '../../../src/platform/io/real-files.ts'
import type { Host } from '../../../src/server/member/host.ts'
import { openSnapshotCopy } from '../../../src/state/etcd-database/open-snapshot.ts'
import { releases } from '../../support/releases.ts'
import { commandOutput } from '../../support/run-command.ts'
import { keysOf, withRunningMember } from '../../support/starts/member-on-disk.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

for (const { version } of releases.filter((release) => release.version !== '0.1.0')) {
  async function assertWhole(host: Host): Promise<void> {
    const { leases, auth, quotas } = host.member.machine
    assert.deepEqual(await keysOf(host), ['leased=held@2', 'tenant/a=second@4'])
    assert.deepEqual([...leases.keysOf(7n)], ['leased'])
    assert.notEqual(auth.permissionsOf('reader'), undefined)
    assert.equal(quotas.size, version === '0.2.0' ? 0 : 1)
  }

  test(`the directory of a killed member of ${version} opens with its history, and so does its backup`, async (t) => {
    const directory = testDirectory(t)
    await commandOutput('tar', ['-xzf', join(import.meta.dirname, 'stored', `${version}.tar.gz`), '-C', directory])
    const config = { dataDir: join(directory, 'data'), storageEngine: 'rocksdb' } as const
    await withRunningMember(realFiles, { config }, async (host) => {
      await assertWhole(host)
      const { kvs } = await host.member.machine.store.range(RangeRequest.create({ key: 'tenant/a', revision: 3 }))
      assert.equal(String(kvs[0]?.value), 'first')
    })

    const backup = () => openSnapshotCopy({ path: join(directory, 'backup.db'), [Symbol.asyncDispose]: async () => {} })
    await withRunningMember(realFiles, { config: { dataDir: join(directory, 'restored') }, backup }, assertWhole)
  })
}
