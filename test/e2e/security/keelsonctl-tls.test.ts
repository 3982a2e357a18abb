/** keelsonctl against a member that requires client certificates, for both gRPC and its metrics page. */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { get } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import type { Finding } from '../../../src/operations/doctor/finding.ts'
import { replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { freePorts } from '../../support/free-port.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const program = fileURLToPath(new URL('../../../dist/cli/keelsonctl.js', import.meta.url))
const dayMs = 24 * 3600 * 1000

test('doctor and top over TLS: expiring certificates are reported, and the metrics page is read', async () => {
  await using directory = await temporaryDirectory()
  const { path } = directory
  const authority = new TestCa('authority', 40 * dayMs)
  const inDays = (days: number) => new Date(Date.now() + (days + 0.5) * dayMs)
  const ca = await replaceFile(join(path, 'ca.pem'), authority.cert)
  const shown = authority.issue({ cn: 'server', hosts: ['127.0.0.1'], notAfter: inDays(3) })
  const server = await writePair(path, 'server', shown)
  const own = await writePair(path, 'own', authority.issue({ cn: 'operator', notAfter: inDays(15) }))
  const [port = 0] = await freePorts(1)
  await using _ = await KeelsonProcess.start({
    dataDir: join(path, 'data'),
    port,
    args: [
      `--listen-client-urls=https://127.0.0.1:${port}`,
      `--advertise-client-urls=https://127.0.0.1:${port}`,
      `--cert-file=${server.cert}`,
      `--key-file=${server.key}`,
      `--trusted-ca-file=${ca}`,
      '--client-cert-auth',
    ],
  })
  const run = (endpoint: string, ...args: readonly string[]) => {
    const tls = [`--cacert=${ca}`, `--cert=${own.cert}`, `--key=${own.key}`]
    const words = [program, '--endpoints', endpoint, ...tls, '--dial-timeout=60s', '--command-timeout=60s', ...args]
    return spawnSync(process.execPath, words, { encoding: 'utf8', env: minimalEnv })
  }
  // Without a scheme, the TLS flags imply https.
  const { stdout, stderr, status } = run(`127.0.0.1:${port}`, 'doctor', '-w', 'json')
  assert.equal(status, 2, stderr)
  const findings: readonly Finding[] = JSON.parse(stdout).findings
  assert.deepEqual(
    findings.filter(({ check }) => check === 'certificates').map(({ severity, finding }) => [severity, finding]),
    [
      ['critical', `the certificate of 127.0.0.1:${port} (server) expires in 3 days`],
      ['warning', `the certificate of ${own.cert} (CN=operator) expires in 15 days`],
    ],
  )
  const top = JSON.parse(run(`https://127.0.0.1:${port}`, 'top', '--once', '--interval=2s', '-w', 'json').stdout)
  assert.equal(top.members[0].role, 'leader')
  assert.ok(top.members[0].residentBytes > 0, 'the metrics page was read')
  const client = { ca: authority.cert, cert: await readFile(own.cert), key: await readFile(own.key) }
  const page = await new Promise<string>((resolve, reject) => {
    const asked = get(`https://127.0.0.1:${port}/metrics`, { ...client, agent: false }, (answer) => {
      resolve(text(answer))
    })
    asked.on('error', reject)
  })
  const expiry = /^keelson_tls_certificate_not_after_seconds\{file="(.*)"\} (\d+)$/m.exec(page)
  assert.equal(expiry?.[1], server.cert)
  const { validFrom, validTo } = new X509Certificate(shown.cert)
  assert.equal(Number(expiry?.[2]) * 1000, Date.parse(validTo))
  assert.ok(page.includes(`_not_before_seconds{file="${server.cert}"} ${Date.parse(validFrom) / 1000}\n`))
})
