import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { test } from 'node:test'
import { issueKeyPair } from './x509.ts'

const validity = { notBefore: new Date(0), notAfter: new Date(1e12) }

test('a certificate has exactly the given name, and that of its issuer', async () => {
  const issuer = await issueKeyPair({ subject: { CN: '"A\\B", Inc.' }, purposes: ['authority'], ...validity })
  for (const CN of [
    '"root"',
    'CORP\\shop',
    'ro\\6ft',
    '#0c04726f6f74',
    'a,CN=root',
    ' root ',
    '\ufeffroot',
    'Jörg 🔑',
  ]) {
    const { cert } = await issueKeyPair({ subject: { CN }, purposes: ['client'], issuer, ...validity })
    const issued = new X509Certificate(cert)
    assert.equal(issued.toLegacyObject().subject.CN, CN)
    assert.ok(issued.checkIssued(new X509Certificate(issuer.cert)))
  }
})

test("a CA's name is a PrintableString, as in the certificates that release 0.5 issues from it after a rollback", async () => {
  const CN = 'keelson peer authority 0a1b2c3d'
  const { cert } = await issueKeyPair({ subject: { CN }, purposes: ['authority'], ...validity })
  const printableStringTag = 0x13
  assert.ok(new X509Certificate(cert).raw.includes(Buffer.from([printableStringTag, CN.length, ...Buffer.from(CN)])))
})
