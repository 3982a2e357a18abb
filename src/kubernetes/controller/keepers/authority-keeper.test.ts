/** Uses real certificates, in-memory Secrets and a simulated clock. */
import assert from 'node:assert/strict'
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto'
import { test } from 'node:test'
import * as x509 from '../../../../test/support/issue-certificate.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { issueKeyPair, type KeyPair } from '../../../platform/io/x509.ts'
import { createLogger } from '../../../platform/telemetry/log.ts'
import type { KubeSecret, KubeSet } from '../model/kube.ts'
import { AuthorityKeeper } from './authority-keeper.ts'
import { readKeyPair, validity } from './certificate-keeper.ts'

const yearMs = 365 * 86_400_000

function setUp() {
  const clock = new SimulatedClock()
  const secrets = new Map<string, KubeSecret>()
  const annotations: Record<string, string> = {}
  const store = (name: string, data: KubeSecret['data']) => secrets.set(name, { data, annotations: {}, version: '1' })
  const keeper = new AuthorityKeeper({
    kube: {
      cached: () => ({ set: { annotations } as unknown as KubeSet, pods: [], claims: [], synced: true }),
      readSecret: async (name) => secrets.get(name),
      writeSecret: async (name, { data }) => Boolean(store(name, data)),
      postEvent: () => undefined,
    },
    clock,
    logger: createLogger({ level: 'fatal', format: 'json', outputs: [], caller: 'test' }),
    statefulSet: 'k',
  })
  const issue = (CN: string, issuer?: KeyPair) =>
    issueKeyPair({
      subject: { CN },
      ...validity(clock.wallMs(), 10 * yearMs),
      purposes: [issuer ? 'client' : 'authority'],
      ...(issuer && { issuer }),
    })
  return {
    secrets,
    issue,
    storeCa: ({ cert, key }: KeyPair) => store('k-client-ca', { 'tls.crt': cert, 'tls.key': key }),
    trust: ({ cert }: KeyPair) => store('k-client-tls', { 'ca.crt': cert }),
    /** Returns the CA and the problem after two passes. */
    async check(name: 'controller' | 'certManager', afterMs = 60_000) {
      annotations['keelson/authorities'] = `client=${name}`
      clock.advance(afterMs)
      for (let pass = 0; pass < 2; pass++) await keeper.reconcile()
      return { ca: readKeyPair(secrets.get('k-client-ca')), problem: keeper.condition?.message }
    },
  }
}

test('the controller creates its CA, and renews it so that old and new certificates verify under both', async () => {
  const world = setUp()
  const { ca: first = assert.fail() } = await world.check('controller')
  world.trust(first)
  const early = await world.issue('shop', first)
  assert.deepEqual(await world.check('controller', 6 * yearMs), { ca: first, problem: '' })
  const { ca: second = assert.fail(), problem } = await world.check('controller', yearMs)
  assert.equal(problem, '')
  const before = new X509Certificate(first.cert)
  const after = new X509Certificate(second.cert)
  assert.ok(Date.parse(after.validTo) > Date.parse(before.validTo) + 6 * yearMs)
  for (const { cert } of [early, await world.issue('shop', second)]) {
    const leaf = new X509Certificate(cert)
    for (const ca of [before, after]) assert.ok(leaf.checkIssued(ca) && leaf.verify(ca.publicKey))
  }
})

test('a CA that cert-manager has renamed is reported, and restored once the controller keeps it', async () => {
  const world = setUp()
  const original = await world.issue('k client authority 12ab34cd')
  world.trust(original)
  const keys = { privateKey: createPrivateKey(original.key), publicKey: createPublicKey(original.key) }
  const renamed = {
    cert: x509.toPem([x509.ca(undefined, { name: x509.nameOf('k client authority'), keys })]),
    key: original.key,
  }
  world.storeCa(renamed)
  const { ca, problem } = await world.check('certManager')
  assert.deepEqual(ca, renamed)
  assert.match(problem ?? '', /^k-client-ca is not the CA in k-client-tls.*caKeeper=controller/)
  // cert-manager may delete the Secret together with its Certificate.
  world.secrets.delete('k-client-ca')
  await world.check('controller')
  assert.deepEqual(await world.check('controller'), { ca: original, problem: '' })
})

test('a CA with another key is reported, and never overwritten', async () => {
  const world = setUp()
  world.trust(await world.issue('old'))
  const other = await world.issue('new')
  world.storeCa(other)
  const { ca, problem } = await world.check('controller')
  assert.deepEqual(ca, other)
  assert.match(problem ?? '', /give them the new CA and new client certificates/)
})

test('a failing API server is reported only if the failure lasts', async (t) => {
  const world = setUp()
  await world.check('controller')
  const read = t.mock.method(world.secrets, 'get')
  const fail = () => assert.fail('the API server is away')
  read.mock.mockImplementationOnce(fail)
  assert.equal((await world.check('controller')).problem, '')
  read.mock.mockImplementation((name) => (name === 'k-client-tls' ? fail() : undefined))
  assert.equal((await world.check('controller')).problem, '')
  assert.equal((await world.check('controller')).problem, 'cannot check the client CA: the API server is away')
})

test("a certificate repeats its issuer's key identifier, however that was derived", async () => {
  const issuer = x509.pairOf([x509.ca(undefined, { extensions: [x509.subjectKeyId(7)] })])
  const { cert } = await setUp().issue('shop', issuer)
  assert.ok(new X509Certificate(cert).checkIssued(new X509Certificate(issuer.cert)))
})
