import assert from 'node:assert/strict'
import { test } from 'node:test'
import { canonicalUrl } from './canonical-url.ts'
import { resolveUrlHosts } from './resolved-urls.ts'

const rows: readonly { a: string; b: string }[] = [
  { a: 'http://M1.Example.org:2380', b: 'http://m1.example.org:2380' },
  { a: 'HTTP://m1:2380', b: 'http://m1:2380' },
  { a: 'http://[0:0:0:0:0:0:0:1]:2380', b: 'http://[::1]:2380' },
  { a: 'http://[FD00::000A]:2380', b: 'http://[fd00::a]:2380' },
  { a: 'http://localhost:2380', b: 'http://127.0.0.1:2380' },
]
for (const { a, b } of rows) test(`${a} is ${b}`, () => assert.equal(canonicalUrl(a), canonicalUrl(b)))

test('URLs with different ports, schemes or socket paths are distinct', () => {
  const urls = ['http://a:80', 'http://a:443', 'https://a:443', 'unix:///run/a.sock', 'unix:///run/A.sock', '']
  assert.equal(new Set(urls.map(canonicalUrl)).size, urls.length)
})

const hosts = new Map([
  ['m1', '10.0.0.1'],
  ['m6', 'fd00:0::1'],
])
async function addressOf(host: string): Promise<string> {
  const address = hosts.get(host) ?? (/^[\d.:a-f]+$/.test(host) ? host : undefined)
  if (address === undefined) throw new Error('ENOTFOUND')
  return address
}

test('a host name is equivalent to its IPv4 or IPv6 address', async () => {
  const urls = ['http://m1:1', 'http://10.0.0.1:1', 'http://m6:1', 'http://[fd00::1]:1', 'http://m1:2']
  const spelling = await resolveUrlHosts(urls, { addressOf })
  assert.deepEqual(urls.map(spelling), [
    'http://10.0.0.1:1',
    'http://10.0.0.1:1',
    'http://[fd00::1]:1',
    'http://[fd00::1]:1',
    'http://10.0.0.1:2',
  ])
})

test('a failed lookup is retried, and the final error names the host', async () => {
  let asked = 0
  const late = async (host: string) => (++asked < 3 ? addressOf('nobody') : addressOf(host))
  const wait = async () => undefined
  assert.equal((await resolveUrlHosts(['http://m1:1'], { addressOf: late, wait }))('http://M1:1'), 'http://10.0.0.1:1')
  await assert.rejects(resolveUrlHosts(['http://gone:1'], { addressOf, wait }), /cannot look up gone: ENOTFOUND/)
})
