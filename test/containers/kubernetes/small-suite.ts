/** `small.yaml` with the archiver, under the memory limits that the kubelet sets. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { untilPasses } from '../kit/commands.ts'
import { connect, type Release, releaseTest, smallValues } from '../kit/release.ts'

const MiB = 2 ** 20
const keyCount = 1000
const valueBytes = 10_000
const archive = '/backup/keelson-archive'

async function readMemoryCgroup(release: Release, pod: string, file: string): Promise<string> {
  return release.kubectl('exec', pod, '--', 'cat', `/sys/fs/cgroup/memory/memory.${file}`)
}

/** Eight clients each rewrite their share of the 10 MB that the file is meant for, and then list all of it several times at once. */
async function burst(endpoint: string): Promise<void> {
  const clients = 8
  const work = async (_: unknown, first: number): Promise<void> => {
    await using client = connect(endpoint)
    for (let key = first; key < keyCount; key += clients) await client.kv.put(`data/${key}`, randomBytes(valueBytes))
    await Promise.all([1, 2, 3].map(() => client.kv.get('data/', { prefix: true })))
  }
  await Promise.all(Array.from({ length: clients }, work))
}

releaseTest('small.yaml fits its memory limit, and its archive restores', 'small', async (release, t) => {
  await release.install(smallValues, 'backup.archive.enabled=true', 'backup.archive.every=1s')
  const endpoint = await release.endpoint()
  for (let round = 0; round < 5; round++) await burst(endpoint)
  await using client = connect(endpoint)
  const { header, kvs } = await client.kv.get('data/', { prefix: true })
  assert.equal(kvs.length, keyCount)

  await untilPasses('the archive has the last write', async () => {
    const list = ['keelsonctl', 'archive', 'list', archive, '--write-out=json']
    const { generations } = JSON.parse(await release.kubectl('exec', 'deployment/keelson-archive', '--', ...list))
    assert.ok(generations.at(-1).to_revision >= header.revision)
  })
  await release.assertNoRestarts()
  for (const pod of ['keelson-0', 'keelson-1', 'keelson-2']) {
    assert.equal(Number(await readMemoryCgroup(release, pod, 'limit_in_bytes')), 384 * MiB)
    const peakBytes = Number(await readMemoryCgroup(release, pod, 'max_usage_in_bytes'))
    t.diagnostic(`${pod} used up to ${Math.round(peakBytes / MiB)} MiB, including the page cache`)
  }

  await release.helm('uninstall', 'keelson', '--wait')
  await release.kubectl('delete', 'pods,persistentvolumeclaims', '--selector=app.kubernetes.io/component=member')
  await release.install(
    smallValues,
    `restore.from=${archive}`,
    'restore.existingClaim=keelson-archive',
    'restore.toTime=latest',
  )
  await using restored = await release.connect()
  const { kvs: restoredKvs } = await restored.kv.get('data/', { prefix: true })
  assert.equal(restoredKvs.length, keyCount)
  const changed = kvs.filter(({ value }, i) => !restoredKvs[i]?.value.equals(value)).map(({ key }) => key.toString())
  assert.deepEqual(changed, [])
  await release.assertNoRestarts()
})
