import assert from 'node:assert/strict'
import fs, { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { ca, toPem } from '../../../test/support/issue-certificate.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { parseCertificate } from './certificate.ts'
import { readSystemTrust, systemTrustStore } from './system-trust.ts'

test("the system's CAs are the first readable bundle and every file in its directories", (t) => {
  const root = testDirectory(t)
  const at = (name: string): string => join(root, name)
  const names = [
    'bundle',
    'second-bundle',
    'certs/any-name',
    'certs/..data/mounted',
    'certs/nested/ca',
    'pki/ca',
    'own/ca',
  ]
  const certificates = names.map((name) => {
    const issued = ca()
    mkdirSync(dirname(at(name)), { recursive: true })
    writeFileSync(at(name), toPem([issued]))
    return { name, parsed: parseCertificate(issued.encoded) }
  })
  symlinkSync('..data/mounted', at('certs/mounted'))
  symlinkSync('./missing', at('certs/dangling'))
  symlinkSync('./loop', at('certs/loop'))
  const locations = {
    bundles: ['missing', 'certs', 'bundle', 'second-bundle'].map(at),
    directories: ['certs', 'missing', 'bundle', 'pki'].map(at),
  }
  const trustedWith = (env: NodeJS.ProcessEnv): string[] => {
    const store = readSystemTrust(locations, env)
    return certificates.filter(({ parsed }) => store.has(parsed)).map(({ name }) => name)
  }
  const inDirectories = ['certs/any-name', 'certs/..data/mounted', 'pki/ca']
  assert.deepEqual(trustedWith({}), ['bundle', ...inDirectories])
  assert.deepEqual(trustedWith({ SSL_CERT_FILE: at('own/ca') }), [...inDirectories, 'own/ca'])
  assert.deepEqual(trustedWith({ SSL_CERT_DIR: `${at('missing')}:${at('own')}` }), ['bundle', 'own/ca'])
  assert.ok(readSystemTrust(locations, { SSL_CERT_FILE: at('missing'), SSL_CERT_DIR: at('missing') }).isEmpty)

  writeFileSync(at('pki/ca'), toPem([ca()]), { flag: 'a', encoding: 'utf16le' })
  assert.deepEqual(trustedWith({}), ['bundle', ...inDirectories.slice(0, 2)])
  assert.throws(() => trustedWith({ NODE_EXTRA_CA_CERTS: at('pki/ca') }), /the CA file .*ca .* mixes encodings/)
})

test("the system's CAs are read again after a lack of descriptors, and then only once", (t) => {
  const failing = t.mock.method(fs, 'readdirSync', () => {
    throw Object.assign(new Error('too many open files'), { code: 'EMFILE' })
  })
  syncBuiltinESMExports()
  const duringShortage = systemTrustStore()
  failing.mock.restore()
  syncBuiltinESMExports()
  assert.deepEqual([duringShortage.isEmpty, systemTrustStore().isEmpty], [true, false])
  assert.equal(systemTrustStore(), systemTrustStore())
})
