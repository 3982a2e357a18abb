/** `kubectl keelson` through the kubelet's port-forward, and `keelsonctl` in a pod, on a release with client TLS and authentication. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { testDirectory } from '../../support/temporary-directory.ts'
import { run, startShell } from '../kit/commands.ts'
import { releaseTest } from '../kit/release.ts'

type Finding = Readonly<Record<'check' | 'severity' | 'finding', string>>

releaseTest('an operator reaches a secured release with only a kubeconfig', 'secured', async (release, t) => {
  await release.kubectl(
    'create',
    'secret',
    'generic',
    'root',
    '--from-literal=username=root',
    '--from-literal=password=sesame',
  )
  await release.install(
    'console.enabled=true,controller.replicas=1',
    'tls.client.mode=auto,tls.client.requireCertificate=true,auth.enabled=true,auth.existingSecret=root',
  )
  const plugin = (...args: string[]) => run('kubectl', 'keelson', '-n', release.namespace, ...args)
  assert.match(await plugin('auth', 'status'), /^Authentication Status: true$/m)
  await plugin('put', 'greeting', 'hello')

  await t.test('doctor reaches every member', async () => {
    // Other checks, such as disk latency, depend on the machine, and so does the exit code.
    await using doctor = startShell(`kubectl keelson -n ${release.namespace} doctor -w json`)
    await doctor.ended()
    const findings: Finding[] = JSON.parse(doctor.stdout.join('\n')).findings
    assert.match(findings.find(({ check }) => check === 'quorum')?.finding ?? '', /^3 of 3 voting members respond/)
    const reachability = findings.filter(({ check }) => /^(quorum|members|certificates)$/.test(check))
    assert.deepEqual(new Set(reachability.map(({ severity }) => severity)), new Set(['ok']), doctor.transcript())
  })

  await t.test('snapshot save downloads a snapshot that spans many frames', async (t) => {
    for (let i = 0; i < 3; i++) await plugin('put', `large/${i}`, `${i}`.repeat(100_000))
    const file = join(testDirectory(t), 'backup.db')
    await plugin('snapshot', 'save', file)
    assert.equal(JSON.parse(await run('keelsonctl', 'snapshot', 'status', file, '-w', 'json')).revision, 5)
  })

  await t.test('console prints a URL that opens a session as root', async () => {
    await using proxy = startShell(`kubectl keelson -n ${release.namespace} console`)
    const [url = ''] = await proxy.takeStdout(1)
    const entry = await fetch(url, { redirect: 'manual' })
    const [cookie = ''] = entry.headers.get('set-cookie')?.split('; ') ?? []
    assert.match(await (await fetch(`${url}ui/`)).text(), /<title>/)
    const session = await fetch(`${url}ui/api/session`, { headers: { cookie } })
    assert.equal(((await session.json()) as { user?: string }).user, 'root')
  })

  await t.test("keelsonctl in a member's pod needs no flags", async () => {
    assert.equal(await release.kubectl('exec', 'keelson-1', '--', 'keelsonctl', 'get', 'greeting'), 'greeting\nhello')
  })
  await release.assertNoRestarts()
})
