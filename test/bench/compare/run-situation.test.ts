/** Checks that the load generator does what a situation says. Nothing here depends on the machine's speed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasGo } from '../../support/install.ts'
import { buildGenerators } from '../../support/load-generators.ts'
import { runIsolated } from '../go-client/run.ts'
import { runSituation } from './run-situation.ts'
import { type Group, loadKinds } from './situation.ts'

const skip = process.platform === 'linux' && hasGo() ? false : 'the benchmark needs Linux and Go'

function group(kind: Group['kind'], changes: Partial<Group> = {}): Group {
  const prefix = kind.startsWith('watchers') ? '/small writes/' : `/${changes.name ?? kind}/`
  const clients = { identities: ['a'], connections: 1, workers: 1, intervalMs: 100, link: {} }
  return { name: kind, kind, ...clients, prefix, keys: 600, span: 600, valueBytes: 500, ...changes }
}

test('every kind of client runs, and the disk and the links are as slow as the situation says', { skip }, async () => {
  buildGenerators()
  const plain = [...loadKinds, 'gets' as const, 'own events' as const].map((kind) => group(kind))
  const load = [
    ...plain,
    group('unpaged lists', { name: 'paused', link: { pauseAfterBytes: 10_000 } }),
    group('large writes', { name: 'slow', link: { bytesPerSecond: 20_000 }, valueBytes: 1e6 }),
    group('large writes', { name: 'too large', valueBytes: 1.8e6 }),
  ]
  const cluster = { members: 1, firstMember: 'leader', memoryLimitMiB: undefined, identities: 'one identity' } as const
  const outcome = await runIsolated((run) => runSituation(run, { ...cluster, syncMs: 100, load, bystanders: [] }), {
    server: { name: 'keelson', build: {} },
    scale: 1,
    signal: new AbortController().signal,
  })
  assert.equal(outcome.death, undefined)
  const result = (name: string) => outcome.groups[name] ?? assert.fail(`no result for ${name}`)
  for (const { name } of plain)
    assert.deepEqual([result(name).firstError, result(name).longestWaitMs > 0], ['', true], name)
  for (const name of ['paused', 'slow']) assert.deepEqual([result(name).completed, result(name).failed], [0, 0], name)
  assert.match(result('too large').firstError, /request is too large/)
  assert.ok(result('small writes').longestWaitMs >= 100)
})
