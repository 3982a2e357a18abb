/** `node test/e2e/upgrade/store-release-cli.ts VERSION...`: writes each release's sample for `stored-data.test.ts`. */
import { dirname, join } from 'node:path'
import { methods, TestClient } from '../../support/client.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { buildRelease } from '../../support/releases.ts'
import { commandOutput } from '../../support/run-command.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

for (const version of process.argv.slice(2)) {
  const program = await buildRelease(version)
  await using directory = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: join(directory.path, 'data'), program })
  using client = new TestClient(server.endpoint)
  const ctl = (...args: string[]) =>
    commandOutput(process.execPath, [
      join(dirname(program), 'keelsonctl.js'),
      ...args,
      `--endpoints=${server.endpoint}`,
    ])

  const { id: lease } = await client.call(methods.leaseGrant, { id: 7n, ttl: 3_600 })
  await client.call(methods.put, { key: 'leased', value: Buffer.from('held'), lease })
  await client.put('tenant/a', 'first')
  // The earlier rows are then in a table file, and the later ones only in the logs.
  await client.call(methods.defragment, {})
  await client.put('tenant/a', 'second')
  await ctl('role', 'add', 'reader')
  if (version !== '0.2.0') await ctl('quota', 'set', 'tenant/', '--keys=1')
  await ctl('snapshot', 'save', join(directory.path, 'backup.db'))
  await server.kill()

  const sample = join(import.meta.dirname, 'stored', `${version}.tar.gz`)
  const options = ['--sparse', '--owner=0', '--group=0', '--numeric-owner', '--exclude=LOG*']
  await commandOutput('tar', ['-czf', sample, ...options, '-C', directory.path, 'data', 'backup.db'])
}
