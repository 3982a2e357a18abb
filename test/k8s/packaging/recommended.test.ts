/**
 * Follows the comments of `examples/recommended.yaml` as a new user would, with SeaweedFS as the S3 service. The test fills in only the
 * blanks of the file, and plays the application.
 */
import assert from 'node:assert/strict'
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { ListObjectsV2Command } from '@aws-sdk/client-s3'
import { parseDocument } from 'yaml'
import { Client } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { installations } from '../../support/external-programs.ts'
import { chartFolder, root } from '../../support/kubernetes/chart.ts'
import { skipLong } from '../../support/kubernetes/control-plane.ts'
import { pluginEnvironment } from '../../support/kubernetes/kubectl-plugin.ts'
import { commandOutput } from '../../support/run-command.ts'
import { SeaweedFs } from '../../support/seaweedfs.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'

const skip = skipLong || installations.seaweedfs.testOptions.skip
const release = new ChartRelease(skip, {}, ['--nodes', '5'])
let s3: SeaweedFs
after(() => s3?.[Symbol.asyncDispose]())
const home = testDirectory({ after })
const file = readFileSync(join(chartFolder, 'examples/recommended.yaml'), 'utf8')
/** Each block of commands in the file's header. */
const [createKey = '', createSecrets = '', install = '', saveCredentials = '', restoreCredentials = ''] = (
  file.match(/(?:^# {6}\S.*\n)+/gm) ?? []
).map((block) => block.replace(/^# +/gm, ''))
const plugin = 'kubectl keelson -n keelson'
const limitMs = 600_000
let env: Record<string, string>
/** The application's copy of its Secret, from the first installation. */
let login: Record<'endpoints' | 'username' | 'password' | 'ca.crt', string>

function shell(commands: string): Promise<string> {
  const { AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY } = s3.environment
  const script = commands
    .replace('KEY_ID=...', `KEY_ID=${AWS_ACCESS_KEY_ID}`)
    .replace('ACCESS_KEY=...', `ACCESS_KEY=${AWS_SECRET_ACCESS_KEY} --from-literal=AWS_EC2_METADATA_DISABLED=true`)
  return commandOutput('bash', ['-e', '-c', script], { cwd: home, env, limitMs })
}

async function connect(): Promise<Client> {
  const host = await shell('kubectl -n keelson get service keelson -o jsonpath={.spec.clusterIP}')
  return new Client({
    endpoints: atob(login.endpoints),
    resolveAddress: async ({ port }) => ({ host, port }),
    tls: { ca: Buffer.from(login['ca.crt'], 'base64') },
    credentials: { user: atob(login.username), password: atob(login.password) },
    dialTimeoutMs: 60_000,
    requestTimeoutMs: 60_000,
  })
}

async function scale(replicas: number): Promise<void> {
  const set = 'kubectl -n keelson wait statefulset/keelson --timeout=9m'
  await shell(`kubectl -n keelson scale statefulset keelson --replicas=${replicas}
    ${set} --for=jsonpath={.status.replicas}=${replicas}
    ${set} --for=jsonpath={.status.readyReplicas}=${replicas}`)
  const synced = RegExp(`${replicas}/${replicas} voters, leader \\S+, synced`)
  const read = () => shell('kubectl -n keelson get statefulset keelson -o jsonpath={..annotations.keelson/membership}')
  await eventually(`${replicas} voters`, async () => synced.exec(await read())?.[0], limitMs)
}

describe('recommended.yaml', { skip }, () => {
  test('the file installs a cluster that an application uses with only its Secret', async () => {
    const { plane } = release
    env = pluginEnvironment(home, plane.kubeconfig)
    symlinkSync(join(root, 'helm'), join(home, 'helm'))
    // Pods reach this machine at the address after the API server's.
    const address = (await plane.network()).gateway.replace(/1$/, '2')
    s3 = await SeaweedFs.start({ directory: join(home, 's3'), address })
    await s3.createBucket('backups')

    const recipient = /age1\w+/.exec(await shell(`exec 2>&1\n${createKey}`))?.[0]
    const values = parseDocument(file)
    const blanks = {
      'image.repository': 'keelson',
      'backup.s3.bucket': 'backups',
      'backup.s3.existingSecret': 'keelson-s3',
      'backup.s3.endpoint': s3.url,
      'backup.recipients': [recipient],
      'auth.users': { shop: { permissions: [{ prefix: '/shop/', access: 'readwrite' }] } },
      'metrics.prometheus.namespace': 'monitoring',
    }
    for (const [path, value] of Object.entries(blanks)) values.setIn(path.split('.'), value)
    writeFileSync(join(home, 'keelson.yaml'), String(values))
    await assert.rejects(shell(install.replace('-n keelson', '-n default')), /missing:\n- the Secret keelson-s3/)

    await shell(createSecrets)
    const output = await shell(install)
    const secret = /^Login: +shop: the Secret (\S+)$/m.exec(output)?.[1] ?? assert.fail(output)
    login = JSON.parse(await shell(`kubectl -n keelson get secret ${secret} -o jsonpath={.data}`))
    assert.ok(output.includes(`Endpoint: ${atob(login.endpoints)}\n`), output)
    await using shop = await connect()
    await shop.put('/shop/order', 'in the snapshot')
    await assert.rejects(shop.get('/other'), /permission denied/)
    await shell(saveCredentials)
    const { Contents = [] } = await s3.client.send(new ListObjectsV2Command({ Bucket: 'backups' }))
    assert.match(Contents.map(({ Key }) => Key).join('\n'), /^keelson\/keelson-\w+\.db\.age$/m)
  })

  test('each member has its own node after a scale-up, and cleanup lists what a scale-down leaves', async () => {
    await scale(5)
    const members = 'kubectl -n keelson get pods -l app.kubernetes.io/component=member'
    assert.equal(new Set((await shell(`${members} -o jsonpath={..spec.nodeName}`)).split(' ')).size, 5)
    // Stands in for the data that a restore in place has set aside.
    await shell('kubectl -n keelson exec keelson-4 -- mkdir /data/keelson/kept-ab.1')
    await scale(3)
    const { keep } = JSON.parse(await shell(`${plugin} cleanup --keep-backups --dry-run --write-out=json`))
    assert.deepEqual(
      keep.map(({ name }: { name: string }) => name),
      ['the volume data-keelson-3', 'the volume data-keelson-4', 'kept-ab.1 of data-keelson-4'],
    )
  })

  test('after the loss of the namespace, the application finds its last write with its old login', async () => {
    await using before = await connect()
    const { header } = await before.kv.put('/shop/order', 'only in the archive')
    const isArchived = async (): Promise<true | undefined> => {
      const [{ backups }] = JSON.parse(await shell(`${plugin} k8s status --write-out=json`))
      return backups.archive.revision >= header.revision || undefined
    }
    await eventually('the archive has the write', isArchived, limitMs)
    // Kubernetes may check a namespace with slow pods again only after five minutes. A new annotation ends that wait.
    await shell(`kubectl delete namespace keelson --wait=false
      until kubectl wait --for=delete namespace/keelson --timeout=10s; do
        kubectl annotate namespace keelson --overwrite "checked=$SECONDS" || true
      done`)

    await shell(createSecrets + restoreCredentials)
    assert.match(await shell(install), /ClusterRestored/)
    await using shop = await connect()
    assert.equal(await shop.get('/shop/order'), 'only in the archive')
    await shell(`${plugin} backup`)
  })
})
