/** deploy/compose.yaml on a Docker engine. The engine has the image already, and no registry to build it from. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { documentedCommands, run, shell, untilPasses } from '../kit/commands.ts'

const containers = ['keelson-m1-1', 'keelson-m2-1', 'keelson-m3-1']
const endpoints = '--endpoints=127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379'

const compose = (...args: string[]) => run('docker', 'compose', '--file=deploy/compose.yaml', ...args)
const up = () => compose('up', '--no-build', '--detach', '--wait')
const etcdctl = (...args: string[]) => run('etcdctl', endpoints, '--command-timeout=30s', ...args)
const inspect = (field: string, ...names: string[]) => run('docker', 'inspect', `--format={{${field}}}`, ...names)

test('the Compose cluster keeps its data through a killed member and a restart', async (t) => {
  t.after(() => compose('down', '--volumes'))
  await up()
  const status = documentedCommands('docs/guides/containers.md', 'Container image').find((line) =>
    /^etcdctl/.test(line),
  )
  assert.equal(
    (await shell(status ?? assert.fail('the guide has no etcdctl command'))).match(/127\.0\.0\.1/g)?.length,
    3,
  )
  await etcdctl('put', 'greeting', 'hello')

  // Docker does not restart a container after `docker kill`.
  process.kill(Number(await inspect('.State.Pid', 'keelson-m1-1')), 'SIGKILL')
  await untilPasses('the cluster accepts a write', () => etcdctl('put', 'later', 'yes'))
  await untilPasses('Docker has restarted the member', async () => {
    assert.equal(await inspect('.RestartCount', 'keelson-m1-1'), '1')
    assert.equal(await run('docker', 'exec', 'keelson-m1-1', 'keelsonctl', 'get', 'later'), 'later\nyes')
  })

  await compose('stop')
  assert.equal(await inspect('.State.ExitCode', ...containers), '0\n0\n0')
  await compose('down')
  await up()
  assert.equal(await etcdctl('get', '', '--prefix'), 'greeting\nhello\nlater\nyes')
})
