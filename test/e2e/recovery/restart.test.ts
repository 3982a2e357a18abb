import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestClient } from '../../support/client.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

test('a member skips the row count after SIGTERM, and counts after kill -9', async () => {
  await using data = await temporaryDirectory()
  const starts: unknown[] = []
  for (const [i, ending] of (['stop', 'kill', 'kill'] as const).entries()) {
    await using server = await KeelsonProcess.start({ dataDir: data.path })
    using client = new TestClient(server.endpoint)
    const line = server.lines.find(({ msg }) => msg === 'loaded the index checkpoint')
    starts.push([line?.['counted-rows'], line?.['reason'], (await client.get('key'))?.toString()])
    await client.put('key', `run ${i}`)
    await server[ending]()
  }
  assert.deepEqual(starts, [
    [undefined, undefined, undefined],
    [false, undefined, 'run 0'],
    [true, 'no clean stop was recorded', 'run 1'],
  ])
})
