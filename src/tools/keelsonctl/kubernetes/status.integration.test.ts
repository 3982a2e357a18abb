import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { after, before, test } from 'node:test'
import { draw } from '../../../../test/support/fixtures/controller.ts'
import { statusYaml } from '../../../kubernetes/controller/model/membership-map.ts'
import { plan } from '../../../kubernetes/controller/plan/plan.ts'
import { program } from '../program.ts'
import { runProgram } from '../shared/program.ts'

const folder = mkdtempSync(join(tmpdir(), 'keelson-k8s-status-'))
const kubeconfig = join(folder, 'kubeconfig')

/** The fake API server's responses, by request path. */
const answers = new Map<string, { readonly code: number; readonly body: object }>()
const server = createServer((request, response) => {
  const { code, body } = answers.get(request.url ?? '') ?? {
    code: 404,
    body: { kind: 'Status', message: `${request.url} not found` },
  }
  response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body))
})

before(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  writeFileSync(
    kubeconfig,
    JSON.stringify({
      clusters: [{ name: 'c', cluster: { server: url, 'insecure-skip-tls-verify': true } }],
      users: [{ name: 'u', user: {} }],
      contexts: [{ name: 'x', context: { cluster: 'c', user: 'u', namespace: 'stores' } }],
      'current-context': 'x',
    }),
  )
})

after(() => {
  server.closeAllConnections()
  server.close()
  rmSync(folder, { recursive: true })
})

const maps = '/api/v1/namespaces/stores/configmaps?labelSelector=app.kubernetes.io%2Fmanaged-by%3Dkeelson-controller'
const lease = '/apis/coordination.k8s.io/v1/namespaces/stores/leases/k-controller'

async function run(...words: string[]): Promise<{ code: number; out: string; err: string }> {
  const streams = { stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough() }
  const code = await runProgram(program, ['k8s', 'status', `--kubeconfig=${kubeconfig}`, ...words], {}, streams)
  return { code, out: String(streams.stdout.read() ?? ''), err: String(streams.stderr.read() ?? '') }
}

function tell(renewedMs: number): void {
  const status = statusYaml('k', plan(draw({ slots: 'LVa', replicas: 3 })), () => '2026-01-31T23:59:59.000Z')
  const items = [
    { metadata: { name: 'k-membership' }, data: { 'status.yaml': status } },
    { metadata: { name: 'new-membership' }, data: { 'latch.json': '{}' } },
  ]
  answers.set(maps, { code: 200, body: { kind: 'ConfigMapList', items } })
  const renewTime = new Date(renewedMs).toISOString().replace('Z', '000Z')
  const spec = { holderIdentity: 'k-controller-x', leaseDurationSeconds: 15, renewTime }
  answers.set(lease, { code: 200, body: { kind: 'Lease', spec } })
}

test("k8s status: shows the controller's status and identity", async () => {
  // A future time keeps the lease fresh however long the test takes.
  tell(Date.now() + 600_000)
  const { code, out, err } = await run()
  assert.equal(code, 0, err)
  assert.match(out, /^stores\/k: 2\/3 voters, 1 away, leader k-0, degraded\n/)
  assert.match(out, /\ncontroller: k-controller-x\n\nPOD +STATE +ROLE/)
  assert.match(out, /\nk-0 +voter +leader +1 +node-0\n/)
  assert.match(out, /\nDegraded +True +2026-01-31T23:59:59Z +MemberAway +pod 2: away\n/)
  const [json] = JSON.parse((await run('k', '-w', 'json')).out)
  assert.deepEqual([json.name, json.members.length, json.members[2].state], ['k', 3, 'away'])
})

test('k8s status: a stale status is flagged', async () => {
  tell(Date.now() - 185_000)
  assert.match((await run()).out, /\ncontroller: NOT RUNNING, for \d+m\d+s: the status below may be stale\n/)
  answers.set(lease, { code: 403, body: { kind: 'Status', message: 'leases "k-controller" is forbidden' } })
  assert.match((await run()).out, /\ncontroller: not known: leases "k-controller" is forbidden\n/)
})

test('k8s status: errors explain why the status is unavailable', async () => {
  tell(Date.now())
  const cases = [
    { words: ['other'], why: 'no controller has reported a status for a StatefulSet other in namespace stores' },
    { words: ['-n', 'none'], why: 'the API server returned an error: /api/v1/namespaces/none/configmaps' },
    { words: ['--context=none'], why: 'no access to Kubernetes: there is no context none' },
    { words: ['--kubeconfig=/nowhere'], why: 'no access to Kubernetes: cannot read /nowhere: ENOENT' },
    { words: ['a', 'b'], why: 'takes one StatefulSet at most' },
  ]
  for (const { words, why } of cases) {
    const { code, err } = await run(...words)
    assert.notEqual(code, 0)
    assert.ok(err.includes(why), err)
  }
})

test('k8s status: shows the last snapshot, and why it cannot show the archive', async () => {
  tell(Date.now())
  assert.match((await run()).out, /\nsnapshots: not enabled\narchive: not enabled\n$/)
  const status = { lastSuccessfulTime: '2026-01-31T12:00:00Z' }
  answers.set('/apis/batch/v1/namespaces/stores/cronjobs/k-backup', { code: 200, body: { status } })
  answers.set('/apis/batch/v1/namespaces/stores/jobs', { code: 200, body: { items: [] } })
  answers.set('/api/v1/namespaces/stores/pods?labelSelector=keelson%2Fbackup-of%3Dk', {
    code: 200,
    body: { items: [] },
  })
  answers.set('/apis/apps/v1/namespaces/stores/deployments/k-archive', { code: 403, body: { message: 'forbidden' } })
  assert.match(
    (await run()).out,
    /\nsnapshots: ok, last success 2026-01-31T12:00:00Z .*\narchive: not known: .*permission to get/,
  )
})

test('k8s status: a command that the controller advises selects the same cluster', async () => {
  const message = 'To confirm: kubectl annotate statefulset k a=b, or run kubectl keelson restore'
  const conditions = [{ type: 'Degraded', status: 'True', reason: 'A', message, lastTransitionTime: '2026-01-31' }]
  const data = { 'status.yaml': JSON.stringify({ summary: '', members: [], conditions }) }
  answers.set(maps, { code: 200, body: { items: [{ metadata: { name: 'k-membership' }, data }] } })
  const flags = `-n stores --kubeconfig ${kubeconfig} --context x`
  const { out, err } = await run()
  assert.ok(
    out.includes(`kubectl ${flags} annotate statefulset k a=b, or run keelsonctl ${flags} --release k restore`),
    out + err,
  )
})
