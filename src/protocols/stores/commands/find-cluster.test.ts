import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdir } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { findCluster } from './find-cluster.ts'

const first = { name: 'node0', peerURLs: ['http://localhost:12000'] }
const newcomer = { name: 'node1', peerUrl: 'http://localhost:12001' }

/** Starts a fake single-member cluster and creates a data directory for a second member. */
async function situation(t: TestContext) {
  const server = createServer((_request, response) => response.end(JSON.stringify({ members: [first] })))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  const dataDir = testDirectory(t)
  const clientUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return { dataDir, clientUrl, close: () => server.close() }
}

function hasBeenIn(dataDir: string): Promise<unknown> {
  return mkdir(join(dataDir, 'member', 'state'), { recursive: true })
}

test('an interrupted join resumes even if the next start has no join address', async (t) => {
  const { dataDir, clientUrl } = await situation(t)
  assert.deepEqual(await findCluster({ ...newcomer, dataDir, clientUrl: undefined }), {})
  for (const given of [clientUrl, undefined]) {
    const found = await findCluster({ ...newcomer, dataDir, clientUrl: given })
    assert.deepEqual(found, { join: 'http://localhost:12000' })
  }
})

test("a duplicate member name and another cluster's data are rejected", async (t) => {
  const { dataDir, clientUrl } = await situation(t)
  await assert.rejects(
    findCluster({ ...newcomer, name: 'node0', dataDir, clientUrl }),
    /has a member "node0" already, at http:\/\/localhost:12000/,
  )
  await hasBeenIn(dataDir)
  await assert.rejects(
    findCluster({ ...newcomer, dataDir, clientUrl }),
    /holds a member that does not belong to the cluster/,
  )
})

test('a member that has already joined starts even if the cluster does not respond', async (t) => {
  const { dataDir, clientUrl, close } = await situation(t)
  close()
  await hasBeenIn(dataDir)
  assert.deepEqual(await findCluster({ ...newcomer, dataDir, clientUrl }), {})
})

test("another member's peer address is rejected", async (t) => {
  const { dataDir, clientUrl } = await situation(t)
  const joining = { ...newcomer, peerUrl: 'http://localhost:12000', dataDir, clientUrl }
  await assert.rejects(findCluster(joining), /is the address of member "node0"/)
})
