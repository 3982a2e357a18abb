import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { test } from 'node:test'
import { issueKeyPair } from './x509.ts'

test('a certificate has exactly the given name, and that of its issuer', async () => {
  const validity = { notBefore: new Date(0), notAfter: new Date(1e12) }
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
