/** The disaster drill, with encrypted backups in a real S3 server. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { Client } from '../../../src/client/index.ts'
import { SeaweedFs } from '../../support/seaweedfs.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { run, startShell, untilPasses } from '../kit/commands.ts'
import { type Release, releaseTest } from '../kit/release.ts'

const orderCount = 100
const value = randomBytes(1_000_000)
const restoreLimitMs = 900_000

async function connectAsShop(release: Release): Promise<Client> {
  const password = atob(
    await release.kubectl('get', 'secret', 'keelson-user-shop', '--output=jsonpath={.data.password}'),
  )
  const timeouts = { dialTimeoutMs: 30_000, requestTimeoutMs: 60_000 }
  const client = new Client({
    endpoints: await release.endpoint(),
    credentials: { user: 'shop', password },
    ...timeouts,
  })
  await untilPasses('the application can log in', () => client.get('/shop/'))
  return client
}

async function assertOrders(client: Client): Promise<void> {
  for (let i = 0; i < orderCount; i++)
    assert.ok((await client.kv.get(`/shop/orders/${i}`)).kvs[0]?.value.equals(value), `order ${i}`)
}

/** Writes a note, and returns a time at which the archive can restore it. On a busy machine, the first time may be in an outage. */
function writeArchivedNote(release: Release, client: Client, note: string): Promise<string> {
  const list = ['keelsonctl', 'archive', 'list', 's3://backups/drill/keelson-archive', '--write-out=json']
  const writeAndWait = async (): Promise<{ to_time: string }[]> => {
    const { revision } = (await client.kv.put('/shop/note', note)).header
    return untilPasses(`revision ${revision} is archived`, async () => {
      const { generations, outages } = JSON.parse(
        await release.kubectl('exec', 'deployment/keelson-archive', '--', ...list),
      )
      assert.ok(generations.at(-1).to_revision >= revision)
      return outages
    })
  }
  return untilPasses('the archive is up to date', async () => {
    await writeAndWait()
    const time = new Date().toISOString()
    await writeAndWait()
    assert.ok((await writeAndWait()).every(({ to_time }) => to_time < time))
    return time
  })
}

releaseTest('the data survives a deleted namespace and a deleted prefix', 'drill', async (release, t) => {
  const directory = testDirectory(t)
  const address = await run(
    'kubectl',
    'get',
    'nodes',
    '--output=jsonpath={..addresses[?(@.type=="InternalIP")].address}',
  )
  await using s3 = await SeaweedFs.start({ directory, address, program: 'weed' })
  await s3.createBucket('backups')
  const identity = await generateX25519Identity()
  const values = {
    auth: { enabled: true, users: { shop: { permissions: [{ prefix: '/shop/', access: 'readwrite' }] } } },
    backup: {
      enabled: true,
      target: 's3',
      s3: { bucket: 'backups', endpoint: s3.url, existingSecret: 'keelson-s3' },
      recipients: [await identityToRecipient(identity)],
      archive: { enabled: true, every: '1s' },
    },
    restore: { from: 'latest', identitySecret: 'keelson-backup-key' },
  }
  writeFileSync(join(directory, 'values.json'), JSON.stringify(values))
  const installFromGit = async (): Promise<void> => {
    const { AWS_ENDPOINT_URL_S3: _, ...credentials } = s3.environment
    // A pod that lacks the chart's endpoint fails on this one, instead of calling AWS.
    const literals = Object.entries({ ...credentials, AWS_ENDPOINT_URL: 'http://127.0.0.1:1' }).map(
      (pair) => `--from-literal=${pair.join('=')}`,
    )
    await release.kubectl('create', 'secret', 'generic', 'keelson-s3', ...literals)
    await release.kubectl('create', 'secret', 'generic', 'keelson-backup-key', `--from-literal=identity=${identity}`)
    await release.install(`--values=${join(directory, 'values.json')}`)
  }
  const backUp = async (): Promise<void> => {
    await release.kubectl('create', 'job', '--from=cronjob/keelson-backup', 'now')
    await release.kubectl('wait', '--for=condition=complete', 'job/now', '--timeout=5m')
  }

  await installFromGit()
  await using before = await connectAsShop(release)
  for (let i = 0; i < orderCount; i++) await before.kv.put(`/shop/orders/${i}`, value)
  await backUp()
  await writeArchivedNote(release, before, 'after the snapshot')

  await release.deleteNamespace()
  await release.createNamespace()
  await installFromGit()
  await using client = await connectAsShop(release)
  await assertOrders(client)
  assert.equal(await client.get('/shop/note'), 'after the snapshot')

  const time = await writeArchivedNote(release, client, 'before the mistake')
  const mistake = await client.kv.delete('/shop/', { prefix: true })
  assert.equal(mistake.deleted, orderCount + 1)
  const listing = await run('kubectl', 'keelson', '-n', release.namespace, 'backups')
  assert.match(listing, /\.db\.age .*encrypted/)
  const command = `kubectl keelson -n ${release.namespace} restore --to-time ${time}`
  await using preview = startShell(command)
  await preview.ended(restoreLimitMs)
  const [confirmation] = /--confirm=\w+/.exec(preview.transcript()) ?? assert.fail(preview.transcript())
  await using restore = startShell(`${command} ${confirmation}`)
  assert.equal((await restore.ended(restoreLimitMs)).code, 0, restore.transcript())
  t.diagnostic(`${listing}\n${restore.transcript()}`)

  assert.equal(await untilPasses('the application reconnects', () => client.get('/shop/note')), 'before the mistake')
  await assertOrders(client)
  await assert.rejects(client.kv.get('/shop/note', { revision: mistake.header.revision }), /compacted/)
  await writeArchivedNote(release, client, 'the archive continues')
  await backUp()
  await untilPasses('an event names the snapshots from before the restore', async () =>
    assert.match(await release.kubectl('events', '--for=statefulset/keelson'), /BackupsNotContinued/),
  )
})
