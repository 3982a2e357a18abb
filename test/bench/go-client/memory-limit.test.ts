/** The short form of `npm run bench -- go-client --only memory-512`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasGo } from '../../support/install.ts'
import { buildGenerators } from '../../support/load-generators.ts'
import { MemoryCgroup } from '../../support/memory-cgroup.ts'
import { memoryOverloads, overloadInCgroup } from './overload.ts'
import { MiB, runIsolated } from './run.ts'

test('a member in a cgroup of 512 MiB survives all overloads together, and frees their memory', async (t) => {
  if (!hasGo()) return t.skip('the load generators need Go')
  const created = MemoryCgroup.create(512 * MiB)
  if (typeof created === 'string') return t.skip(created)
  await using cgroup = created
  buildGenerators()
  const server = { name: 'keelson', build: {} }
  await runIsolated(
    async (run) => {
      const { exit, peakMiB, aboveGuideMiB } = await overloadInCgroup(run, cgroup, memoryOverloads)
      t.diagnostic(`peak ${Math.round(peakMiB)} MiB, afterwards ${Math.round(aboveGuideMiB)} MiB above the guide`)
      assert.deepEqual([exit, cgroup.oomKills], [undefined, 0])
      assert.ok(aboveGuideMiB < 64)
      return {}
    },
    { server, scale: 0.06, signal: t.signal },
  )
})
