/** Writes whose values exceed the member's free memory are served in chunks, or are rejected before they take effect. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type RequestOpInit, SortTarget } from '../../../src/generated/etcdserverpb/kv.ts'
import { methods, TestClient } from '../../support/client.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

/** Leaves 32 MiB for data and large requests. */
const memoryLimit = '--memory-limit-bytes=128MiB'
const tooLarge = { details: /^keelson: the range has too many keys for the memory/ }
const keys = Array.from({ length: 40 }, (_, i) => `k${10 + i}`)
const all = { key: 'k', rangeEnd: 'l' }
const value = Buffer.alloc(1_000_000, 'v')

for (const host of ['native', 'grpc-js']) {
  test(`with the ${host} host, a write is rejected only if its values would be in memory at once`, {
    skip: host !== 'native' && fullFormOnly,
  }, async () => {
    await using data = await temporaryDirectory()
    await using server = await KeelsonProcess.start({
      dataDir: data.path,
      args: ['--unsafe-no-fsync', memoryLimit, `--grpc-host=${host}`],
    })
    using client = new TestClient(server.endpoint)
    for (const key of keys) await client.call(methods.put, { key, value })
    const txn = (...requests: RequestOpInit['request'][]) =>
      client.call(methods.txn, { success: requests.map((request) => ({ request })) })

    const sorted = { ...all, sortTarget: SortTarget.VALUE }
    await assert.rejects(
      txn({ case: 'requestPut', value: { key: 'a' } }, { case: 'requestRange', value: sorted }),
      tooLarge,
    )
    await assert.rejects(
      txn(...keys.map((key) => ({ case: 'requestPut', value: { key, ignoreValue: true } }) as const)),
      tooLarge,
    )
    if (host === 'grpc-js') await assert.rejects(client.call(methods.deleteRange, { ...all, prevKv: true }), tooLarge)

    const { header, prevKvs } = await client.call(methods.deleteRange, { key: 'k', rangeEnd: 'k13', prevKv: true })
    assert.equal(header?.revision, keys.length + 2)
    assert.deepEqual(
      prevKvs.map((kv) => kv.value.equals(value) && kv.key),
      keys.slice(0, 3),
    )
    if (host === 'grpc-js') return

    const body = JSON.stringify({ key: btoa('k'), range_end: btoa('l'), prev_kv: true })
    const response = await fetch(`http://${server.endpoint}/v3/kv/deleterange`, { method: 'POST', body })
    const json = (await response.json()) as { prev_kvs: { key: string; value: string }[] }
    assert.deepEqual(
      json.prev_kvs.map((kv) => kv.value === value.toString('base64') && atob(kv.key)),
      keys.slice(3),
    )
  })
}
