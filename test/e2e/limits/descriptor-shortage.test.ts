import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { startCluster } from '../../support/cluster.ts'

const skip = process.platform !== 'linux' && 'needs prlimit'

test('a member that cannot open files for a while keeps running, and keeps its memory limit', { skip }, async () => {
  await using cluster = await startCluster({ members: 1 })
  const { client, process: server } = cluster.member(0)
  assert.ok(server !== undefined)
  const prlimit = (...args: string[]): string => execFileSync('prlimit', [`--pid=${server.pid}`, ...args]).toString()
  await client.put('k', 'before')
  const limit = Number(prlimit('--nofile', '--noheadings', '--output=SOFT'))
  prlimit('--nofile=3:')
  for (const name of ['the resident memory', 'the memory limit'])
    await server.waitForLine(({ msg }) => msg === `cannot read ${name}; keeping the previous value`)
  prlimit(`--nofile=${limit}:`)
  await client.put('k', 'after')
  assert.ok(!server.lines.some(({ msg }) => msg === 'the memory limit has changed'))
})
