/** The verdicts on whole certificate shapes are in test/tls, where they are compared with etcd's. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  altNames,
  ca,
  dns,
  email,
  type Issued,
  ip,
  leaf,
  nameOf,
  permits,
  policies,
  toPem,
  uri,
} from '../../../test/support/issue-certificate.ts'
import { CertificateError } from './der.ts'
import { TrustStore } from './trust-store.ts'
import { verifyChain } from './verify-chain.ts'

test('no change to one byte of a chain is accepted, and none causes another kind of error', () => {
  const root = ca()
  const middle = ca(root, { extensions: [permits(dns('test'), email('a@test'), ip(0, 0, 0, 0, 0, 0, 0, 0))] })
  const names = altNames(dns('a.test'), uri('spiffe://test/a'), email('a@test'), ip(10, 0, 0, 1))
  const chain = [leaf(middle, { extensions: [names, policies('1.2.3')] }).encoded, middle.encoded]
  const options = { anchors: new TrustStore(toPem([root])), nowMs: Date.now() }
  verifyChain(chain, options)
  for (const [position, original] of chain.entries()) {
    for (const [offset, byte] of original.entries()) {
      for (const flipped of [0x01, 0x80]) {
        const changed = Buffer.from(original).fill(byte ^ flipped, offset, offset + 1)
        const where = `byte ${offset} of ${original.toString('base64')}`
        assert.throws(() => verifyChain(chain.with(position, changed), options), CertificateError, where)
      }
    }
  }
})

test('a chain that was just accepted is rejected once it expires, or its CA is replaced by one of the same name', () => {
  const root = ca()
  const chain = [leaf(root).encoded]
  const options = { anchors: new TrustStore(toPem([root])), nowMs: Date.now() }
  const [{ notAfterMs }] = verifyChain(chain, options)
  assert.throws(() => verifyChain(chain, { ...options, nowMs: notAfterMs + 1 }), /has expired/)
  const anchors = new TrustStore(toPem([ca(undefined, { name: root.name })]))
  for (let i = 0; i < 2; i++) assert.throws(() => verifyChain(chain, { ...options, anchors }), /verification failure/)
})

test('a certificate is parsed once, until other certificates fill the cache', () => {
  const root = ca()
  const options = { anchors: new TrustStore(toPem([root])), nowMs: Date.now() }
  const parse = ({ encoded }: Issued) => verifyChain([Buffer.from(encoded)], options)[0]
  const client = leaf(root)
  const first = parse(client)
  assert.equal(parse(client), first)
  const extensions = [altNames(...Array.from({ length: 2000 }, (_, i) => dns(`host-${i}.test`)))]
  for (let i = 0; i < 5; i++) parse(leaf(root, { extensions }))
  assert.notEqual(parse(client), first)
})

test('the search gives up on a chain that is built to be expensive', () => {
  const name = nameOf('same')
  const candidates = Array.from({ length: 101 }, () => ca(undefined, { name }))
  const presented = [leaf(ca(undefined, { name })), ...candidates].map(({ encoded }) => encoded)
  assert.throws(() => verifyChain(presented, { anchors: new TrustStore(''), nowMs: Date.now() }), /attempts limit/)
})

test('a valid path is rejected if Go exhausts its signature checks in a loop before it finds that path', () => {
  const root = ca()
  const middle = ca(root)
  const { name, keys } = middle
  const copies = [[], [altNames(dns('a.test'))]].map((extensions) => ca(undefined, { name, keys, extensions }))
  const verify = (...others: Issued[]) =>
    verifyChain(
      [leaf(middle), ...others].map(({ encoded }) => encoded),
      { anchors: new TrustStore(toPem([root])), nowMs: Date.now() },
    )
  verify(middle, ...copies)
  assert.throws(() => verify(...copies, middle), /attempts limit/)
})

test('an IPv6 address matches in any spelling', () => {
  const certificate = leaf(undefined, { extensions: [altNames(ip(0xfd, ...Array(14).fill(0), 0x0a))] })
  const options = { anchors: new TrustStore(toPem([certificate])), nowMs: Date.now() }
  const verifyFor = (serverHost: string) => verifyChain([certificate.encoded], { ...options, serverHost })
  for (const host of ['fd00::a', '[FD00:0::000A]']) verifyFor(host)
  assert.throws(() => verifyFor('fd00::b'), /valid for fd00::a, not fd00::b/)
})

test('a trust store skips a certificate that Go cannot parse, and says why', () => {
  const store = new TrustStore(toPem([ca(undefined, { serial: Buffer.of(0x80, 1) }), ca()]))
  assert.deepEqual([store.isEmpty, store.skipped], [false, ['x509: negative serial number']])
})
