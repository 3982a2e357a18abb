import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { largerHeapMiB, memoryLimits } from '../../../src/server/app/heap-limit.ts'
import { TestClient } from '../../support/client.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const sizeMiB = largerHeapMiB(memoryLimits(), -1)
const skip = (process.platform !== 'linux' || sizeMiB === undefined) && 'needs Linux with memory for a larger heap'

test('the server raises its heap limit under the same process ID', { skip }, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: ['--quota-backend-bytes=-1'] })
  const commandLine = readFileSync(`/proc/${server.pid}/cmdline`, 'utf8')
  assert.ok(commandLine.includes(`--max-old-space-size=${sizeMiB}`), commandLine)
  using client = new TestClient(server.endpoint)
  await client.put('k', 'v')
  assert.deepEqual(await server.stop(), { code: 0, signal: null })
})

test('the server restarts at most once, even if a setting is removed from its environment', async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({
    dataDir: data.path,
    args: ['--memory-limit-bytes=512MiB'],
    nodeArgs: ['--import=data:text/javascript,delete process.env.MALLOC_TRIM_THRESHOLD_'],
  })
  assert.match(server.transcript(), /the system removed MALLOC_TRIM/)
})
