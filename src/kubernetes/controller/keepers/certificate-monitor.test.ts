import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import type { KubeCertificates, KubeSet } from '../model/kube.ts'
import { metadataKeys } from '../model/membership-map.ts'
import { CertificateMonitor } from './certificate-monitor.ts'

type Found = Awaited<ReturnType<KubeCertificates['readCertificate']>> | Error
const ready = { notReadySinceMs: undefined, renewalMs: undefined, message: '' }

function setUp(annotations: KubeSet['annotations'] = { [metadataKeys.certificates]: 'k-peer,k-client' }) {
  const clock = new SimulatedClock()
  const events: string[] = []
  let client: Found
  const monitor = new CertificateMonitor({
    kube: {
      cached: () => ({ set: { annotations } as KubeSet, pods: [], claims: [], synced: true }),
      readCertificate: async (name) =>
        name === 'k-peer' ? ready : client instanceof Error ? Promise.reject(client) : client,
      postEvent: ({ message }) => void events.push(message),
    },
    clock,
    logger: silentLogger,
  })
  const check = async (found: Found, seconds = 30): Promise<string> => {
    client = found
    clock.advance(seconds * 1000)
    await monitor.reconcile()
    const { condition } = monitor
    return condition === undefined ? '' : `${condition.status} ${condition.reason} ${condition.message}`
  }
  return { clock, events, check }
}

test('a Certificate gets a minute to become ready, and its fault is then reported once', async () => {
  const { clock, events, check } = setUp()
  const failing = { ...ready, notReadySinceMs: clock.wallMs(), message: 'no such issuer' }
  assert.match(await check(failing), /^Unknown Issuing/)
  for (const found of [failing, new Error('unavailable'), failing])
    assert.match(await check(found), /^False CertificateNotReady the Certificate k-client is not ready: no such issuer/)
  assert.equal(events.length, 1)
  assert.equal(await check(ready), 'True Synced ')
})

test('a missing Certificate gets the same minute, and its arrival is seen in the next pass', async () => {
  const { check } = setUp()
  assert.match(await check(undefined), /^Unknown Issuing/)
  assert.match(await check(ready, 1), /^True/)
  assert.match(await check(undefined, 60), /^Unknown Issuing/)
  assert.match(await check(undefined, 60), /^False CertificateNotReady .* does not exist/)
})

test('a Certificate that is ready but not renewed is reported', async () => {
  const { clock, check } = setUp()
  const due = { ...ready, renewalMs: clock.wallMs() }
  assert.match(await check(due, 14 * 60), /^True/)
  assert.match(await check(due, 60), /^False RenewalOverdue/)
})

test('a Certificate that cannot be checked is no fault, and a release without any has no condition', async () => {
  const { check } = setUp()
  assert.match(await check('forbidden'), /^True NotChecked .* permission/)
  assert.match(await check('notInstalled'), /^True NotChecked .* not installed/)
  assert.equal(await setUp({}).check(new Error('unexpected call')), '')
})
