import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { replaceFile, TestCa, writePair } from '../../../test/support/certificates.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { type ClientFiles, watchClientFiles } from './client-files.ts'

const authority = new TestCa('files')
const old = authority.issue()
const renewed = authority.issue()

async function watch(t: TestContext, check?: ClientFiles['check'], bundle = authority.cert) {
  const directory = testDirectory(t)
  const ca = await replaceFile(join(directory, 'ca.pem'), bundle)
  const { cert, key } = await writePair(directory, 'client', old)
  const warnings: string[] = []
  const tls = watchClientFiles({
    ca: { flag: '--cacert', path: ca },
    cert: { flag: '--cert', path: cert },
    key: { flag: '--key', path: key },
    log: { info: () => {}, warn: (_, { error }) => warnings.push(String(error)) },
    check,
  })
  return { directory, ca, cert, key, tls, warnings }
}

test('the previous files stay in use until a renewal is complete', async (t) => {
  const { ca, cert, key, tls, warnings } = await watch(t)
  const steps = [
    [() => replaceFile(cert, renewed.cert), /--cert .* and --key .* cannot be used/],
    [() => replaceFile(ca, authority.cert.slice(0, 100)), /--cacert .* is truncated/],
    [() => replaceFile(ca, old.cert + authority.cert.slice(0, -10)), /--cacert .* is truncated/],
    [() => rm(key), /--key .* cannot be read/],
  ] as const
  for (const [change, warning] of steps) {
    await change()
    assert.deepEqual([tls.ca, tls.cert, tls.key].map(String), [authority.cert, old.cert, old.key])
    assert.match(warnings.splice(0).join(), warning)
  }
  await replaceFile(ca, authority.cert)
  await replaceFile(key, renewed.key)
  assert.deepEqual([tls.cert, tls.key].map(String), [renewed.cert, renewed.key])
})

test('a renewal between two synchronous reads does not mix the pairs', async (t) => {
  const { cert, key, tls } = await watch(t)
  assert.equal(String(tls.cert), old.cert)
  writeFileSync(cert, renewed.cert)
  writeFileSync(key, renewed.key)
  assert.equal(String(tls.key), old.key)
})

test("renewed files must pass the owner's check too", async (t) => {
  const { directory, tls, warnings } = await watch(t, ({ cert }) => assert.equal(String(cert), old.cert))
  await writePair(directory, 'client', renewed)
  assert.deepEqual([String(tls.cert), warnings.length], [old.cert, 1])
})

test('a bundle that has always ended inside a block does not prevent a renewal', async (t) => {
  const { directory, tls, warnings } = await watch(t, undefined, authority.cert + old.cert.slice(0, 100))
  await writePair(directory, 'client', renewed)
  assert.deepEqual([String(tls.cert), warnings], [renewed.cert, []])
})
