/** `kubectl keelson`, and `keelsonctl` in a pod, on a release with client certificates and authentication. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { parse, stringify } from 'yaml'
import { eventually } from '../../support/eventually.ts'
import { skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { pluginEnvironment, pluginOutput, runPlugin } from '../../support/kubernetes/kubectl-plugin.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'
import { definePluginTests, pluginValues } from './plugin-tests.ts'

const release = new ChartRelease(skip)
const home = testDirectory({ after })
let env: Record<string, string> = {}

test("a release takes root's password from an existing Secret", { skip }, async () => {
  await release.plane.kubectl(
    'create',
    'secret',
    'generic',
    'root',
    '--from-literal=username=root',
    '--from-literal=password=sesame',
  )
  await release.install('--wait', 'controller.replicas=1,minReadySeconds=0,auth.existingSecret=root', pluginValues)
  await release.plane.settled(3)
  env = pluginEnvironment(home, release.plane.kubeconfig)
})

definePluginTests(release, 'root', skip)

test('each missing permission is named, and those of kubectl port-forward suffice', { skip }, async (t) => {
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
  await pluginOutput(env, 'put', 'large', 'x'.repeat(100_000))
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
