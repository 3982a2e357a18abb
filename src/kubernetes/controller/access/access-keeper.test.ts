import assert from 'node:assert/strict'
import { createHash, X509Certificate } from 'node:crypto'
import { test } from 'node:test'
import { AccessCluster } from '../../../../test/support/fakes/access-cluster.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { SeededEntropy } from '../../../../test/support/simulated/entropy.ts'
import { LifecycleAccessResponse } from '../../../generated/keelson/lifecycle.ts'
import { issueKeyPair } from '../../../platform/io/x509.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { restoreHoldRole } from '../../../rules/reserved-roles.ts'
import { toKubeSet } from '../api/kube-objects.ts'
import { CertificateKeeper, readKeyPair, validity } from '../keepers/certificate-keeper.ts'
import type { KubeEvent, KubeSecret } from '../model/kube.ts'
import { AccessKeeper, type AccessKeeperOptions } from './access-keeper.ts'
import { secretsPerPass } from './logins.ts'

const dayMs = 86_400_000
const hashOf = (password = ''): string => createHash('sha256').update(password).digest('hex')
const shop = { permissions: [{ prefix: '/shop/', access: 'readwrite' }] }

class Release {
  readonly clock = new SimulatedClock()
  readonly entropy = new SeededEntropy(7)
  readonly secrets = new Map<string, KubeSecret>()
  readonly annotations: Record<string, string> = {}
  readonly events: KubeEvent[] = []
  cluster = new AccessCluster()
  isReplica = false
  isLeading = true
  kubeWrites = 0
  secretReads = 0
  bcryptRuns = 0
  readonly configMaps = new Map<string, Buffer>()
  readonly kube: AccessKeeperOptions['kube'] = {
    cached: () => ({ set: this.#set, pods: [], claims: [], synced: true }),
    readSet: async () => this.#set,
    annotateSet: async (annotations) => {
      this.kubeWrites++
      Object.assign(this.annotations, annotations)
    },
    readSecret: async (name) => {
      this.secretReads++
      return this.secrets.get(name)
    },
    readDeclarationPart: async (name) => this.configMaps.get(name) ?? Buffer.alloc(0),
    writeSecret: async (name, { data, annotations }) => {
      this.kubeWrites++
      const before = this.secrets.get(name)
      const merged = Object.entries({ ...before?.annotations, ...annotations })
      const remaining = merged.filter((entry): entry is [string, string] => entry[1] !== null)
      this.setSecret(name, { ...before?.data, ...data }, Object.fromEntries(remaining))
      return true
    },
    postEvent: (event) => void this.events.push(event),
  }
  keeper = this.restart()

  get #set() {
    return toKubeSet({ metadata: { uid: 'u', annotations: { ...this.annotations } } })
  }

  restart(): AccessKeeper {
    const { kube, clock, entropy } = this
    const read = async () => {
      const { auth, state } = this.cluster
      const users = auth.userNames().flatMap((name) => auth.user(name) ?? [])
      const roles = [...state.roles].map(([name, keyPermission]) => ({ name: Buffer.from(name), keyPermission }))
      return LifecycleAccessResponse.create({ enabled: auth.enabled, users, roles, isReplica: this.isReplica })
    }
    this.keeper = new AccessKeeper({
      kube,
      clock,
      entropy,
      logger: silentLogger,
      certificateMs: 90 * dayMs,
      onChange: () => undefined,
      namespace: 'db',
      statefulSet: 'k',
      isLeading: () => this.isLeading,
      members: { read, change: async (_url, command) => this.cluster.apply(command) },
      openPasswords: () => ({
        waiting: 0,
        hash: async (password) => hashOf(password),
        matches: async (password, hash) => {
          this.bcryptRuns++
          return hashOf(password) === hash
        },
        close: async () => undefined,
      }),
    })
    return this.keeper
  }

  /** Users in `provided` have a Secret of their own name, and the others get a generated one. */
  declare(users: object, provided: readonly string[] = [], connection: object = {}): void {
    const secrets = ['root', ...Object.keys(users)].map((name) => {
      const generate = !provided.includes(name)
      return [name, { name: generate ? `k-${name}` : name, key: 'password', generate }]
    })
    const access = { declaration: { auth: { enabled: true, users } }, secrets: Object.fromEntries(secrets) }
    this.annotations['keelson/access'] = JSON.stringify({
      ...access,
      rootCopy: 'k-root-copy',
      connection: { endpoints: 'http://k:2379', ...connection },
    })
  }

  /** The controller bootstraps the cluster. */
  async install(): Promise<void> {
    await this.keeper.reconcile(undefined, true)
    await this.pass()
  }

  /** Returns the condition as one line. */
  async pass(): Promise<string> {
    this.clock.advance(10_000)
    await this.keeper.reconcile('leader')
    const { status, reason, message } = this.keeper.condition ?? {}
    return `${status} ${reason} ${message}`.trim()
  }

  /** Acts as a restore of a backup in which this user had another password. */
  restore(name: string, password: string): void {
    this.cluster.apply({ case: 'authUserChangePassword', value: { name, hashedPassword: btoa(hashOf(password)) } })
    this.cluster.apply({ case: 'authRoleAdd', value: { name: restoreHoldRole } })
  }

  get isHeld(): boolean {
    return this.cluster.state.roles.has(restoreHoldRole)
  }

  setSecret(name: string, data: Record<string, string>, annotations: Record<string, string> = {}): void {
    this.secrets.set(name, { data, annotations, version: '1' })
  }

  file(secret: string, key = 'password'): string | undefined {
    return this.secrets.get(secret)?.data[key]
  }
}

test('a new release gets its Secrets and users, and then nothing is written, also by the next controller', async () => {
  const release = new Release()
  release.declare({ shop })
  await release.install()
  const password = release.file('k-shop')
  assert.deepEqual(release.secrets.get('k-shop')?.data, { endpoints: 'http://k:2379', username: 'shop', password })
  assert.deepEqual([release.cluster.auth.enabled, release.cluster.hashOf('shop')], [true, hashOf(password)])
  const writes = () => [release.cluster.log.length, release.kubeWrites, release.events.length]
  const before = writes()
  await release.pass()
  release.restart()
  assert.equal(await release.pass(), 'True Synced')
  assert.deepEqual(writes(), before)
  const published = JSON.stringify([release.events, release.annotations, release.cluster.log.map(String)])
  for (const secret of ['k-shop', 'k-root']) assert.ok(!published.includes(release.file(secret) ?? ''))
})

test('a changed Secret is applied, and a change by hand is reverted with a warning', async () => {
  const release = new Release()
  release.declare({ shop })
  await release.install()
  release.setSecret('k-root', { password: '\ufeffsecond\r\n' })
  await release.pass()
  assert.equal(release.cluster.hashOf('root'), hashOf('second'))
  release.cluster.apply({ case: 'authUserGrantRole', value: { user: 'shop', role: 'root' } })
  await release.pass()
  assert.deepEqual(
    release.events.slice(-2).map(({ type, reason, message }) => `${type} ${reason} ${message}`),
    [
      'Normal AccessApplied change user root: set the password',
      'Warning AccessReverted the cluster had departed from the declaration: change user shop: revoke role root',
    ],
  )
})

test('a missing, deleted or unusable Secret and an invalid declaration change nothing', async () => {
  const release = new Release()
  release.setSecret('own', { password: 'mine' })
  release.declare({ shop, own: shop }, ['own'])
  await release.install()
  const commands = release.cluster.log.length
  const password = release.file('k-shop')
  release.secrets.delete('k-shop')
  release.secrets.delete('own')
  assert.equal(await release.pass(), 'False NotApplied user own: the Secret own does not exist')
  assert.equal(release.file('k-shop'), password)
  release.secrets.delete('k-shop')
  release.setSecret('own', { password: 'x'.repeat(73) })
  release.restart()
  assert.match(await release.pass(), /^False .*k-shop was deleted.*Secret own is longer than 72 bytes$/)
  release.setSecret('own', { password: Buffer.from('\ufeffmine', 'utf16le').toString() })
  assert.match(await release.pass(), /Secret own is not UTF-8 text$/)
  release.declare({ shop: { roles: 'root' } })
  assert.match(await release.pass(), /^False InvalidDeclaration .*auth.users.shop.roles must be a list/)
  delete release.annotations['keelson/access']
  await release.pass()
  assert.equal(release.cluster.log.length, commands)
  assert.equal(release.events.filter(({ reason }) => reason === 'AccessFailed').length, 4)
  release.declare({ shop })
  release.setSecret('k-shop', {})
  assert.equal(await release.pass(), 'True Synced')
  assert.deepEqual(
    [release.cluster.hashOf('shop'), release.cluster.hashOf('own')],
    [hashOf(release.file('k-shop')), undefined],
  )
})

test("an upgrade keeps root's password although the Secret differs, until the Secret changes", async () => {
  const release = new Release()
  release.cluster.addUser('root', hashOf('real'), 'root')
  release.cluster.auth.enable()
  release.setSecret('root', { username: 'root', password: 'outdated' })
  release.declare({}, ['root'])
  await release.keeper.reconcile(undefined)
  assert.match(await release.pass(), /^False NotApplied user root: it had another password than the Secret root/)
  release.cluster.apply({
    case: 'authUserChangePassword',
    value: { name: 'root', hashedPassword: btoa(hashOf('by hand')) },
  })
  release.restart()
  await release.pass()
  assert.equal(release.cluster.hashOf('root'), hashOf('by hand'))
  release.setSecret('root', { password: 'new' })
  release.restart()
  assert.deepEqual([await release.pass(), release.cluster.hashOf('root')], ['True Synced', hashOf('new')])
})

test('a cluster that was bootstrapped without a declaration is not new when one arrives', async () => {
  const release = new Release()
  await release.install()
  release.cluster.addUser('root', hashOf('real'), 'root')
  release.declare({})
  assert.match(await release.pass(), /user root: it had another password/)
})

test('a controller without the lease changes nothing', async () => {
  const release = new Release()
  release.declare({ shop })
  release.isLeading = false
  await release.install()
  assert.deepEqual([release.cluster.log, release.events], [[], []])
})

test('a failed change is reported only if it fails again', async () => {
  const release = new Release()
  release.declare({})
  await release.install()
  release.declare({}, ['root'])
  release.setSecret('root', { password: 'second' })
  release.cluster.apply = () => {
    throw new Error('no leader')
  }
  assert.equal(await release.pass(), 'True Synced')
  assert.equal(await release.pass(), 'False NotApplied cannot change user root: no leader')
})

test("a parent chart's copy of root's password follows a rotation, unless an operator made it", async () => {
  const release = new Release()
  release.setSecret('root', { password: 'first\n' })
  release.declare({}, ['root'])
  const access = JSON.parse(release.annotations['keelson/access'] ?? '')
  access.secrets.root.copyTo = { name: 'parent', key: 'copy' }
  release.annotations['keelson/access'] = JSON.stringify(access)
  await release.install()
  assert.equal(release.file('parent', 'copy'), 'first')
  release.setSecret('root', { password: 'second' })
  await release.pass()
  assert.equal(release.file('parent', 'copy'), 'second')
  release.setSecret('parent', { copy: 'by hand' })
  await release.pass()
  assert.equal(release.file('parent', 'copy'), 'by hand')
})

test("a restore leads back to the declaration, but a promoted replica keeps its source's users", async () => {
  const source = new Release()
  source.declare({ shop, gone: shop })
  await source.install()
  const restored = new Release()
  const standby = new Release()
  standby.cluster = source.cluster
  standby.setSecret('root', { password: source.file('k-root') ?? '' })
  standby.declare({}, ['root'])
  standby.isReplica = true
  assert.match(await standby.pass(), /^Unknown Replica/)
  standby.isReplica = false
  await standby.pass()
  await standby.pass()
  assert.deepEqual(standby.cluster.auth.userNames(), ['gone', 'root', 'shop'])
  assert.match(standby.events.at(-1)?.message ?? '', /^an earlier release declared user gone, user shop, role/)

  const backup = new Release()
  backup.declare({ shop, gone: shop })
  await backup.install()
  restored.cluster = backup.cluster
  restored.setSecret('root', { password: 'after the restore' })
  restored.declare({ shop }, ['root'])
  await restored.install()
  assert.deepEqual(
    [restored.cluster.auth.userNames(), restored.cluster.hashOf('root')],
    [['root', 'shop'], hashOf('after the restore')],
  )
})

test('a certificate names only a user without a password, and is renewed after two thirds of its lifetime', async () => {
  const release = new Release()
  const lifetimes = { certificateMs: 90 * dayMs, authorityMs: 3650 * dayMs }
  await new CertificateKeeper({
    ...release,
    logger: silentLogger,
    statefulSet: 'k',
    hosts: { client: ['k'] },
    lifetimes,
  }).reconcile()
  release.declare({ shop, '"a\\,b"': { certificate: true } }, [], {
    tlsSecret: 'k-client-tls',
    issuerSecret: 'k-client-ca',
  })
  await release.install()
  const certificateOf = (user: string) => new X509Certificate(release.file(`k-${user}`, 'tls.crt') ?? '')
  const first = certificateOf('"a\\,b"')
  assert.deepEqual(
    [first.toLegacyObject().subject.CN, certificateOf('shop').subject, release.file('k-"a\\,b"')],
    ['"a\\,b"', 'O=shop', undefined],
  )
  assert.ok(first.verify(new X509Certificate(release.file('k-"a\\,b"', 'ca.crt') ?? '').publicKey))
  for (const [days, isSame] of [
    [59, true],
    [2, false],
  ] as const) {
    release.clock.advance(days * dayMs)
    await release.pass()
    assert.equal(certificateOf('"a\\,b"').serialNumber === first.serialNumber, isSame)
  }
})

/** A release in the mode certManager. `issue` writes a certificate into a Secret, as cert-manager would, and returns it. */
async function releaseWithCertManager() {
  const release = new Release()
  const lifetimes = { certificateMs: 90 * dayMs, authorityMs: 3650 * dayMs }
  const options = { logger: silentLogger, statefulSet: 'k', hosts: { client: ['k'] }, lifetimes }
  await new CertificateKeeper({ ...release, ...options }).reconcile()
  const issuer = readKeyPair(release.secrets.get('k-client-ca')) ?? assert.fail()
  const issue = async (secret: string, subject: { CN: string } | { O: string }): Promise<string> => {
    const period = validity(release.clock.wallMs(), lifetimes.certificateMs)
    const { cert, key } = await issueKeyPair({ subject, ...period, purposes: ['client'], issuer })
    release.setSecret(secret, { ...release.secrets.get(secret)?.data, 'tls.crt': cert, 'tls.key': key })
    return cert
  }
  const declare = (users: object) =>
    release.declare(users, [], { tlsSecret: 'k-client-tls', certificateSuffix: '--tls' })
  await issue('k-root--tls', { O: 'root' })
  return { release, issue, declare }
}

test("a user's Secret follows the certificate from cert-manager, and its password does not wait for one", async () => {
  const { release, issue, declare } = await releaseWithCertManager()
  declare({ shop })
  await release.install()
  assert.equal(
    await release.pass(),
    'True Synced user shop: cert-manager has not issued the Certificate k-shop--tls yet',
  )
  assert.ok(release.cluster.auth.user('shop'))
  for (const _ of ['first', 'renewed']) {
    const issued = await issue('k-shop--tls', { CN: 'k-password-login' })
    assert.equal(await release.pass(), 'True Synced')
    assert.equal(release.file('k-shop', 'tls.crt'), issued)
    assert.equal(release.file('k-shop', 'tls.key'), release.file('k-shop--tls', 'tls.key'))
  }
  const writes = release.kubeWrites
  await release.pass()
  assert.equal(release.kubeWrites, writes)

  declare({ shop: { ...shop, certificate: true } })
  assert.match(await release.pass(), /has not issued/)
  const named = await issue('k-shop--tls', { CN: 'shop' })
  await release.pass()
  assert.equal(release.file('k-shop', 'tls.crt'), named)
})

test("cert-manager's certificate replaces one from the mode auto, and an operator's only when it has expired", async () => {
  const { release, issue, declare } = await releaseWithCertManager()
  declare({ shop, reports: shop })
  await release.install()
  await issue('k-shop', { O: 'shop' })
  const operators = await issue('k-reports', { CN: 'reports' })
  release.clock.advance(60 * dayMs)
  const issued = [await issue('k-shop--tls', { O: 'shop' }), await issue('k-reports--tls', { O: 'reports' })]
  const read = () => ['k-shop', 'k-reports'].map((secret) => release.file(secret, 'tls.crt'))
  await release.pass()
  assert.deepEqual(read(), [issued[0], operators])
  release.clock.advance(31 * dayMs)
  await release.pass()
  assert.deepEqual(read(), issued)
})

test('a certificate is issued again as soon as the members present one from a new CA, and not before', async () => {
  const release = new Release()
  const lifetimes = { certificateMs: 90 * dayMs, authorityMs: 3650 * dayMs }
  for (const statefulSet of ['k', 'next']) {
    const options = { logger: silentLogger, statefulSet, hosts: { client: ['k'] }, lifetimes }
    await new CertificateKeeper({ ...release, ...options }).reconcile()
  }
  release.declare({ shop: { certificate: true } }, [], { tlsSecret: 'k-client-tls', issuerSecret: 'k-client-ca' })
  await release.install()
  const read = (secret: string, file = 'tls.crt') => release.file(secret, file) ?? ''
  const pairOf = (secret: string) => ({ 'tls.crt': read(secret), 'tls.key': read(secret, 'tls.key') })
  const first = read('k-shop')
  const bothCas = { 'ca.crt': read('next-client-ca') + read('k-client-ca') }
  release.setSecret('k-client-ca', pairOf('next-client-ca'))
  release.setSecret('k-client-tls', { ...pairOf('k-client-tls'), ...bothCas })
  await release.pass()
  assert.equal(read('k-shop'), first)
  release.setSecret('k-client-tls', { ...pairOf('next-client-tls'), ...bothCas })
  await release.pass()
  const second = read('k-shop')
  assert.ok(new X509Certificate(second).verify(new X509Certificate(read('next-client-ca')).publicKey))
  await release.pass()
  assert.equal(read('k-shop'), second)
})

test('a password of several lines is not set, but a user who already has it keeps it', async () => {
  const release = new Release()
  release.declare({ shop })
  await release.install()
  const password = 'sesame\nlogin: shop'
  release.setSecret('k-shop', { password })
  assert.match(await release.pass(), /^False NotApplied user shop: the password in its Secret has several lines/)
  release.cluster.apply({
    case: 'authUserChangePassword',
    value: { name: 'shop', hashedPassword: btoa(hashOf(password)) },
  })
  assert.match(await release.pass(), /^True Synced user shop: .*several lines/)
})

async function install(users: object): Promise<Release> {
  const release = new Release()
  release.declare(users)
  await release.install()
  return release
}

test('a restored cluster is held until its passwords are applied, also through failures', async (t) => {
  const release = await install({ shop })
  release.restore('shop', 'leaked')
  t.mock.method(release.kube, 'readSecret', () => Promise.reject(new Error('timeout')), { times: 2 })
  assert.match(await release.pass(), /user shop: timeout/)
  assert.ok(release.isHeld)
  t.mock.method(release.cluster, 'apply', () => assert.fail('no leader'), { times: 1 })
  await release.pass()
  assert.ok(release.isHeld)
  await release.pass()
  assert.deepEqual([release.isHeld, release.cluster.hashOf('shop')], [false, hashOf(release.file('k-shop'))])
})

test('a missing Secret, an invalid declaration or none does not hold a restored cluster', async () => {
  const release = await install({ shop })
  for (const change of [
    () => release.declare({ shop }, ['shop']),
    () => release.declare({ shop: { roles: 1 } }),
    () => delete release.annotations['keelson/access'],
  ]) {
    release.restore('shop', 'old')
    change()
    await release.pass()
    assert.equal(release.isHeld, false)
  }
})

test('with many users, a quiet pass reads few Secrets and runs no bcrypt, and no outdated password is applied', async () => {
  const names = Array.from({ length: 3 * secretsPerPass }, (_, index) => `u${index}`)
  const release = await install(Object.fromEntries(names.map((name) => [name, {}])))
  const rotate = (password: string): void => {
    for (const name of names) release.setSecret(`k-${name}`, { password })
  }
  const countWith = (password: string) =>
    names.filter((name) => release.cluster.hashOf(name) === hashOf(password)).length
  release.secretReads = 0
  await release.pass()
  // Root's Secret and its copy are read in every pass.
  assert.deepEqual([release.secretReads, release.bcryptRuns], [secretsPerPass + 2, 0])
  rotate('in turn')
  for (let pass = 0; pass < 3; pass++) await release.pass()
  assert.equal(countWith('in turn'), names.length)
  const reasonsToReadAll = {
    'on request': () => Object.assign(release.annotations, { 'keelson/read-secrets': '1' }),
    'after a restore': () => release.restore('root', 'old'),
    'also set by hand': () => {
      const hashedPassword = btoa(hashOf('also set by hand'))
      for (const name of names)
        release.cluster.apply({ case: 'authUserChangePassword', value: { name, hashedPassword } })
    },
  }
  for (const [password, cause] of Object.entries(reasonsToReadAll)) {
    rotate(password)
    cause()
    await release.pass()
    assert.equal(countWith(password), names.length, password)
  }
})

test('a declaration in ConfigMaps is applied only if they match the annotation', async () => {
  const release = await install({ shop })
  release.declare({})
  release.configMaps.set('a', Buffer.from(release.annotations['keelson/access'] ?? ''))
  release.declare({ shop, ü: shop })
  const text = release.annotations['keelson/access'] ?? ''
  release.annotations['keelson/access'] = JSON.stringify({ parts: { configMaps: ['a', 'b'], sha256: hashOf(text) } })
  await release.pass()
  assert.deepEqual(release.cluster.auth.userNames(), ['root', 'shop'])
  const bytes = Buffer.from(text)
  const cut = text.indexOf('ü') + 1
  release.configMaps.set('a', bytes.subarray(0, cut)).set('b', bytes.subarray(cut))
  await release.pass()
  assert.deepEqual(release.cluster.auth.userNames(), ['root', 'shop', 'ü'])
})

for (const [key, text, problem] of [
  ['access', '{"declaration":null}', 'declaration must be an object'],
  ['access', '{"declaration":{},"secrets":{"a":{"name":"a","key":"k","generate":"no"}}}', 'secrets.a.generate must be'],
  ['access-record', '{"ownsLedger":"false"}', 'ownsLedger must be true or false'],
  ['access-record', '{', ''],
] as const) {
  test(`the annotation keelson/${key}=${text} removes no user`, async () => {
    const release = await install({ shop })
    release.declare({})
    release.annotations[`keelson/${key}`] = text
    assert.match(await release.pass(), RegExp(`^False InvalidDeclaration .*annotation keelson/${key}: ${problem}`))
    assert.deepEqual(release.cluster.auth.userNames(), ['root', 'shop'])
  })
}

test('after a rollback of authentication, the users stay until it is off, and the condition names the command', async () => {
  const release = new Release()
  release.setSecret('root', { password: 'first' })
  release.declare({ shop }, ['root'])
  await release.install()
  release.setSecret('root', { password: 'second' })
  await release.pass()
  assert.deepEqual(release.secrets.get('k-root-copy')?.data, { username: 'root', password: 'second' })

  release.annotations['keelson/access'] = JSON.stringify({ declaration: {} })
  release.restart()
  assert.match(await release.pass(), /^False AuthUndeclared .*: kubectl keelson -n db --release k auth disable$/)
  assert.match(await release.pass(), /^False AuthUndeclared .* these stay: user shop is no longer declared/)
  assert.deepEqual(release.cluster.state.users.get('shop')?.roles.length, 1)

  release.cluster.apply({ case: 'authDisable', value: {} } as never)
  assert.equal(await release.pass(), 'True Synced')
  assert.deepEqual(release.cluster.auth.userNames(), ['root'])
})

test('a user is removed under authentication that the release has never declared', async () => {
  const release = new Release()
  release.declare({ shop })
  await release.install()
  release.annotations['keelson/access-record'] = JSON.stringify({ ownsLedger: true })
  release.annotations['keelson/access'] = JSON.stringify({ declaration: {} })
  assert.equal(await release.pass(), 'True Synced')
  assert.deepEqual(release.cluster.auth.userNames(), ['root'])
})

test("a Role without the copy of root's login causes only a warning", async (t) => {
  const release = new Release()
  const { readSecret } = release.kube
  t.mock.method(release.kube, 'readSecret', (name: string) =>
    name === 'k-root-copy' ? Promise.reject(new Error('forbidden')) : readSecret(name),
  )
  release.declare({ shop })
  await release.install()
  assert.equal(await release.pass(), 'True Synced backups would fail after a rollback of auth.enabled: forbidden')
  assert.equal(release.cluster.auth.enabled, true)
})
