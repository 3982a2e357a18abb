/** Two applications whose pods know only the Secrets that the chart's values give them. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { testDirectory } from '../../support/temporary-directory.ts'
import { untilPasses } from '../kit/commands.ts'
import { type Release, releaseTest } from '../kit/release.ts'

const applications = { shop: 'billing', billing: 'shop' }

/** Writes its own key and reads the other's once a second, and prints both results. It logs in again for each round. */
const program = `
import { existsSync, readFileSync } from 'node:fs'
import { Client } from '/opt/keelson/dist/client/index.js'
const read = (name) => (existsSync('/etcd/' + name) ? readFileSync('/etcd/' + name) : undefined)
const outcome = (call) => call.then(() => 'ok', (error) => error.reason ?? error.message)
for (;;) {
  const [user, password] = [read('username'), read('password')].map((file) => file?.toString())
  const tls = { ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') }
  const timeouts = { dialTimeoutMs: 30000, requestTimeoutMs: 30000 }
  const client = new Client({ endpoints: process.env.ENDPOINTS, tls, credentials: password && { user, password }, ...timeouts })
  console.log(await outcome(client.put('/' + user + '/a', '')), await outcome(client.get('/' + process.env.OTHER + '/a')))
  client.close()
  await new Promise((resolve) => setTimeout(resolve, 1000))
}`

function applicationPod(name: string, other: string, image: string): object {
  const secretName = `keelson-user-${name}`
  const container = {
    name,
    image,
    command: ['node', '--input-type=module', '--eval', program],
    env: [
      { name: 'ENDPOINTS', valueFrom: { secretKeyRef: { name: secretName, key: 'endpoints' } } },
      { name: 'OTHER', value: other },
    ],
    volumeMounts: [{ name: 'etcd', mountPath: '/etcd' }],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  }
  const securityContext = { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } }
  const volumes = [{ name: 'etcd', secret: { secretName } }]
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: { securityContext, containers: [container], volumes },
  }
}

async function roundsOf(release: Release, name: string): Promise<string[]> {
  return (await release.kubectl('logs', name)).split('\n').filter((line) => line !== '')
}

/** Waits until each application completes a round that began after this call. */
async function assertBothWork(release: Release): Promise<void> {
  for (const name of Object.keys(applications)) {
    const { length } = await untilPasses(`${name} runs`, () => roundsOf(release, name))
    await untilPasses(`${name} works`, async () => {
      assert.ok((await roundsOf(release, name)).slice(length + 1).includes('ok PermissionDenied'))
    })
  }
}

releaseTest(
  'two applications keep their own keys through a rotation and an upgrade',
  'declared',
  async (release, t) => {
    const own = (name: string) => ({ permissions: [{ prefix: `/${name}/`, access: 'readwrite' }] })
    const auth = { enabled: true, users: { shop: own('shop'), billing: { certificate: true, ...own('billing') } } }
    await release.install(
      `--set-json=auth=${JSON.stringify(auth)}`,
      'tls.client.mode=auto,tls.client.requireCertificate=true,controller.replicas=1,backup.enabled=true',
    )
    const image = (await release.members())[0]?.spec?.containers[0]?.image ?? ''
    const file = join(testDirectory(t), 'pods.json')
    const items = Object.entries(applications).map(([name, other]) => applicationPod(name, other, image))
    writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
    await release.kubectl('create', `--filename=${file}`)
    await assertBothWork(release)

    await t.test('the passwords of an application and of root are rotated, and backups go on', async () => {
      for (const secret of ['keelson-user-shop', 'keelson-root']) {
        await release.kubectl(
          'patch',
          'secret',
          secret,
          '--type=json',
          '--patch=[{"op":"remove","path":"/data/password"}]',
        )
      }
      await untilPasses('both passwords are applied', async () => {
        const events = await release.kubectl('events', '--for=statefulset/keelson')
        for (const user of ['shop', 'root']) assert.match(events, RegExp(`change user ${user}: set the password`))
      })
      await assertBothWork(release)
      await release.kubectl('create', 'job', '--from=cronjob/keelson-backup', 'now')
      await release.kubectl('wait', '--for=condition=Complete', 'job/now', '--timeout=4m')
    })

    await t.test('an upgrade replaces every member, and changes no credential', async () => {
      const secrets = () =>
        release.kubectl(
          'get',
          'secrets',
          'keelson-root',
          'keelson-user-shop',
          'keelson-user-billing',
          '--output=jsonpath={..data}',
        )
      const before = await secrets()
      await release.upgrade('podAnnotations.revision=second')
      await release.settled(3)
      await assertBothWork(release)
      assert.equal(await secrets(), before)
    })

    for (const name of Object.keys(applications)) {
      const rounds = await roundsOf(release, name)
      const failed = rounds.filter((round) => round !== 'ok PermissionDenied')
      t.diagnostic(`${name}: ${failed.length} of ${rounds.length} rounds failed: ${[...new Set(failed)].join(', ')}`)
      // Only a password has a gap, between its change and the kubelet's update of the file.
      const expected = name === 'shop' ? /^(ok|AuthFailed) (PermissionDenied|AuthFailed)$/ : /^$/
      for (const round of failed) assert.match(round, expected)
    }
    await release.assertNoRestarts()
  },
)
