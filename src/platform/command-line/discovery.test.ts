import assert from 'node:assert/strict'
import { test } from 'node:test'
import { discoverEndpoints } from './discovery.ts'
import { Failure } from './failure.ts'

const zone: Readonly<Record<string, readonly { name: string; port: number; priority: number; weight: number }[]>> = {
  '_etcd-client-ssl._tcp.example.org': [
    { name: 'b.example.org', port: 2379, priority: 10, weight: 1 },
    { name: 'a.example.org.', port: 2380, priority: 5, weight: 1 },
  ],
  '_etcd-client._tcp.example.org': [{ name: 'plain.example.org', port: 2379, priority: 0, weight: 0 }],
  '_etcd-client-blue._tcp.example.org': [{ name: 'blue.example.org', port: 1, priority: 0, weight: 0 }],
}

async function resolve(service: string) {
  const records = zone[service]
  if (records === undefined) throw new Error(`querySrv ENOTFOUND ${service}`)
  return records
}

const rows = [
  {
    name: 'TLS members come first, in priority order',
    discovery: { domain: 'example.org', name: '', insecure: true },
    want: ['https://a.example.org:2380', 'https://b.example.org:2379', 'http://plain.example.org:2379'],
    said: [],
  },
  {
    name: 'without insecure discovery, plaintext endpoints are reported and skipped',
    discovery: { domain: 'example.org', name: '', insecure: false },
    want: ['https://a.example.org:2380', 'https://b.example.org:2379'],
    said: ['ignoring discovered insecure endpoint "http://plain.example.org:2379"'],
  },
  {
    name: 'a service name that only one of the two services has',
    discovery: { domain: 'example.org', name: 'blue', insecure: true },
    want: ['http://blue.example.org:1'],
    said: [],
  },
  {
    name: 'no lookup is made without a domain',
    discovery: { domain: '', name: '', insecure: true },
    want: [],
    said: [],
  },
]
for (const { name, discovery, want, said } of rows) {
  test(`discovery: ${name}`, async () => {
    const lines: string[] = []
    assert.deepEqual(await discoverEndpoints(discovery, (line) => lines.push(line), resolve), want)
    assert.deepEqual(lines, said)
  })
}

test('discovery: if both lookups fail, the error names both services', async () => {
  const asked = discoverEndpoints({ domain: 'nowhere', name: '', insecure: true }, () => {}, resolve)
  await assert.rejects(asked, (error) => {
    return (
      error instanceof Failure && /_etcd-client-ssl._tcp.nowhere and .*_etcd-client._tcp.nowhere/.test(error.message)
    )
  })
})
