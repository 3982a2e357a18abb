/** Uses real certificates, in-memory Secrets and a simulated clock. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { SeededEntropy } from '../../../../test/support/simulated/entropy.ts'
import { createLogger } from '../../../platform/telemetry/log.ts'
import type { KubeEvent, KubeSecret } from '../model/kube.ts'
import { CertificateKeeper, type CertificateKeeperOptions } from './certificate-keeper.ts'

const minuteMs = 60_000
const lifetimes = { certificateMs: 100 * minuteMs, authorityMs: 400 * minuteMs }
const peerNames = ['*.k-peers.default.svc', 'localhost', '127.0.0.1']

class World {
  readonly clock = new SimulatedClock()
  readonly secrets = new Map<string, KubeSecret>()
  readonly events: KubeEvent[] = []
  #writes = 0

  keeper(hosts: CertificateKeeperOptions['hosts'] = { peer: peerNames }): CertificateKeeper {
    return new CertificateKeeper({
      kube: {
        readSecret: async (name) => this.secrets.get(name),
        writeSecret: async (name, { data, annotations }, over) => {
          const before = this.secrets.get(name)
          if (over?.version !== before?.version) return false
          const kept = Object.entries({ ...before?.annotations, ...annotations }).filter(([, value]) => value !== null)
          this.#writes++
          this.secrets.set(name, {
            data: { ...before?.data, ...data },
            annotations: Object.fromEntries(kept) as Record<string, string>,
            version: String(this.#writes),
          })
          return true
        },
        postEvent: (event) => void this.events.push(event),
      },
      clock: this.clock,
      entropy: new SeededEntropy(7),
      logger: createLogger({ level: 'fatal', format: 'json', outputs: [], caller: 'test' }),
      statefulSet: 'k',
      hosts,
      lifetimes,
    })
  }

  pair(side = 'peer'): KubeSecret {
    const found = this.secrets.get(`k-${side}-tls`)
    assert.ok(found !== undefined)
    return found
  }

  annotate(name: string, annotations: Readonly<Record<string, string>>): void {
    const secret = this.secrets.get(name) ?? assert.fail(name)
    this.secrets.set(name, { ...secret, annotations: { ...secret.annotations, ...annotations } })
  }

  serial(side?: string): string {
    return new X509Certificate(this.pair(side).data['tls.crt'] ?? '').serialNumber
  }
}

function authoritiesIn({ data }: KubeSecret): X509Certificate[] {
  const pieces = data['ca.crt']?.split(/(?<=-----END CERTIFICATE-----\n)/) ?? []
  return pieces.filter((piece) => piece.trim() !== '').map((piece) => new X509Certificate(piece))
}

/** True if a member with the files of `one` accepts the certificate of `other`. */
function trusts(one: KubeSecret, other: KubeSecret, nowMs: number): boolean {
  const shown = new X509Certificate(other.data['tls.crt'] ?? '')
  const isValid = ({ validFrom, validTo }: X509Certificate): boolean =>
    Date.parse(validFrom) <= nowMs && nowMs < Date.parse(validTo)
  return (
    isValid(shown) &&
    authoritiesIn(one).some(
      (authority) => isValid(authority) && shown.checkIssued(authority) && shown.verify(authority.publicKey),
    )
  )
}

test('across many renewals, members with files a few minutes old and members with new files trust each other', async () => {
  const world = new World()
  const keeper = world.keeper()
  const seen: KubeSecret[] = []
  const serials = new Set<string>()
  const authorities = new Set<string>()
  for (let minute = 0; minute < 900; minute += 2) {
    await keeper.reconcile()
    seen.push(world.pair())
    if (seen.length > 3) seen.shift()
    const nowMs = world.clock.wallMs()
    for (const one of new Set(seen)) {
      for (const other of new Set(seen)) assert.ok(trusts(one, other, nowMs), `minute ${minute}`)
    }
    serials.add(world.serial())
    const trusted = authoritiesIn(world.pair())
    assert.ok(trusted.length <= 2)
    for (const { fingerprint256 } of trusted) authorities.add(fingerprint256)
    world.clock.advance(2 * minuteMs)
  }
  // Each certificate is used for two thirds of its lifetime, and slightly longer when the CA is new.
  assert.ok(serials.size >= 12 && serials.size <= 14, String(serials.size))
  assert.equal(authorities.size, 4)
})

test('a certificate is valid for servers and clients, covers all its names, and is signed by a CA that no pod mounts', async () => {
  const world = new World()
  const keeper = world.keeper({ peer: peerNames, client: ['k.default.svc'] })
  const before = keeper.peerCredentials
  assert.equal(before, undefined)
  await keeper.reconcile()
  const certificate = new X509Certificate(world.pair().data['tls.crt'] ?? '')
  assert.equal(certificate.subjectAltName, 'DNS:*.k-peers.default.svc, DNS:localhost, IP Address:127.0.0.1')
  assert.deepEqual(certificate.keyUsage, ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'])
  assert.equal(certificate.ca, false)
  assert.equal(keeper.peerCredentials?.cert, world.pair().data['tls.crt'])
  assert.deepEqual([...world.secrets.keys()], ['k-peer-ca', 'k-peer-tls', 'k-client-ca', 'k-client-tls'])
  // A client certificate must not authenticate a peer.
  assert.equal(trusts(world.pair('peer'), world.pair('client'), world.clock.wallMs()), false)
  assert.deepEqual(
    world.events.map(({ reason }) => reason),
    ['AuthorityRenewed', 'CertificateRenewed', 'AuthorityRenewed', 'CertificateRenewed'],
  )
})

test('another controller reuses the certificates, and changed names or a renew annotation issue a new one', async () => {
  const world = new World()
  await world.keeper().reconcile()
  const first = world.serial()
  world.clock.advance(6 * minuteMs)
  const next = world.keeper()
  await next.reconcile()
  assert.equal(world.serial(), first)
  assert.equal(next.peerCredentials?.cert, world.pair().data['tls.crt'])

  await world.keeper({ peer: [...peerNames, 'other'] }).reconcile()
  const second = world.serial()
  assert.notEqual(second, first)

  world.annotate('k-peer-tls', { 'keelson/renew': 'now', 'somebody/else': 'stays' })
  const last = world.keeper({ peer: [...peerNames, 'other'] })
  await last.reconcile()
  const third = world.serial()
  assert.notEqual(third, second)
  assert.deepEqual(Object.keys(world.pair().annotations), ['keelson/trusted-since', 'somebody/else'])
  world.clock.advance(minuteMs)
  await last.reconcile()
  assert.equal(world.serial(), third)
})

test('added names and addresses are issued immediately, and only once', async () => {
  const world = new World()
  await world.keeper({ client: ['k'] }).reconcile()
  await world.keeper({ client: ['k', 'Store.example.com', '2001:db8::7'] }).reconcile()
  const certificate = new X509Certificate(world.pair('client').data['tls.crt'] ?? '')
  assert.ok(certificate.checkHost('store.example.com') && certificate.checkIP('2001:db8::7'))
  assert.equal(world.events.filter(({ reason }) => reason === 'CertificateRenewed').length, 2)
})

test('a deleted CA is replaced, and the new CA signs only after all members have had time to load it', async () => {
  const world = new World()
  const keeper = world.keeper()
  await keeper.reconcile()
  const first = world.serial()
  world.clock.advance(10 * minuteMs)
  world.secrets.delete('k-peer-ca')
  world.annotate('k-peer-tls', { 'keelson/renew': 'now' })
  await keeper.reconcile()
  assert.equal(authoritiesIn(world.pair()).length, 2)
  world.clock.advance(4 * minuteMs)
  await keeper.reconcile()
  assert.equal(world.serial(), first)
  world.clock.advance(minuteMs)
  await keeper.reconcile()
  assert.notEqual(world.serial(), first)
})

test('a lost CA of the clients is reported until it is restored or the renewal is requested', async () => {
  const world = new World()
  // Each check has a new keeper, as after a restart of the controller.
  const check = async (minutes = 1) => {
    world.clock.advance(minutes * minuteMs)
    const keeper = world.keeper({ peer: peerNames, client: ['k'] })
    await keeper.reconcile()
    return keeper.condition?.reason
  }
  assert.equal(await check(), undefined)
  world.secrets.delete('k-peer-ca')
  assert.equal(await check(), undefined)

  const saved = world.secrets.get('k-client-ca') ?? assert.fail()
  world.secrets.delete('k-client-ca')
  assert.deepEqual([await check(), await check(10)], ['AuthorityNotKept', 'AuthorityNotKept'])
  world.secrets.set('k-client-ca', saved)
  assert.equal(await check(), undefined)

  world.secrets.delete('k-client-ca')
  assert.equal(await check(), 'AuthorityNotKept')
  world.annotate('k-client-tls', { 'keelson/renew': 'now' })
  assert.deepEqual([await check(), await check(10)], [undefined, undefined])
})

test('a scheduled CA of the clients is announced for a sixth of a certificate lifetime before it signs', async () => {
  const world = new World()
  const keeper = world.keeper({ client: ['k'] })
  const check = async (minutes: number) => {
    world.clock.advance(minutes * minuteMs)
    await keeper.reconcile()
    return keeper.condition?.reason
  }
  await check(0)
  // The certificate that is issued here is due one minute after the CA.
  assert.equal(await check(201), undefined)
  const copy = world.pair('client')
  const isCopyEnough = () => trusts(copy, world.pair('client'), world.clock.wallMs())
  assert.deepEqual([await check(64), isCopyEnough()], ['AuthorityRotating', true])
  assert.deepEqual([await check(17), isCopyEnough()], ['AuthorityRotating', true])
  assert.deepEqual([await check(2), isCopyEnough()], [undefined, false])
})

test('an unreadable Secret is reported once and left unchanged', async () => {
  const world = new World()
  world.secrets.set('k-peer-ca', { data: { 'tls.crt': 'no', 'tls.key': 'no' }, annotations: {}, version: '1' })
  const keeper = world.keeper()
  await keeper.reconcile()
  await keeper.reconcile()
  assert.equal(world.events.length, 1)
  assert.match(
    world.events[0]?.message ?? '',
    /^the Secrets k-peer-ca and k-peer-tls cannot be used: .*Delete a Secret to have it recreated$/,
  )
  assert.equal(keeper.peerCredentials, undefined)
  const conditions = [keeper.condition]
  world.clock.advance(minuteMs)
  conditions.push(keeper.condition)
  world.secrets.delete('k-peer-ca')
  await keeper.reconcile()
  assert.deepEqual(
    [...conditions, keeper.condition].map((each) => each?.reason),
    [undefined, 'RenewalFailed', undefined],
  )
  assert.match(world.pair().data['tls.crt'] ?? '', /BEGIN CERTIFICATE/)
})
