import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterOf } from '../../../test/support/fixtures/cluster-view.ts'
import { checks } from './checks.ts'

test('doctor: a member that rejects its peers for their directories is not advised to check the network', () => {
  const isolated = 'keelson_member_sick_count{condition="isolated",cause="link"} 1\n'
  const advise = (metrics: string): string[] => {
    const members = [{ name: 'a', metrics }, ...['b', 'c'].map((name) => ({ name, down: true }))]
    const view = clusterOf(members, { linearizableRead: 'failed' })
    return checks
      .flatMap((check) => check({ view, certificates: [], hashes: undefined, nowMs: 0 }))
      .filter(({ check }) => ['quorum', 'members', 'sick'].includes(check))
      .map(({ advice }) => /network|wrong-data-directory/.exec(advice ?? '')?.[0] ?? '')
  }
  assert.deepEqual(advise(isolated), Array(4).fill('network'))
  assert.deepEqual(
    advise(`${isolated}keelson_peer_directory_mismatches_count 2\n`),
    Array(4).fill('wrong-data-directory'),
  )
})
