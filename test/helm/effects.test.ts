/** A value that asks for protection gives it, or the render fails. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { fullFormOnly } from '../support/full-form.ts'
import { noHelm as skip, template, valuesFiles } from '../support/kubernetes/chart.ts'
import { testDirectory } from '../support/temporary-directory.ts'
import { notesRenderer } from './notes.ts'

const defaults = valuesFiles().get('default') ?? ''
const render = (...settings: string[]) => template(defaults, { set: settings.filter(Boolean).join() })

/** The values that the setting `with` would ignore, and the switch that keeps them for later. */
const rows = [
  { ignored: 'tls.client.requireCertificate=true,tls.client.existingSecret=mine', off: 'tls.client.mode=off' },
  { ignored: 'tls.peer.existingSecret=mine', off: 'tls.peer.mode=auto' },
  { ignored: 'tls.certManager.issuerRef.name=company', off: 'tls.peer.mode=auto' },
  { ignored: 'auth.users.shop.roles={readers}', with: 'auth.existingSecret=root', off: 'auth.enabled=false' },
  { ignored: 'backup.s3.bucket=offsite', with: 'backup.enabled=true', off: 'backup.target=pvc' },
  { ignored: 'backup.s3.existingSecret=keys', with: 'backup.archive.enabled=true', off: 'backup.target=pvc' },
  {
    ignored: 'backup.s3.bucket=offsite',
    with: 'backup.enabled=true,restore.from=s3://old/a.db',
    off: 'backup.target=pvc',
  },
  { ignored: 'backup.s3.bucket=offsite', with: 'backup.target=s3', off: 'backup.enabled=false' },
  { ignored: 'backup.schedule=@daily,backup.retention=7', off: 'backup.enabled=false' },
  { ignored: 'backup.recipients={age1a}', off: 'backup.enabled=false' },
  { ignored: 'backup.archive.keep=30d', with: 'backup.enabled=true', off: 'backup.archive.enabled=false' },
  { ignored: 'auditLog.onFailure=reject', off: 'auditLog.enabled=false' },
]
for (const { ignored, with: others = '', off } of rows)
  test(`${[ignored, others].filter(Boolean).join(' with ')} is rejected, unless ${off} is explicit`, {
    skip,
  }, async () => {
    const [error, kept] = await Promise.all([
      render(ignored, others).then(() => 'rendered', String),
      render(ignored, others, off),
    ])
    assert.match(error, new RegExp(`${ignored.split('.', 2).join('.').split('=')[0]}.* would be ignored`))
    assert.ok(error.includes(`or ${off} `), error)
    assert.doesNotMatch(
      kept,
      /--client-cert-auth|INITIAL_ROOT_PASSWORD|initial-root-password|--audit-log|s3:\/\/offsite/,
    )
  })

test('a CA for a connection without TLS, and a console that is not read-only, are rejected', { skip }, async () => {
  const error = await render(
    'follow.endpoints={http://etcd:2379},follow.tlsSecret=etcd,follow.clientCertificate=false',
    'backup.enabled=true,backup.target=s3,backup.s3.bucket=b,backup.s3.endpoint=http://minio:9000,backup.s3.caSecret=ca',
    'console.readOnly=true,extraFlags.console=on',
  ).then(() => 'rendered', String)
  for (const path of ['follow.tlsSecret', 'backup.s3.caSecret', 'console.readOnly'])
    assert.ok(error.includes(`${path} would be ignored`), error)
})

test('a lifecycle secret that would leave the peer port open is rejected', { skip }, async () => {
  const set = 'lifecycle.existingSecret=mine,tls.peer.mode=off'
  await assert.rejects(render(set, 'controller.enabled=false'), /lifecycle.existingSecret would be ignored/)
  assert.match(await render(set), /--lifecycle-secret-file/)
})

test('plain snapshots beside an encrypted archive need an explicit empty list', { skip }, async (t) => {
  const set = 'backup.enabled=true,backup.archive.enabled=true,backup.archive.recipients={age1a}'
  await assert.rejects(render(set), /set backup.recipients too, or .*backup.recipients=\[\]/)
  const file = join(testDirectory(t), 'values.yaml')
  writeFileSync(file, 'backup: { recipients: [] }')
  const manifests = await template(file, { set })
  assert.deepEqual(manifests.match(/\.db\.age|--recipient=\w+/g), ['--recipient=age1a'])
})

test('a list of recipients that mixes post-quantum and classic keys is rejected', { skip }, async () => {
  const enabled = 'backup.enabled=true,backup.archive.enabled=true'
  await Promise.all([
    assert.rejects(
      render(enabled, 'backup.recipients={age1a,age1pq1b}'),
      /backup.recipients mixes .* remove age1a, or/,
    ),
    assert.rejects(
      render(enabled, 'backup.recipients={age1a},backup.archive.recipients={age1tagpq1b,age1tag1c}'),
      /backup.archive.recipients mixes .* remove age1tag1c, or/,
    ),
    render(enabled, 'backup.recipients={age1a,age1tag1b},backup.archive.recipients={age1pq1c,age1tagpq1d}'),
  ])
})

test('values that have an effect without their switch pass', { skip: fullFormOnly || skip }, async () => {
  const s3 = 'backup.s3.endpoint=https://minio:9000,backup.s3.existingSecret=keys'
  const accepted = [
    'auth.existingSecret=root,auth.users.gone.absent=true,quotas./a/.keys=1,restore.identitySecret=key',
    `restore.from=s3://old/a.db,backup.s3.bucket=old,${s3}`,
    `restore.from=s3://old/a.db,backup.enabled=true,${s3}`,
    `restore.from=latest,backup.target=s3,backup.s3.bucket=old,${s3}`,
  ]
  for (const set of accepted) assert.match(await render(set), /kind: StatefulSet/, set)
})

test('the notes say that certificates are required only if no client can do without one', { skip }, async () => {
  const notesOf = notesRenderer(testDirectory({ after }))
  const isRequired = async (set: string) =>
    (await notesOf(`tls.client.requireCertificate=true,tls.client.${set}`)).includes('client certificates required')
  const settings = ['mode=auto', 'mode=off', 'mode=auto,tls.client.transition=true']
  assert.deepEqual(await Promise.all(settings.map(isRequired)), [true, false, false])
})
