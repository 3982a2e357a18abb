/** `keelsonctl defrag --rolling` on three real members. */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { test } from 'node:test'
import type { ClusterMember } from '../../support/cluster.ts'
import { startCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'

const finished = ({ endpoint }: ClusterMember) => `Finished defragmenting etcd member[http://${endpoint}].`

/** Runs the command against one endpoint and reports each output line. `limit` is the command timeout. */
async function defragment(
  endpoint: string,
  { limit = '60s', onLine = () => {} }: { limit?: string; onLine?: (line: string) => void } = {},
): Promise<{ status: number | null; lines: readonly string[] }> {
  const args = [keelsonctlProgram, `--endpoints=${endpoint}`, `--command-timeout=${limit}`, 'defrag', '--rolling']
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] })
  const lines: string[] = []
  for (const input of [child.stdout, child.stderr]) {
    createInterface({ input }).on('line', (line) => {
      lines.push(line.replace(/ took .*/, ''))
      onLine(line)
    })
  }
  const status = await new Promise<number | null>((resolve) => child.on('close', resolve))
  return { status, lines }
}

test('defrag --rolling: defragments each member once, the leader last and after a leadership transfer', async () => {
  await using cluster = await startCluster()
  const before = await cluster.leader()
  const followers = await cluster.followers()
  const { status, lines } = await defragment(before.endpoint)
  assert.equal(status, 0, lines.join('\n'))
  const told = lines.filter((line) => !line.startsWith('waiting: '))
  assert.deepEqual(told.slice(0, 2).toSorted(), followers.map(finished).toSorted())
  const after = await cluster.leader()
  assert.notEqual(after, before)
  assert.deepEqual(told.slice(2), [`Leadership transferred from ${before.idHex} to ${after.idHex}`, finished(before)])
})

test('defrag --rolling: waits without defragmenting while a member is down', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster()
  const [away = assert.fail()] = await cluster.followers()
  await away.stop()
  let back: Promise<unknown> | undefined
  const { status, lines } = await defragment((await cluster.leader()).endpoint, {
    onLine: (line) => {
      if (line.startsWith(`waiting: ${away.name} does not respond`)) back ??= away.start()
    },
  })
  await back
  assert.equal(status, 0, lines.join('\n'))
  assert.match(lines[0] ?? '', /^waiting: /)
  assert.equal(lines.filter((line) => line.startsWith('Finished ')).length, 3)
})

test('defrag --rolling: stops if a member stays down, without touching the others', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster()
  const [away = assert.fail()] = await cluster.followers()
  await away.kill()
  const leader = await cluster.leader()
  const { status, lines } = await defragment(leader.endpoint, { limit: '1s' })
  assert.equal(status, 1, lines.join('\n'))
  assert.match(lines.at(-1) ?? '', new RegExp(`^Error: stopped after 0 members: ${away.name} does not respond: `))
  assert.ok(!lines.some((line) => line.startsWith('Finished ')))
  assert.equal(await cluster.leader(), leader)
})
