/** Runs the Kubernetes commands of the access guide as they are written. The test plays the application. */
import assert from 'node:assert/strict'
import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { root } from '../../support/kubernetes/chart.ts'
import { skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { guideSections } from '../../support/kubernetes/guide-commands.ts'
import { pluginEnvironment } from '../../support/kubernetes/kubectl-plugin.ts'
import { commandOutput } from '../../support/run-command.ts'
import { SteadyWrites } from '../../support/steady-writes.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'

const release = new ChartRelease(skip)
const home = testDirectory({ after })
const sections = guideSections('access.md', 'kubernetes-production.md')
const limitMs = 300_000
const small = 'replicaCount=1,controller.replicas=1,minReadySeconds=0,tls.client.mode=auto,auth.enabled=true'
let env: Record<string, string> = {}

const shell = (command: string): Promise<string> => commandOutput('bash', ['-c', command], { cwd: home, env, limitMs })
/** For a result that the controller produces in its next pass. */
const shellUntil = (command: string, output: RegExp): Promise<string> =>
  eventually(command, async () => output.exec(await shell(command))?.[0], limitMs)
const install = () => release.install('--namespace=keelson', '--create-namespace', '--wait', small)

/** Saves the section's first YAML block as `file`, and returns its commands. */
function open(heading: string, file?: string): string[] {
  const steps = sections.get(heading) ?? assert.fail(`no commands under ${heading}`)
  const [first] = steps
  if (file !== undefined && first !== undefined && 'yaml' in first) writeFileSync(join(home, file), first.yaml)
  return steps.flatMap((step) => ('command' in step ? [step.command] : []))
}

async function readLogin(user: string): Promise<{ user: string; password: string; ca: string }> {
  const { data } = JSON.parse(await shell(`kubectl -n keelson get secret keelson-user-${user} -o json`))
  return { user, password: atob(data.password), ca: atob(data['ca.crt']) }
}

async function connect({ ca, ...credentials }: Awaited<ReturnType<typeof readLogin>>): Promise<Client> {
  const host = await shell('kubectl -n keelson get pod keelson-0 -o jsonpath={.status.podIP}')
  return new Client({
    endpoints: 'https://keelson.keelson.svc:2379',
    resolveAddress: async ({ port }) => ({ host, port }),
    tls: { ca: Buffer.from(ca) },
    credentials,
    dialTimeoutMs: 60_000,
  })
}

test('an application gets a user, whose password is rotated', { skip }, async () => {
  env = pluginEnvironment(home, release.plane.kubeconfig)
  symlinkSync(join(root, 'helm'), join(home, 'helm'))
  await install()
  const [upgrade = '', status = '', save = '', allowed = '', denied = '', ...rest] = open(
    'Give an application a user',
    'access.yaml',
  )
  await shell(upgrade)
  await shellUntil('kubectl keelson -n keelson quota list', /\/shop\//)
  await shellUntil(status, /True .* Synced/)
  await shell(save)
  assert.equal(await shell(allowed), 'OK\n')
  await assert.rejects(shell(denied), /permission denied/)
  for (const command of rest) await shell(command)

  const before = await readLogin('shop')
  const [patch = '', events = '', ...more] = open('Rotate a password')
  await shell(patch)
  await shellUntil(events, /change user shop: set the password/)
  assert.deepEqual(more, [])
  assert.notEqual((await readLogin('shop')).password, before.password)
})

test('a rotation through two users fails no write', { skip }, async () => {
  const [declare = '', add = '', check = '', ...remove] = open('Rotate a password without a gap', 'rotation.yaml')
  await shell(declare)
  await shellUntil('kubectl keelson -n keelson user get orders-1', /Roles: orders/)
  await using first = await connect(await readLogin('orders-1'))
  let application = first
  await using writes = new SteadyWrites({ writers: 2, gapMs: 50, write: (id) => application.put(`/orders/${id}`, '') })
  await writes.assertUndisturbedBy(() => shell(add).then(() => shellUntil(check, /Roles: orders/)))
  await using second = await connect(await readLogin('orders-2'))
  await writes.assertUndisturbedBy(async () => {
    application = second
    for (const command of remove) await shell(command)
    await shellUntil('kubectl -n keelson get events --field-selector reason=AccessApplied', /remove user orders-1/)
  })
  await writes.stop()
  await assert.rejects(first.put('/orders/late', ''))
  await assert.rejects(readLogin('orders-1'), /not found/)
})

test('a client keeps its CA and its login through an uninstall, and through a lost namespace', { skip }, async () => {
  const login = await readLogin('shop')
  const reinstall = async (): Promise<string | undefined> => {
    await shell(`helm install keelson helm/keelson -n keelson --wait --values access.yaml --set ${small}`)
    await shellUntil('kubectl keelson -n keelson k8s status', /AccessSynced +True/)
    await using client = await connect(login)
    return await client.get('/shop/open')
  }
  await shell('helm -n keelson uninstall keelson --wait --cascade=foreground')
  assert.equal(await reinstall(), 'yes')

  for (const command of open('Keep credentials outside the namespace')) await shell(command)
  await shell('kubectl delete namespace keelson && kubectl create namespace keelson')
  await shell('kubectl create -f credentials.yaml')
  assert.equal(await reinstall(), undefined)
})
