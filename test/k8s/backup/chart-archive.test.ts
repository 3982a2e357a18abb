/** The chart's archiver, and a release that is restored from its archive. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { Client } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { ChartRelease } from '../chart-release.ts'

const release = new ChartRelease(skip)

async function connect(): Promise<Client> {
  await release.plane.settled(3)
  return new Client({ endpoints: await release.endpoint(), dialTimeoutMs: 30_000, requestTimeoutMs: 30_000 })
}

interface Span {
  readonly from_time: string
  readonly to_time: string
  readonly to_revision: number
}

/** Waits until the archive holds `revision` and covers `time`, and returns its outages. */
function waitForArchive(revision: number, time = ''): Promise<readonly Span[]> {
  const list = ['keelsonctl', 'archive', 'list', '/backup/keelson-archive', '--write-out=json']
  const check = async () => {
    const output = await release.plane.kubectl('exec', 'deployment/keelson-archive', '--', ...list)
    const { generations, outages } = JSON.parse(output)
    const newest: Span = generations.at(-1)
    return newest.to_revision >= revision && newest.to_time >= time ? outages : undefined
  }
  return eventually(`revision ${revision} is archived`, check, 120_000)
}

test('a new release starts from an encrypted archive at a time before a deletion', { skip }, async () => {
  const identity = await generateX25519Identity()
  const recipients = `backup.archive.recipients={${await identityToRecipient(identity)}}`
  await release.install('backup.archive.enabled=true', 'backup.archive.every=100ms', recipients)
  await using client = await connect()
  // On a busy machine, the archiver may be too far behind at the chosen time.
  const before = await eventually('the time before the deletion is not in an outage', async () => {
    await waitForArchive((await client.kv.put('kept', 'yes')).header.revision)
    const time = new Date().toISOString()
    const outages = await waitForArchive((await client.kv.delete('kept')).header.revision, time)
    return outages.some((outage) => outage.from_time < time && time < outage.to_time) ? undefined : time
  })
  await release.purge()

  await release.plane.kubectl('create', 'secret', 'generic', 'archive-key', `--from-literal=identity=${identity}`)
  await release.install(
    'restore.identitySecret=archive-key',
    'restore.from=/backup/keelson-archive',
    'restore.existingClaim=keelson-archive',
    `restore.toTime=${before}`,
  )
  await using restored = await connect()
  assert.equal(await restored.get('kept'), 'yes')
})
