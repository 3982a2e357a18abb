/** The question that a member without peer links asks at another member's client port. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realClock } from '../../../src/platform/io/clock.ts'
import { silentLogger } from '../../../src/platform/telemetry/log.ts'
import { createAskClientPort } from '../../../src/server/app/ask-client-port.ts'
import { openPortTls, type PortTls } from '../../../src/server/tls-policy/client-tls.ts'
import { replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { startCluster } from '../../support/cluster.ts'
import { pollUntil } from '../../support/eventually.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

test('a member with mutual TLS tells a peer whether it serves, but responds for no other member', async () => {
  await using directory = await temporaryDirectory()
  const authority = new TestCa('ca')
  const ca = await replaceFile(`${directory.path}/ca.pem`, authority.cert)
  const pair = await writePair(directory.path, 'member', authority.issue({ hosts: ['127.0.0.1', 'localhost'] }))
  const args = ['--client-cert-auth', `--trusted-ca-file=${ca}`]
  await using cluster = await startCluster({ members: 2, tls: { ca, ...pair, client: pair }, args })
  const port: PortTls = {
    files: {
      certFile: pair.cert,
      keyFile: pair.key,
      trustedCaFile: ca,
      clientCertAuth: true,
      clientCertFile: '',
      clientKeyFile: '',
      crlFile: '',
      allowedHostnames: [],
      allowedCns: [],
      autoTls: false,
      skipClientSanVerification: false,
    },
    limits: { minVersion: 'TLSv1.2', maxVersion: undefined, cipherSuites: [], selfSignedValidityYears: 1 },
    selfSigned: { directory: directory.path, hosts: [] },
  }
  const ask = createAskClientPort(await openPortTls(port, { clock: realClock, log: silentLogger }))
  const asked = cluster.member(0)
  const other = cluster.member(1)
  const clusterId = (await asked.status()).header?.clusterId ?? assert.fail()
  const serves = async (): Promise<boolean> => (await ask(asked.clientUrl, clusterId, asked.id)).serves

  await pollUntil('the member serves', serves)
  assert.equal((await ask(asked.clientUrl, clusterId, asked.id)).oldestRevision, 1)
  await assert.rejects(ask(asked.clientUrl, clusterId, other.id), /status 404/)
  await assert.rejects(ask(asked.clientUrl, clusterId + 1n, asked.id), /status 404/)
  other.pause()
  await assert.rejects(ask(other.clientUrl, clusterId, other.id), /did not respond in time/)
  await pollUntil('the member has lost its quorum', async () => !(await serves()))
})
