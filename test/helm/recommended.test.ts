/** `examples/recommended.yaml`, and the size of the notes. `test/k8s/packaging/recommended.test.ts` runs the file. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { fullFormOnly } from '../support/full-form.ts'
import { chartFolder, parseManifests, noHelm as skip, template } from '../support/kubernetes/chart.ts'
import { testDirectory } from '../support/temporary-directory.ts'
import { notesRenderer } from './notes.ts'

const values = join(chartFolder, 'examples/recommended.yaml')
const notesOf = notesRenderer(testDirectory({ after }))
const screen = { rows: 24, columns: 80 }
const required = {
  'image.repository': '=registry.example/keelson',
  'backup.s3.bucket': '=backups',
  'backup.s3.existingSecret': '=keelson-s3',
  'backup.recipients': '={age1a}',
  'auth.users': '.shop.roles={a}',
  'metrics.prometheus.namespace': '=monitoring',
}

function supplyAllBut(...omitted: readonly string[]): string {
  return Object.entries(required)
    .flatMap(([path, setting]) => (omitted.includes(path) ? [] : [path + setting]))
    .join()
}

async function listMissing(set: string): Promise<string[]> {
  const error = await template(values, { set }).then(() => assert.fail('the chart was rendered'), String)
  return error.match(/(?<=^- )[\w.]+(?=: )/gm) ?? assert.fail(error)
}

function assertOneScreen(notes: string): void {
  const rows = notes.split('\n').map((line) => Math.ceil(line.length / screen.columns) || 1)
  assert.ok(rows.reduce((sum, count) => sum + count) <= screen.rows, notes)
}

test('one message lists every value that the user must supply', { skip }, async () => {
  assert.deepEqual(await listMissing('replicaCount=3'), Object.keys(required))
})

test('the message lists only what is missing', { skip: skip || fullFormOnly }, async () => {
  for (const path of Object.keys(required)) assert.deepEqual(await listMissing(supplyAllBut(path)), [path])
  assert.deepEqual(await listMissing(`${supplyAllBut('auth.users')},auth.users.old.absent=true`), ['auth.users'])
  const waived = supplyAllBut('backup.s3.existingSecret', 'metrics.prometheus.namespace')
  const set = `${waived},require.credentials=false,require.prometheus=false`
  assert.match(await template(values, { set }), /kind: StatefulSet/)
})

test('the completed file needs no custom resource', { skip }, async () => {
  const manifests = parseManifests(await template(values, { set: supplyAllBut() }))
  assert.deepEqual(
    manifests.filter(({ apiVersion }) => /cert-manager|coreos/.test(apiVersion)),
    [],
  )
})

test('the notes of the completed file have the endpoint and the logins, and no warning', { skip }, async () => {
  const users = ['a', 'b', 'c', 'd'].map((name) => `auth.users.team-${name}.roles={a}`)
  const set = `${supplyAllBut()},metrics.prometheus.release=stack,${users}`
  const notes = await notesOf(set, { values, apiVersions: ['monitoring.coreos.com/v1'] })
  assert.match(notes, /^Endpoint: https:\/\/keelson\.keelson\.svc:2379$/m)
  assert.match(notes, /^Login: +shop: the Secret keelson-user-shop$.*and 2 more.*keep outside the cluster/ms)
  assert.doesNotMatch(notes, /Warnings/)
  assertOneScreen(notes)
})

test('the notes of the defaults and of production.yaml name the missing authentication and backups', {
  skip,
}, async () => {
  const [trial, production] = await Promise.all([
    notesOf('replicaCount=3'),
    notesOf('replicaCount=3', { values: join(chartFolder, 'examples/production.yaml') }),
  ])
  assert.match(trial, /^- authentication is off.*^- backups are disabled/ms)
  assert.match(production, /^- authentication is off.*^- the backups are on a volume, which is lost/ms)
  for (const notes of [trial, production]) assertOneScreen(notes)
})
