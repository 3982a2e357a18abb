/** Programs that run for longer than their certificates last. */
import { join } from 'node:path'
import { test } from 'node:test'
import { Client, readTlsFiles } from '../../../src/client/index.ts'
import { replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { eventually, eventuallyWhileRunning } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { LoggedProcess } from '../../support/logged-process.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { TcpProxy } from '../../support/peer/proxy.ts'
import { keelsonctlProgram, runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const patient = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }

test('a client, a proxy, a mirror, an archiver and a replica reconnect after the CA and all certificates are replaced', {
  skip: fullFormOnly,
}, async (t) => {
  const directory = testDirectory(t)
  const issueFiles = async (authority: TestCa) => ({
    ca: await replaceFile(join(directory, 'ca.pem'), authority.cert),
    ...(await writePair(directory, 'pair', authority.issue({ cn: null, hosts: ['127.0.0.1'] }))),
  })
  const { ca, cert, key } = await issueFiles(new TestCa('old'))
  const flags = (prefix = '') => [`--${prefix}cacert=${ca}`, `--${prefix}cert=${cert}`, `--${prefix}key=${key}`]
  // All connections pass through the relay, so that the test can break them.
  const relay = await TcpProxy.start({ path: join(directory, 'not-yet') })
  t.after(() => relay.close())
  const url = `https://127.0.0.1:${relay.port}`
  await using member = await KeelsonProcess.start({
    dataDir: join(directory, 'member'),
    args: [
      ...[
        '--listen-client-urls=https://127.0.0.1:0',
        `--advertise-client-urls=${url}`,
        '--initial-cluster-token=source',
      ],
      ...[`--cert-file=${cert}`, `--key-file=${key}`, `--trusted-ca-file=${ca}`],
    ],
  })
  relay.retarget({ host: '127.0.0.1', port: Number(member.endpoint.split(':')[1]) })
  const connection = [`--endpoints=${url}`, ...flags()]
  const keelsonctl = [process.execPath, keelsonctlProgram, ...connection, '--dial-timeout=60s', '--command-timeout=60s']
  const spawn = (...args: string[]) => new LoggedProcess([...keelsonctl, ...args], { env: minimalEnv })
  const archive = `file:${join(directory, 'archive')}`
  await using archiver = spawn('archive', 'run', `--to=${archive}`, '--every=1s')
  await using mirror = spawn('make-mirror', '--prefix=from/', '--dest-prefix=to/', ...flags('dest-'), url)
  await using proxy = await KeelsonProcess.startProxy('grpc-proxy', connection)
  await using replica = await KeelsonProcess.start({
    dataDir: join(directory, 'replica'),
    args: [`--follow=${url}`, ...flags('follow-')],
  })
  await using client = new Client({ endpoints: url, tls: readTlsFiles({ ca, cert, key }), ...patient })
  const checkCopies = async (name: string): Promise<void> => {
    await client.put(`from/${name}`, 'v', { idempotent: true })
    for (const server of [proxy, replica]) {
      await using reader = new Client({ endpoints: server.endpoint, ...patient })
      await eventuallyWhileRunning([mirror, server], 'the mirrored key arrives', () => reader.get(`to/${name}`))
    }
  }
  await eventually('the archive has a base', () => archiver.transcript().includes('saved a base') || undefined)
  await checkCopies('before')

  await issueFiles(new TestCa('new'))
  relay.breakAll()
  await checkCopies('after')
  await eventuallyWhileRunning([archiver], 'the key is archived', async () => {
    const { stdout } = await runKeelsonctl(['archive', 'log', archive])
    return stdout.includes('from/after') || undefined
  })
})
