/** A real `kube-apiserver` writes twenty times the quota between its own compactions, while an archiver follows. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { fingerprintArchive, openArchive, startArchiver } from '../../support/archive.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { programsWithStore } from '../../support/kubernetes/api-server-store.ts'
import { ConfigMaps, numbered } from '../../support/kubernetes/config-maps.ts'
import { ControlPlane, skip } from '../../support/kubernetes/control-plane.ts'
import { KubeApi } from '../../support/kubernetes/kube-api.ts'
import { assertNoAlarmWasRaised, moveLeaderDuring, trackArchiverConnections } from '../../support/rewrite-load.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const quotaBytes = 4 * 1024 * 1024
const objectBytes = 64 * 1024
const path = '/api/v1/namespaces/default/configmaps'

test('no request of the API server fails, and neither its watch nor a connected archiver has a gap', {
  skip: fullFormOnly || skip,
}, async (t) => {
  await using cluster = await startCluster({
    args: ['--compact-to-fit=if-new', '--election-timeout=5000', `--quota-backend-bytes=${quotaBytes}`],
  })
  const servers = cluster.members.map(({ clientUrl }) => clientUrl)
  await using programs = await programsWithStore([`--etcd-servers=${servers}`, '--etcd-compaction-interval=30s'])
  await using plane = await ControlPlane.up(programs.path)
  using api = new KubeApi(plane.kubeconfig, 10)
  const archive = await openArchive(testDirectory(t))
  const { logger, assertNoGapWhileConnected } = trackArchiverConnections(t)
  await using running = startArchiver(archive, cluster.endpoints, { logger })
  await running.catchUp()

  const names = [...numbered('big', quotaBytes / 2 / objectBytes)]
  const rounds = 40
  const configMaps = new ConfigMaps(api)
  const firstVersion = await configMaps.resourceVersion()
  const watch = async (): Promise<void> => {
    let changes = 0
    for await (const { type, object } of api.watch(path, firstVersion, t.signal)) {
      assert.notEqual(type, 'ERROR', object.message)
      if (names.includes(object.metadata.name) && ++changes === names.length * (rounds + 1)) return
    }
    assert.fail(`the watch was closed after ${changes} changes`)
  }
  const write = async (own: readonly string[]): Promise<void> => {
    for (let round = 0; round <= rounds; round++) {
      for (const name of own) {
        const object = { metadata: { name }, data: { text: String(round).padEnd(objectBytes, '.') } }
        const { status, body } = await (round === 0
          ? api.call('POST', path, object)
          : api.call('PUT', `${path}/${name}`, object))
        assert.ok(status < 300, body.message)
      }
    }
  }
  const writers = [0, 1, 2, 3].map((writer) => write(names.filter((_, i) => i % 4 === writer)))
  assert.ok((await moveLeaderDuring(cluster, Promise.all([watch(), ...writers]))) > 1)
  assertNoAlarmWasRaised(cluster)

  const lastVersion = await configMaps.resourceVersion()
  await eventually(
    'the API server compacts again',
    async () => (await configMaps.statusOfListAt(lastVersion)) === 410 || undefined,
  )
  await using client = new Client({ endpoints: cluster.endpoints })
  await eventually(
    'the store is compacted',
    async () => (await client.maintenance.hashKv(0)).compactRevision >= Number(lastVersion) || undefined,
  )
  await running.catchUp()
  assertNoGapWhileConnected(running.archiver)
  assert.ok((await fingerprintArchive(archive, {})).revision >= Number(lastVersion))
})
