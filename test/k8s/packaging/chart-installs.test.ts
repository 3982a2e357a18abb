/** Installs the chart with few nodes, strict quotas, long names, and a platform team's values. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { at, chartFolder, valuesFiles } from '../../support/kubernetes/chart.ts'
import { skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { ChartRelease } from '../chart-release.ts'

const release = new ChartRelease(skip)
/** For tests of Kubernetes' own decisions: pods with a nonexistent image are scheduled but run nothing. */
const idle = 'image.repository=none'

async function nodesOfMembers(): Promise<string[]> {
  return (await release.members()).flatMap(({ spec }) => spec.nodeName ?? [])
}

const spreads = [
  { over: 'host', note: /Each member needs its own node/, why: /anti-affinity/ },
  { over: 'zone', note: /Members need three zones/, why: /topology spread/ },
]
for (const { over, note, why } of spreads) {
  test(`DoNotSchedule with two ${over}s: the third member stays pending until there is a third`, {
    skip,
  }, async (t) => {
    const { plane } = release
    const [last = '', ...others] = (await plane.kubectl('get', 'nodes', '-o', 'name')).trimEnd().split('\n')
    await plane.kubectl('label', '--overwrite', ...others, `pool=${over}`)
    const notes = await release.install(idle, `nodeSelector.pool=${over}`, `topologySpread.${over}=DoNotSchedule`)
    t.after(() => release.purge())
    assert.match(notes, note)
    await eventually('two pods are scheduled, and the scheduler explains why the third is not', async () => {
      const refused = (await release.members()).some(({ status }) => why.test(status.conditions?.[0]?.message ?? ''))
      return (refused && (await nodesOfMembers()).length === 2) || undefined
    })
    await plane.kubectl('label', '--overwrite', last, `pool=${over}`)
    await eventually('three nodes have a member', async () => new Set(await nodesOfMembers()).size === 3 || undefined)
  })
}

test('if a quota rejects all pods, the notes say what to check, and the guide what to set', { skip }, async (t) => {
  const { plane } = release
  await plane.kubectl('create', 'quota', 'strict', '--hard=limits.cpu=10')
  t.after(() => plane.kubectl('delete', 'quota', 'strict'))
  await plane.kubectl('wait', '--for=jsonpath={.status.used}', 'quota/strict', '--timeout=2m')
  const notes = await release.install(idle)
  t.after(() => release.purge())
  const [, look = ''] = /^No pods: +kubectl (.*)/m.exec(notes) ?? assert.fail(notes)
  const guide = readFileSync(new URL('../../../docs/guides/kubernetes.md', import.meta.url), 'utf8')
  const [, remedy = ''] = /must specify limits\.cpu[^|]+\| Add `--set (.*?)`/.exec(guide) ?? assert.fail('no remedy')
  await eventually(
    'the refusal',
    async () => /must specify limits\.cpu/.test(await plane.kubectl(...look.split(' '))) || undefined,
  )
  assert.deepEqual(await release.members(), [])
  await release.upgrade(remedy)
  await eventually('three pods', async () => (await release.members()).length === 3 || undefined)
})

test("a name that truncates to another release's name is rejected, even if only its volumes remain", {
  skip,
}, async () => {
  const { plane } = release
  const long = 'keelson-of-the-payments-platform-in-west'
  const install = (end: string): Promise<string> =>
    plane.helm('install', `${long}-${end}`, chartFolder, '--namespace=names', '--create-namespace', `--set=${idle}`)
  await install('one')
  await assert.rejects(install('two'), /truncated to 40 characters, and \S+-peers belongs to the release \S+-one/)
  await plane.kubectl('wait', '--namespace=names', '--for=create', `pvc/data-${long}-0`)
  await plane.helm('uninstall', '--namespace=names', `${long}-one`)
  await assert.rejects(install('two'), /data-\S+ belongs to the release \S+-one/)
  await install('one')
})

test("a platform team's values reach the pods, the Service and the certificate", { skip }, async (t) => {
  const { plane } = release
  await release.install(
    `--values=${valuesFiles().get('platform')}`,
    'global.imageRegistry=,replicaCount=1,controller.replicas=1,minReadySeconds=0',
  )
  t.after(() => release.purge())
  await release.rolledOut()
  const seen = await plane.kubectl(
    'exec',
    'keelson-0',
    '--',
    'sh',
    '-c',
    'echo $OF_MAP $OF_SECRET $LARGE $(cat /tmp/prepared)',
  )
  assert.equal(seen, 'map secret 10000000 prepared\n')
  assert.equal(at(await plane.json('pods', '--selector=team=storage'), 'items', 'length'), 2)
  assert.equal(at(await plane.json('service', 'keelson'), 'spec', 'loadBalancerClass'), 'example.com/internal')
  const certificate = new X509Certificate(await release.clientFile('tls.crt'))
  assert.ok(certificate.checkHost('store.example.com') && certificate.checkIP('2001:db8::7'))
  await using client = new Client({
    endpoints: ['https://127.0.0.1:32379'],
    tls: { ca: await release.clientFile('ca.crt') },
  })
  const status = await eventually('the node port responds', () => client.maintenance.status())
  assert.equal(Number(status.dbSizeQuota), 1.5 * 1024 ** 3)
})
