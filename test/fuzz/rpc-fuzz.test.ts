import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { services } from '../../src/generated/services.ts'
import { TestClient } from '../support/client.ts'
import { eventually } from '../support/eventually.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { fuzzedMethods } from '../support/rpc/rpc-messages.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { fuzzCluster } from './fuzz-cluster.ts'
import { doCall, fuzzedCall } from './rpc-fuzz.ts'

test('every RPC that is served is fuzzed', () => {
  const served = Object.values(services).flatMap(({ methods }) => Object.values(methods).map(({ path }) => path))
  const fuzzed = new Set(fuzzedMethods.map(({ method }) => method.path))
  assert.deepEqual(
    served.filter((path) => !fuzzed.has(path)),
    // Neither touches replicated state, and reflection requests contain only names.
    ['/grpc.health.v1.Health/List', '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo'],
  )
})

test('a member responds to all fuzzed calls, stays up and leaks nothing after its clients disconnect', async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: ['--bcrypt-cost=4'] })
  using client = new TestClient(server.endpoint)
  await fc.assert(
    fc.property(fc.array(fuzzedCall(), { minLength: 20, maxLength: 20 }), async (calls) => {
      await Promise.all(calls.map((call) => doCall(client.grpc, call)))
    }),
    // Do not shrink, because the member's state has changed since the failure.
    { numRuns: 15, endOnFailure: true },
  )
  assert.deepEqual(
    server.lines.filter(({ level }) => level === 'error' || level === 'fatal' || level === 'raw'),
    [],
  )
  await eventually('no call is left', async () => {
    const text = await (await fetch(`http://${server.endpoint}/metrics`)).text()
    const sum = (name: string): number => {
      let total = 0
      for (const [, value] of text.matchAll(new RegExp(`^${name}(?:\\{[^}]*\\})? (\\S+)$`, 'gm')))
        total += Number(value)
      return total
    }
    const open = sum('grpc_server_started_total') - sum('grpc_server_handled_total')
    return open === 0 && sum('etcd_debugging_mvcc_watch_stream_total') === 0 ? true : undefined
  })
})

test('members stay consistent under fuzzed calls', async () => {
  await fuzzCluster({ rounds: 6, callsARound: 40, seed: Date.now() % 2 ** 31, say: () => undefined })
})
