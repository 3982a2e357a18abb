import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { test } from 'node:test'
import { ca, type Issued, leaf, toPem } from '../../../test/support/issue-certificate.ts'
import { checkMlDsa } from './ml-dsa.ts'

const withMlDsa = { keys: generateKeyPairSync('ml-dsa-44') }
const root = ca(undefined, withMlDsa)
const pemOf = (...chain: Issued[]): Buffer => Buffer.from(toPem(chain))

test('a certificate that is signed with ML-DSA is rejected for a client port, and accepted for a peer port', () => {
  assert.throws(() => checkMlDsa(pemOf(leaf(root)), true, undefined), /signed it with ML-DSA/)
  checkMlDsa(pemOf(leaf(root)), false, undefined)
})

test('a client port may have an ML-DSA key and an ML-DSA root, unless TLS 1.3 is off', () => {
  const issuing = ca(root)
  const pem = pemOf(leaf(issuing, withMlDsa), issuing)
  checkMlDsa(pem, true, undefined)
  assert.throws(() => checkMlDsa(pem, true, 'TLSv1.2'), /needs TLS 1.3/)
})
