/** `kubectl keelson`, and `keelsonctl` in a pod, on a release with client certificates and authentication. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { parse, stringify } from 'yaml'
import { eventually } from '../../support/eventually.ts'
import { skip, skipLong } from '../../support/kubernetes/control-plane.ts'
import { pluginEnvironment, runPlugin, startPlugin } from '../../support/kubernetes/kubectl-plugin.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'

const release = new ChartRelease(skip)
const home = testDirectory({ after })
let env: Record<string, string> = {}

async function succeed(...words: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await runPlugin(env, ...words)
  assert.equal(status, 0, `${stdout}${stderr}`)
  return stdout
}

test('commands reach every member with only a kubeconfig, and leave no file behind', { skip }, async () => {
  await release.plane.kubectl(
    'create',
    'secret',
    'generic',
    'root',
    '--from-literal=username=root',
    '--from-literal=password=sesame',
  )
  await release.install(
    '--wait',
    'controller.replicas=1,minReadySeconds=0,console.enabled=true',
    'tls.client.mode=auto,tls.client.requireCertificate=true,auth.enabled=true,auth.existingSecret=root',
  )
  await release.plane.settled(3)
  // These variables describe another cluster.
  env = { ...pluginEnvironment(home, release.plane.kubeconfig), ETCDCTL_ENDPOINTS: '127.0.0.1:1', ETCDCTL_USER: 'a:b' }
  await succeed('put', 'greeting', 'hello')
  const { findings } = JSON.parse((await runPlugin(env, '-n', 'default', 'doctor', '-w', 'json')).stdout)
  const reachability = findings.filter(({ check }: { check: string }) => /^(quorum|members|certificates)$/.test(check))
  assert.deepEqual(
    new Set(reachability.map(({ severity }: { severity: string }) => severity)),
    new Set(['ok']),
    stringify(findings),
  )
  assert.equal(
    (await succeed('endpoint', 'status', '--cluster')).match(/^https:\/\/keelson-\d\.keelson-peers/gm)?.length,
    3,
  )
  assert.match(await succeed('snapshot', 'save', 'backup.db'), /Snapshot saved at backup.db/)
  assert.deepEqual(readdirSync(home).sort(), ['backup.db', 'kubectl-keelson'])
})

test("keelsonctl in a member's pod needs no flags, and still takes them", { skip }, async () => {
  const inPod = (...words: string[]) =>
    release.plane.kubectl('exec', 'keelson-1', '--', 'keelsonctl', '--dial-timeout=60s', ...words)
  assert.match(await inPod('endpoint', 'status'), /^https:\/\/keelson-1\.keelson-peers\.default\.svc:2379, /)
  const files = ['--cacert=/tls/client/ca.crt', '--cert=/tls/client/tls.crt', '--key=/tls/client/tls.key']
  assert.equal(
    await inPod('--endpoints=https://localhost:2379', ...files, '--user=root:sesame', 'get', 'greeting'),
    'greeting\nhello\n',
  )
})

test('the console opens without a certificate or a password, but only at the printed URL', { skip }, async () => {
  await using plugin = startPlugin(env, 'console')
  const url = await eventually('the URL', () => plugin.stdout[0])
  const entry = await fetch(url, { redirect: 'manual' })
  const [cookie = '', ...attributes] = entry.headers.get('set-cookie')?.split('; ') ?? []
  assert.deepEqual(attributes, ['HttpOnly', 'SameSite=Strict', `Path=${new URL(url).pathname}ui/api`])
  assert.match(await (await fetch(new URL(entry.headers.get('location') ?? '', url))).text(), /<title>/)
  const session = await fetch(`${url}ui/api/session`, { headers: { cookie } })
  assert.equal(((await session.json()) as { user?: string }).user, 'root')
  for (const path of ['/', '/ui/api/session', `${url}v3/kv/range`, `${url}ui/%2e%2e/metrics`]) {
    assert.equal((await fetch(new URL(path, url), { headers: { cookie } })).status, 404, path)
  }
})

test('each missing permission is named, and those of kubectl port-forward suffice', { skip: skipLong }, async (t) => {
  const { plane } = release
  await plane.kubectl('create', 'serviceaccount', 'laptop')
  const config = parse(readFileSync(plane.kubeconfig, 'utf8'))
  config.users[0].user = { token: (await plane.kubectl('create', 'token', 'laptop')).trim() }
  const kubeconfig = join(testDirectory(t), 'config')
  writeFileSync(kubeconfig, stringify(config))
  const get = () => runPlugin({ ...env, KUBECONFIG: kubeconfig }, 'get', 'greeting')
  const needed = [
    ['list', 'pods'],
    ['create', 'pods/portforward'],
    ['get', 'secrets', 'keelson-client-tls'],
    ['get', 'secrets', 'root'],
  ]
  for (const [at, [verb, resource, name]] of needed.entries()) {
    const missing = `You need the permission to ${verb} ${resource}${name ? `/${name}` : ''} in namespace default`
    await eventually(missing, async () => (await get()).stderr.includes(missing) || undefined)
    await plane.kubectl(
      'create',
      'role',
      `r${at}`,
      `--verb=${verb}`,
      `--resource=${resource}`,
      ...(name ? [`--resource-name=${name}`] : []),
    )
    await plane.kubectl('create', 'rolebinding', `r${at}`, `--role=r${at}`, '--serviceaccount=default:laptop')
  }
  await eventually('the value', async () => (await get()).stdout === 'greeting\nhello\n' || undefined)
  // Without the verb `get`, the tunnels use SPDY. A large value spans many of its frames.
  await succeed('put', 'large', 'x'.repeat(100_000))
  const { stdout } = await runPlugin({ ...env, KUBECONFIG: kubeconfig }, 'get', 'large', '--print-value-only')
  assert.equal(stdout, `${'x'.repeat(100_000)}\n`)
})

test('an endpoint outside the release is rejected, and a pod that is gone is named', { skip }, async () => {
  assert.match(
    (await runPlugin(env, '--endpoints=127.0.0.1:1', 'get', 'a')).stderr,
    /127.0.0.1:1 is not a member of this release/,
  )
  await release.plane.kubectl('scale', 'deployment/keelson-controller', '--replicas=0')
  await release.plane.kubectl(
    'wait',
    '--for=delete',
    'pod',
    '--selector=app.kubernetes.io/component=controller',
    '--timeout=2m',
  )
  await release.plane.scale(2)
  await release.plane.kubectl('delete', 'pod', 'keelson-2', '--force', '--ignore-not-found')
  const { stdout, stderr } = await runPlugin(env, 'doctor', '--dial-timeout=5s')
  assert.match(`${stdout}${stderr}`, /cannot forward to pod keelson-2: .*"keelson-2" not found/)
  assert.doesNotMatch(stdout, /member remove/)
})
