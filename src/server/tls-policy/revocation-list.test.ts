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
    assert.throws(() => parseRevocationList(file), /x509: malformed/)
})

const [begin, end] = ['-----BEGIN X509 CRL-----\n', '-----END X509 CRL-----\n']
const issuer = new TestCa('a')
const derOf = (serial: string) => issuer.revoke([serial]).toString('latin1')
const base64Of = (serial: string) => btoa(derOf(serial)).replace(/.{1,64}/g, '$&\n')
const [first, second] = [begin + base64Of('10') + end, begin + base64Of('11') + end]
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
  'DER encoding': derOf('10') + derOf('11'),
}
for (const [name, file] of Object.entries(complete))
  test(`both lists are read from a file with ${name}`, () => assert.deepEqual(serialsIn(file), ['10', '11']))

const secondLine = first.split('\n').length
const damaged: Record<string, readonly [file: string, line: number]> = {
  'lacks its END line': [first.replace(end, '') + second, 2],
  'lacks its BEGIN line': [first + second.replace(begin, ''), secondLine],
  'lacks both markers': [first + base64Of('11'), secondLine],
  'has markers with four dashes': [first + second.replaceAll('-----', '----'), secondLine + 1],
  'is quoted': [first + second.replace(/.+/g, '> $&'), secondLine + 1],
  'continues with the end of another list': [`${begin}${base64Of('10')}AAAA\n${end}`, 1],
  'is cut in its BEGIN line': [first + second.slice(0, 14), secondLine],
  'is in UTF-16': [first + Buffer.from(second, 'utf16le').toString('latin1'), secondLine + 1],
  'is in DER next to one in PEM': [`${first}${derOf('11').replaceAll('\n', '')}`, secondLine],
}
for (const [name, [file, line]] of Object.entries(damaged)) {
  test(`a file is rejected if one list ${name}`, () =>
    assert.throws(() => serialsIn(file), new RegExp(`the list at line ${line} is damaged`)))
}
