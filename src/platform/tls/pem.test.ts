import assert from 'node:assert/strict'
import { generateKeyPairSync, X509Certificate } from 'node:crypto'
import { test } from 'node:test'
import { createSecureContext } from 'node:tls'
import { TestCa } from '../../../test/support/certificates.ts'
import { certificatesIn, normalizePem, pemProblem } from './pem.ts'
import { TrustStore } from './trust-store.ts'

const one = new TestCa('one')
const two = new TestCa('two')
const pair = two.issue()
const encrypted = generateKeyPairSync('ed25519', {
  publicKeyEncoding: { type: 'spki', format: 'pem' },
  privateKeyEncoding: { type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'x' },
})
const pkcs12 = Buffer.from('3082000002010330820000', 'hex')

const rows = [
  { name: 'a certificate', file: pair.cert, kind: 'certificate', want: undefined },
  { name: 'a key', file: pair.key, kind: 'private key', want: undefined },
  { name: 'certificate and key in one file', file: pair.cert + pair.key, kind: 'private key', want: undefined },
  { name: 'half a key', file: pair.cert + pair.key.slice(0, 60), kind: 'private key', want: 'is truncated' },
  { name: 'nothing', file: '', kind: 'private key', want: 'is empty, where a private key in PEM belongs' },
  {
    name: 'the certificate instead of the key',
    file: pair.cert,
    kind: 'private key',
    want: 'holds a certificate, where a private key belongs',
  },
  {
    name: 'a public key',
    file: encrypted.publicKey,
    kind: 'certificate',
    want: 'holds a public key, where a certificate belongs',
  },
  {
    name: 'a key with a passphrase',
    file: encrypted.privateKey,
    kind: 'private key',
    want: 'holds a private key with a passphrase: save it without one (openssl pkey -in FILE -out NEW)',
  },
  {
    name: 'DER',
    file: new X509Certificate(pair.cert).raw,
    kind: 'certificate',
    want: 'is in DER, where a certificate in PEM belongs',
  },
  { name: 'PKCS#12', file: pkcs12, kind: 'certificate', want: 'is a PKCS#12 file, where a certificate in PEM belongs' },
  {
    name: 'UTF-16',
    file: Buffer.from(`\ufeff${pair.cert}`, 'utf16le'),
    kind: 'certificate',
    want: undefined,
  },
] as const
for (const { name, file, kind, want } of rows) {
  test(`a file for a ${kind}: ${name}`, () => assert.equal(pemProblem(Buffer.from(file), kind), want))
}

test('OpenSSL reads every block of concatenated files, with or without newlines and byte order marks', () => {
  for (const between of ['', '\n', '\r\n', '\ufeff', ' ']) {
    const joined = normalizePem(Buffer.from(`\ufeff${one.cert.trim()}${between}${two.cert}`))
    // Node accepts any list of CAs and does not report the ones that it failed to read.
    const blocks = joined.toString('latin1').split(/^(?=-----BEGIN )/m)
    const names = blocks.slice(-2).map((block) => new X509Certificate(block).subject)
    assert.deepEqual(names, ['CN=one', 'CN=two'], JSON.stringify(between))
    createSecureContext({ ca: joined })
  }
  const whole = Buffer.from(`${one.cert}\n${two.cert}`)
  assert.deepEqual(normalizePem(whole), whole)
})

const edits: Record<string, (pem: string) => string> = {
  'blank lines': (pem) => pem.replaceAll('\n', '\n\n'),
  'blank lines with CRLF': (pem) => pem.replaceAll('\n', '\r\n \r\n'),
  indentation: (pem) => pem.replace(/^/gm, '    '),
  'spaces for line breaks': (pem) => pem.replaceAll('\n', ' '),
  'a header': (pem) => pem.replace('-----\n', '-----\nComment: my-cert\n\n'),
}
for (const [name, edit] of Object.entries(edits)) {
  test(`OpenSSL reads blocks that contain ${name}`, () => {
    const read = (pem: string) => normalizePem(Buffer.from(edit(pem)))
    createSecureContext({ cert: read(pair.cert), key: read(pair.key) })
    assert.deepEqual(new X509Certificate(read(pair.cert)).raw, new X509Certificate(pair.cert).raw)
  })
}

const utf16 = (text: string) => Buffer.from(text, 'utf16le')

test('a comment in any encoding hides no block', () => {
  const comments = [
    Buffer.from('# M\xfcller\n', 'latin1'),
    Buffer.from('2320935c8b9e0a', 'hex'), // Shift JIS
    utf16('# Müller\r\n'),
    utf16('\ufeff# Müller\r\n'),
  ]
  for (const comment of comments) {
    const file = Buffer.concat([
      Buffer.from('\n'),
      comment,
      Buffer.from(pair.cert),
      comment,
      Buffer.from(two.cert),
      comment,
    ])
    assert.equal(pemProblem(file, 'certificate'), undefined)
    assert.equal(certificatesIn(normalizePem(file)).length, 2)
    createSecureContext({
      cert: normalizePem(file),
      key: normalizePem(Buffer.concat([Buffer.from(pair.key), comment])),
    })
  }
})

test('a file with a block in another encoding is rejected, and never read in part', () => {
  const files = [
    [utf16(one.cert)],
    [utf16('\ufeff# A comment\r\n'), Buffer.from(one.cert)],
    [Buffer.from(one.cert), utf16(two.cert)],
    [Buffer.from(one.cert), utf16(`\ufeff${two.cert}`)],
    [utf16(`\ufeff${one.cert}`), Buffer.from(two.cert)],
    [utf16(`\ufeff${one.cert}`), utf16(`\ufeff${two.cert}`).swap16()],
  ].map((parts) => Buffer.concat(parts))
  for (const file of files) {
    assert.match(pemProblem(file, 'certificate') ?? '', /mixes encodings: save all of it as UTF-8$/)
    assert.throws(() => new TrustStore(file), /mixes encodings/)
  }
})

test('a file with invalid bytes in a block is rejected, and never read in part', () => {
  // An editor has indented a line with a no-break space, and saved the file as Latin-1.
  const file = Buffer.from(one.cert + two.cert.replace('\n', '\n\xa0'), 'latin1')
  assert.match(pemProblem(file, 'certificate') ?? '', /^has invalid bytes in the block at line \d+/)
  assert.throws(() => normalizePem(file), /invalid bytes/)
})

test('a certificate that is commented out is not trusted', () => {
  const file = Buffer.from(one.cert.replace(/.+/g, '# $&'))
  for (const pem of [file, normalizePem(file)]) assert.ok(new TrustStore(pem).isEmpty)
})
