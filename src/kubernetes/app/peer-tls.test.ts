import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { createServer } from 'node:tls'
import { replaceFile, TestCa } from '../../../test/support/certificates.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { silentLogger } from '../../platform/telemetry/log.ts'
import { connectTls } from '../../platform/tls/connect.ts'
import { peerTls } from './peer-tls.ts'

test('the controller connects with files that appear after its start, and during and after their renewal', async (t) => {
  const host = '127.0.0.1'
  const directory = testDirectory(t)
  const files = { caFile: join(directory, 'ca'), certFile: join(directory, 'cert'), keyFile: join(directory, 'key') }
  const tls = peerTls(
    { peerUrl: `https://${host}`, peerTls: files, certificates: undefined },
    () => undefined,
    silentLogger,
  )
  assert.ok(tls)
  assert.throws(() => tls.client(), /--peer-trusted-ca-file .* cannot be read/)

  const member = createServer({ requestCert: true }, (socket) =>
    socket.end(String(socket.getPeerCertificate().subject.CN)),
  )
  t.after(() => member.close())
  await once(member.listen(0, host), 'listening')
  const { port } = member.address() as AddressInfo
  const readPresentedName = async () => text(await connectTls({ ...tls.client(), host, port }))
  for (const cn of ['old', 'new']) {
    const authority = new TestCa(`${cn} CA`)
    const { cert, key } = authority.issue({ cn, hosts: [host] })
    await replaceFile(files.caFile, authority.cert)
    await replaceFile(files.certFile, cert)
    if (cn === 'new') assert.equal(await readPresentedName(), 'old')
    await replaceFile(files.keyFile, key)
    member.setSecureContext({ ca: authority.cert, cert, key })
    assert.equal(await readPresentedName(), cn)
  }
})
