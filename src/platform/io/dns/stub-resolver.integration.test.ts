import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type DnsServer, type RecordType, type Reply, startDnsServer } from '../../../../test/support/dns-server.ts'
import { libcNameService } from './name-service.ts'
import { reverseName, StubResolver } from './stub-resolver.ts'
import { parseHosts, parseResolvConf } from './system-config.ts'

function resolverFor(servers: DnsServer[], { conf = '', hosts = '', otherSources = false } = {}) {
  const text = `${servers.map(({ address }) => `nameserver ${address}\n`).join('')}options timeout:30\n${conf}`
  const config = {
    hosts: () => parseHosts(hosts),
    resolvConf: () => parseResolvConf(text, 'machine'),
    hasOtherSources: () => otherSources,
  }
  return new StubResolver(config, { ...libcNameService, addressesOf: async () => ['127.0.0.99'] })
}

const zoneOf =
  (records: Record<string, string>) =>
  (name: string, type: RecordType): Reply => {
    const address = records[name]
    return address === undefined ? 'NXDOMAIN' : type === 'A' ? [address] : []
  }

test('the hosts file takes precedence over DNS, in both directions', async () => {
  using dns = await startDnsServer(zoneOf({ m1: '127.0.0.9' }))
  const resolver = resolverFor([dns], { hosts: '::1 m1\r\n127.0.0.2\tM1.example m1 # first member\n' })
  assert.deepEqual(await resolver.addressesOf('M1.'), ['127.0.0.2', '::1'])
  assert.deepEqual(await resolver.namesOf('127.0.0.2'), ['M1.example', 'm1'])
  assert.deepEqual(await resolver.addressesOf('localhost'), ['127.0.0.1', '::1'])
  assert.deepEqual(dns.queries, [])
})

test('an IP address resolves to itself, without a query', async () => {
  using dns = await startDnsServer(() => 'NXDOMAIN')
  for (const address of ['127.0.0.5', '::1']) assert.deepEqual(await resolverFor([dns]).addressesOf(address), [address])
  assert.deepEqual(dns.queries, [])
})

test('search domains are tried in order, before or after the name as ndots says', async () => {
  using dns = await startDnsServer(zoneOf({ 'm1.db': '127.0.0.1', 'm1.db.b': '127.0.0.2', 'm1.db.c': '127.0.0.3' }))
  const lookup = (host: string, ndots: number) =>
    resolverFor([dns], { conf: `search a b c\noptions ndots:${ndots}` }).addressesOf(host)
  assert.deepEqual(await lookup('m1.db', 5), ['127.0.0.2'])
  assert.deepEqual(await lookup('m1.db', 1), ['127.0.0.1'])
  assert.deepEqual(await lookup('m1.db.', 5), ['127.0.0.1'])
  await assert.rejects(lookup('m2.db', 5), { code: 'ENOTFOUND', message: /^lookup m2\.db: no such host/ })
})

test('unanswered names do not delay another name', async () => {
  const { promise: released, resolve: release } = Promise.withResolvers<Reply>()
  using dns = await startDnsServer((name, type) => (name === 'up' ? zoneOf({ up: '127.0.0.1' })(name, type) : released))
  const resolver = resolverFor([dns])
  const waiting = Promise.allSettled(Array.from({ length: 40 }, (_, i) => resolver.addressesOf(`down${i}`)))
  assert.deepEqual(await resolver.addressesOf('up'), ['127.0.0.1'])
  release('NXDOMAIN')
  assert.ok((await waiting).every(({ status }) => status === 'rejected'))
})

test('a response that arrives after a retransmission is accepted', async () => {
  const { promise: retransmitted, resolve } = Promise.withResolvers<void>()
  let queries = 0
  using dns = await startDnsServer(async (_name, type) => {
    if (type !== 'A') return []
    if (++queries === 1) return retransmitted.then(() => ['127.0.0.7'])
    resolve()
    return 'silent'
  })
  assert.deepEqual(await resolverFor([dns]).addressesOf('slow'), ['127.0.0.7'])
})

test('dropped AAAA queries do not hide the IPv4 address', async () => {
  using dns = await startDnsServer((_name, type) => (type === 'A' ? ['127.0.0.1'] : 'silent'))
  assert.deepEqual(await resolverFor([dns]).addressesOf('m1'), ['127.0.0.1'])
})

test('a name with only an IPv6 address resolves', async () => {
  using dns = await startDnsServer((_name, type) => (type === 'AAAA' ? ['1'.padStart(32, '0')] : []))
  assert.deepEqual(await resolverFor([dns]).addressesOf('m1'), ['::1'])
})

for (const first of ['silent', 'SERVFAIL'] as const) {
  test(`the second server is used when the first is ${first}`, async () => {
    using broken = await startDnsServer(() => first)
    using working = await startDnsServer(zoneOf({ m1: '127.0.0.5' }))
    assert.deepEqual(await resolverFor([broken, working]).addressesOf('m1'), ['127.0.0.5'])
  })
}

test('a fallback server that does not know a name does not overrule a slow first server', async () => {
  const { promise: fallbackAsked, resolve } = Promise.withResolvers<void>()
  let asked = 0
  using fallback = await startDnsServer(() => {
    if (++asked === 2) setImmediate(() => setImmediate(resolve))
    return 'NXDOMAIN'
  })
  using slow = await startDnsServer((name, type) => fallbackAsked.then(() => zoneOf({ m1: '127.0.0.5' })(name, type)))
  assert.deepEqual(await resolverFor([slow, fallback]).addressesOf('m1'), ['127.0.0.5'])
})

test('forward and reverse lookups fail at the deadline, without asking the C library', async () => {
  using dns = await startDnsServer(() => 'silent')
  const resolver = resolverFor([dns], { conf: 'options timeout:1 attempts:1', otherSources: true })
  const timedOut = { code: 'EAI_AGAIN', message: /no response from DNS/ }
  await Promise.all([
    assert.rejects(resolver.addressesOf('m1'), timedOut),
    assert.rejects(resolver.namesOf('127.0.0.4'), timedOut),
  ])
})

test('a name that DNS does not know goes to the other sources of nsswitch.conf', async () => {
  using dns = await startDnsServer(() => 'NXDOMAIN')
  assert.deepEqual(await resolverFor([dns], { otherSources: true }).addressesOf('printer.local'), ['127.0.0.99'])
})

test('a reverse lookup queries the PTR record', async () => {
  using dns = await startDnsServer((name) => (name === '4.0.0.127.in-addr.arpa' ? ['m4.db'] : 'NXDOMAIN'))
  assert.deepEqual(await resolverFor([dns]).namesOf('127.0.0.4'), ['m4.db'])
  assert.equal(reverseName('2001:db8::a'), `a.${'0.'.repeat(23)}8.b.d.0.1.0.0.2.ip6.arpa`)
})
