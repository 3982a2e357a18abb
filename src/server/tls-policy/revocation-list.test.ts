import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { test } from 'node:test'
import { type Pair, TestCa } from '../../../test/support/certificates.ts'
import { checkRevocation, parseRevocationList } from './revocation-list.ts'

function shown(...pairs: Pair[]): { serial: bigint }[] {
  return pairs.map(({ cert }) => ({ serial: BigInt(`0x${new X509Certificate(cert).serialNumber}`) }))
}

test('a certificate is revoked if it or an issuer is listed, in DER, PEM or concatenated PEM', () => {
  const authority = new TestCa('a')
  const [one, two, three] = [authority.issue(), authority.issue(), authority.issue()]
  const lists = [authority.revoke([one.serial]), authority.revoke([two.serial])]
  const pem = lists.map(
    (der) => `-----BEGIN X509 CRL-----\r\nProc-Type: 4,CRL\r\n\r\n${der.toString('base64')}\r\n-----END X509 CRL-----`,
  )
  const [first = Buffer.alloc(0)] = lists

  const der = parseRevocationList(first)
  assert.match(checkRevocation(shown(one), der) ?? '', /^transport: certificate serial [0-9a-f]+ revoked$/)
  assert.equal(checkRevocation(shown(two), der), undefined)
  assert.equal(checkRevocation(shown(three, two), der), undefined)
  assert.notEqual(checkRevocation(shown(three, one), der), undefined)

  const both = parseRevocationList(Buffer.from(`two lists\n${pem.join('\n')}\n`))
  assert.deepEqual(
    [one, two, three].map((pair) => checkRevocation(shown(pair), both) !== undefined),
    [true, true, false],
  )

  assert.throws(() => parseRevocationList(Buffer.from(authority.cert)), /no X509 CRL in it/)
  assert.throws(() => parseRevocationList(Buffer.from('nonsense')))
})

test('a list may be empty, have thousands of entries, end with a newline, or be saved as text', () => {
  const authority = new TestCa('a')
  for (const length of [0, 5000]) {
    const serials = Array.from({ length }, (_, i) => (0x1000 + i).toString(16))
    const file = Buffer.concat([authority.revoke(serials), Buffer.from('\n')])
    for (const encoding of ['latin1', 'base64', 'hex'] as const)
      assert.deepEqual([...parseRevocationList(Buffer.from(file.toString(encoding), 'latin1'))], serials)
  }
})

test('a certificate or a truncated list is not taken for an empty list', () => {
  const authority = new TestCa('a')
  for (const file of [new X509Certificate(authority.cert).raw, authority.revoke(['10']).subarray(0, -1)])
    assert.throws(() => parseRevocationList(file), /x509: malformed/)
})
