/** The chart's archiver, and a release that is restored from its archive. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../src/client/index.ts'
import { eventually } from '../support/eventually.ts'
import { skipLong as skip } from '../support/kubernetes/control-plane.ts'
import { ChartRelease } from './chart-release.ts'

const release = new ChartRelease(skip)

async function connect(): Promise<Client> {
  await release.plane.settled(3)
  return new Client({ endpoints: await release.endpoint(), dialTimeoutMs: 30_000, requestTimeoutMs: 30_000 })
}

/** Waits until the archive holds `revision`. */
async function waitForArchive(revision: number): Promise<void> {
  const list = ['keelsonctl', 'archive', 'list', '/backup/keelson-archive', '--write-out=json']
  const check = async () => {
    const { generations } = JSON.parse(await release.plane.kubectl('exec', 'deployment/keelson-archive', '--', ...list))
    return generations.at(-1).to_revision >= revision || undefined
  }
  await eventually(`revision ${revision} is archived`, check, 120_000)
}

test('a new release starts from the archive at a time before a deletion', { skip }, async () => {
  await release.install('backup.archive.enabled=true', 'backup.archive.every=100ms')
  await using client = await connect()
  await waitForArchive((await client.kv.put('kept', 'yes')).header.revision)
  const before = new Date().toISOString()
  await waitForArchive((await client.kv.delete('kept')).header.revision)
  await release.purge()

  await release.install(
    'restore.from=/backup/keelson-archive',
    'restore.existingClaim=keelson-archive',
    `restore.toTime=${before}`,
  )
  await using restored = await connect()
  assert.equal(await restored.get('kept'), 'yes')
})
