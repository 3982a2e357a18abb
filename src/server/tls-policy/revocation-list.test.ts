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
  const one = authority.issue()
  const two = authority.issue()
  const three = authority.issue()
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
  assert.throws(() => parseRevocationList(Buffer.from('nonsense')), /it holds something else, where a revocation list/)
  assert.throws(() => parseRevocationList(Buffer.alloc(0)), /it is empty/)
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
    assert.throws(() => parseRevocationList(file), /the list at byte 0 is damaged/)
})

const begin = '-----BEGIN X509 CRL-----\n'
const end = '-----END X509 CRL-----\n'
const issuer = new TestCa('a')
const derOf = (serial: string) => issuer.revoke([serial]).toString('latin1')
const base64Of = (serial: string) => btoa(derOf(serial)).replace(/.{1,64}/g, '$&\n')
const first = begin + base64Of('10') + end
const second = begin + base64Of('11') + end
const serialsIn = (file: string) => [...parseRevocationList(Buffer.from(file, 'latin1'))]

const complete: Record<string, string> = {
  'no newline between them': first.trim() + second,
  'a certificate between them': first + issuer.cert + second,
  'a comment that names a marker': `# starts with ${begin}${first}${second}# starts with ${begin}`,
  'a fingerprint': `${'a1'.repeat(32)}\n${first}${second}`,
  'repeated markers': begin + first + end + second,
  'a third list that is commented out': first + (begin + base64Of('12') + end).replace(/.+/g, '# $&') + second,
  'no markers between them': begin + base64Of('10') + base64Of('11') + end,
  'no markers at all': base64Of('10') + base64Of('11'),
  'a newline between lists in DER': `${derOf('10')}\r\n${derOf('11')}\n0 more to come\n`,
  'PEM after DER': derOf('10') + second,
  'the label CRL': first + second.replaceAll('X509 CRL', 'CRL'),
  'the label of a certificate': first + second.replaceAll('X509 CRL', 'CERTIFICATE'),
  'a long path': `${first}==> pki/production/intermediate/clients/revocation/lists/current/list.pem <==\n${second}`,
  'a ruler and a checksum': `${first}-----\n${btoa('a checksum'.repeat(6))}\n${second}`,
  'the text form of a list before it': `${first}Serial Number: 11\n  Revocation Date: Jan 1\n${second}`,
  'UTF-16 encoding': Buffer.from(`\ufeff${first}${second}`, 'utf16le').toString('latin1'),
  'a comment in Latin-1': `# M\xfcller\n${first}${second}`,
  'markers around only one': first + base64Of('11'),
  'DER encoding': derOf('10') + derOf('11'),
}
for (const [name, file] of Object.entries(complete))
  test(`both lists are read from a file with ${name}`, () => assert.deepEqual(serialsIn(file), ['10', '11']))

const secondLine = first.split('\n').length
const damaged: Record<string, readonly [file: string, line: number]> = {
  'lacks its END line': [first.replace(end, '') + second, 1],
  'lacks its BEGIN line': [first + second.replace(begin, ''), secondLine],
  'has markers with four dashes': [first + second.replaceAll('-----', '----'), secondLine + 1],
  'is quoted': [first + second.replace(/.+/g, '> $&'), secondLine],
  'continues with the end of another list': [`${begin}${base64Of('10')}q83v\n${end}`, 1],
  'is cut in its BEGIN line': [first + second.slice(0, 14), secondLine],
  'is cut in its first line': [`${first.slice(0, 30)}\n${second}`, 1],
  'follows a field name': [`${first}crl: ${btoa(derOf('11'))}`, secondLine],
  'is in hex after a note': [`${first}second:\n${issuer.revoke(['11']).toString('hex')}`, secondLine + 1],
  'is encoded twice': [first + btoa(second), secondLine],
  'is only described': [`${first}Serial Number: 11\n  Revocation Date: Jan 1\n`, secondLine],
  'is inside another structure': [
    `${first}-----BEGIN PKCS7-----\n${btoa(`\xa1\x80${derOf('11')}`)}\n-----END PKCS7-----`,
    secondLine,
  ],
  'is in DER next to one in PEM': [`${first}${derOf('11').replaceAll('\n', '')}`, secondLine],
}
for (const [name, [file, line]] of Object.entries(damaged)) {
  test(`a file is rejected if one list ${name}`, () =>
    assert.throws(() => serialsIn(file), new RegExp(`the list at line ${line} is damaged`)))
}

test('a file is rejected if one list is in another encoding', () => {
  const utf16 = (text: string) => Buffer.from(text, 'utf16le').toString('latin1')
  for (const list of [second, base64Of('11'), issuer.revoke(['11']).toString('hex')])
    for (const file of [first + utf16(list), utf16(`\ufeff${first}`) + list])
      assert.throws(() => serialsIn(file), /mixes encodings/)
  assert.throws(() => serialsIn(utf16(`\ufeff${first}`) + derOf('11')), /the list at byte \d+ is damaged/)
})

test('no combination of encodings, separators and a truncated neighbor hides a list', () => {
  const encode = (serial: string) => [
    derOf(serial),
    base64Of(serial),
    issuer.revoke([serial]).toString('hex'),
    begin + base64Of(serial) + end,
  ]
  const heads = encode('10').flatMap((head) => [0, 1, 2, 7, 30, 90].map((cut) => head.slice(0, head.length - cut)))
  const tails = encode('11').flatMap((tail) =>
    ['', '\n', '\0', ',', 'next', '\n# next\n', '\xef\xbb\xbf'].map((gap) => gap + tail),
  )
  for (const file of heads.flatMap((head) => tails.map((tail) => head + tail))) {
    let outcome: string
    try {
      outcome = serialsIn(file).join()
    } catch (error) {
      outcome = String(error)
    }
    assert.match(outcome, /^10,11$|the list at (line|byte) \d|mixes encodings/, JSON.stringify(file))
  }
})
