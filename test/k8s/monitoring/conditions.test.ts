/** What the controller exports about the real cert-manager and real backup Jobs. Each test continues from the previous one. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { longLimitMs } from '../../support/deadline.ts'
import { eventually } from '../../support/eventually.ts'
import { at } from '../../support/kubernetes/chart.ts'
import { pluginEnvironment, pluginOutput, runPlugin } from '../../support/kubernetes/kubectl-plugin.ts'
import { scrape } from '../../support/metrics-session.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { CertManager, skipWithoutCertManager } from '../cert-manager.ts'
import { ChartRelease } from '../chart-release.ts'

const skip = skipWithoutCertManager
const release = new ChartRelease(skip)
const home = testDirectory({ after })
const ofController = '--selector=app.kubernetes.io/component=controller'
let manager: CertManager | undefined
let env: Record<string, string>
after(() => manager?.[Symbol.asyncDispose]())

const kubectl = (...words: string[]) => release.plane.kubectl(...words)
const doctor = async () => (await runPlugin(env, 'doctor')).stdout

/** Resolves with the controller's metrics once they match. */
function waitForMetrics(pattern: RegExp): Promise<string> {
  const read = async () => {
    const address = at<string>(await release.plane.json('pods', ofController), 'items', '0', 'status', 'podIP')
    const page =
      (await scrape(`${address}:8080`)).match(/^keelson_controller_(condition|backup_).*/gm)?.join('\n') ?? ''
    assert.match(page, pattern)
    return page
  }
  return eventually(String(pattern), read, longLimitMs)
}

const waitForCondition = (type: string, reason: string) => waitForMetrics(RegExp(`reason="${reason}",.*type="${type}"`))

test('a new release is healthy, and has neither a good nor a failed backup', { skip }, async () => {
  manager = await CertManager.start(release.plane)
  env = pluginEnvironment(home, release.plane.kubeconfig)
  await release.install(
    'replicaCount=1,controller.replicas=1,minReadySeconds=0,resources.requests.cpu=10m,tls.client.mode=certManager',
    'backup.enabled=true,backup.schedule=0 0 29 2 *',
  )
  await waitForCondition('Settled', 'Healthy')
  await waitForCondition('CertificatesSynced', 'Synced')
  await waitForMetrics(/last_success_timestamp_seconds\S+ 0\n\S+failing\S+ 0\n\S+interval_seconds\S+ 126230400\n/)
  assert.match(await doctor(), /^ok +controller/m)
})

test('a good and a failed backup are still known after their Jobs and the controller have gone', { skip }, async () => {
  await pluginOutput(env, 'backup')
  const cronJob = () => release.plane.json('cronjob', 'keelson-backup')
  const success = await eventually('the success', async () =>
    at<string>(await cronJob(), 'status', 'lastSuccessfulTime'),
  )
  const known = RegExp(`last_success_timestamp_seconds\\S+ ${Date.parse(success) / 1000}\\n\\S+failing\\S+ 1`)
  // The deadline deletes the pod, so this failure leaves none.
  const spec = {
    schedule: '* * * * *',
    jobTemplate: { spec: { activeDeadlineSeconds: 1, template: { spec: { nodeSelector: { no: 'node' } } } } },
  }
  await kubectl('patch', 'cronjob/keelson-backup', `--patch=${JSON.stringify({ spec })}`)
  await waitForMetrics(known)
  await kubectl('patch', 'cronjob/keelson-backup', '--patch={"spec":{"suspend":true}}')
  await kubectl('delete', 'jobs', '--all', '--cascade=foreground')
  await kubectl('delete', 'pods', ofController)
  await waitForMetrics(known)
})

test('a mistyped issuer is reported, unless the Role hides the Certificate', { skip }, async () => {
  await kubectl('patch', 'certificate/keelson-client', '--type=merge', '--patch={"spec":{"issuerRef":{"name":"typo"}}}')
  await waitForCondition('CertificatesSynced', 'CertificateNotReady')
  assert.match(await doctor(), /^WARNING +controller .*keelson-client is not ready.*kubectl -n default .*describe/m)

  const rules = at<{ apiGroups: string[] }[]>(await release.plane.json('role', 'keelson-controller'), 'rules')
  const earlier = rules.filter(({ apiGroups }) => !/^(batch|cert-manager.io)$/.test(apiGroups.join()))
  await kubectl('patch', 'role/keelson-controller', `--patch=${JSON.stringify({ rules: earlier })}`)
  await waitForCondition('CertificatesSynced', 'NotChecked')
  await waitForCondition('Settled', 'Healthy')
  assert.match(await doctor(), /^note +controller .*needs the permission/m)
})
