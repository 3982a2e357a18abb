/** The basic tests of `kubectl keelson`. They share the caller's release, because an installation costs more than they do. */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { after, test } from 'node:test'
import { stringify } from 'yaml'
import { eventually } from '../../support/eventually.ts'
import { at } from '../../support/kubernetes/chart.ts'
import { pluginEnvironment, pluginOutput, runPlugin, startPlugin } from '../../support/kubernetes/kubectl-plugin.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import type { ChartRelease } from '../chart-release.ts'

/** The values with which an earlier test must have installed three members. */
export const pluginValues =
  'console.enabled=true,tls.client.mode=auto,tls.client.requireCertificate=true,auth.enabled=true'

/** The tests write the key `greeting`. `rootSecret` names the Secret with root's password. */
export function definePluginTests(release: ChartRelease, rootSecret: string, skip: string | false): void {
  const home = testDirectory({ after })
  let env: Record<string, string> = {}

  test('commands reach every member with only a kubeconfig, and leave no file behind', { skip }, async () => {
    await release.rolledOut()
    // These variables describe another cluster.
    env = {
      ...pluginEnvironment(home, release.plane.kubeconfig),
      ETCDCTL_ENDPOINTS: '127.0.0.1:1',
      ETCDCTL_USER: 'a:b',
    }
    await pluginOutput(env, 'put', 'greeting', 'hello')
    const { findings } = JSON.parse((await runPlugin(env, '-n', 'default', 'doctor', '-w', 'json')).stdout)
    const reachability = findings.filter(({ check }: { check: string }) =>
      /^(quorum|members|certificates)$/.test(check),
    )
    assert.deepEqual(
      new Set(reachability.map(({ severity }: { severity: string }) => severity)),
      new Set(['ok']),
      stringify(findings),
    )
    assert.equal(
      (await pluginOutput(env, 'endpoint', 'status', '--cluster')).match(/^https:\/\/keelson-\d\.keelson-peers/gm)
        ?.length,
      3,
    )
    assert.match(await pluginOutput(env, 'snapshot', 'save', 'backup.db'), /Snapshot saved at backup.db/)
    assert.deepEqual(readdirSync(home).sort(), ['backup.db', 'kubectl-keelson'])
  })

  test("keelsonctl in a member's pod needs no flags, and still takes them", { skip }, async () => {
    await release.loginDelivered('keelson-1')
    const inPod = (...words: string[]) =>
      release.plane.kubectl('exec', 'keelson-1', '--', 'keelsonctl', '--dial-timeout=60s', ...words)
    assert.match(await inPod('endpoint', 'status'), /^https:\/\/keelson-1\.keelson-peers\.default\.svc:2379, /)
    const password = atob(at(await release.plane.json('secret', rootSecret), 'data', 'password'))
    const files = ['--cacert=/tls/client/ca.crt', '--cert=/tls/client/tls.crt', '--key=/tls/client/tls.key']
    assert.equal(
      await inPod('--endpoints=https://localhost:2379', ...files, `--user=root:${password}`, 'get', 'greeting'),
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
}
