/** The installation guide's unit under a real systemd. Each machine is a container that has the work tree in /opt/keelson. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { projectRoot } from '../../support/installation.ts'
import { documentedCommands, run, untilPasses } from '../kit/commands.ts'
import { systemdImage } from '../kit/names.ts'

const guide = 'docs/guides/install.md'
const [, unit = ''] = /```ini\n(.*?)```/s.exec(readFileSync(join(projectRoot, guide), 'utf8')) ?? []
/** Replaces the guide's `10.0.0.` before a machine's number. */
const addressPrefix = '198.18.9.1'

/** Boots a machine and installs the unit. Returns a function that runs a command line on it. */
async function bootMachine(t: TestContext, number: number) {
  const id = await run(
    ...(['docker', 'run', '--detach', '--network=machines', `--ip=${addressPrefix}${number}`] as const),
    // The unit's protections need mount namespaces.
    ...['--cap-add=SYS_ADMIN', '--cgroupns=private', '--tmpfs=/run', '--env=container=docker'],
    ...[`--volume=${projectRoot}:/opt/keelson:ro`, `--volume=${process.execPath}:/usr/bin/node:ro`, systemdImage],
    ...['sh', '-ec', 'mount -o remount,bind,rw /sys/fs/cgroup/systemd; exec /lib/systemd/systemd --unit=basic.target'],
  )
  const exec = (line: string, ...args: string[]) => run('docker', 'exec', id, 'sh', '-ec', line, ...args)
  t.after(() => run('docker', 'rm', '--force', id))
  await untilPasses('systemd has booted', () => exec('systemctl is-active basic.target'))
  await exec(
    documentedCommands(guide, 'Running under systemd')
      .filter((line) => /^(useradd|ln) /.test(line))
      .join('\n'),
  )
  const own = unit
    .replace('--name=db1', `--name=db${number}`)
    .replaceAll('urls=http://10.0.0.1', `urls=http://10.0.0.${number}`)
  await exec('printf %s "$0" >/etc/systemd/system/keelson.service', own.replaceAll('10.0.0.', addressPrefix))
  return exec
}

test('the unit times out without peers, starts with a quorum, restarts after a crash and stops cleanly', async (t) => {
  await run('docker', 'network', 'create', '--internal', '--subnet=198.18.9.0/24', 'machines')
  const first = await bootMachine(t, 1)
  const second = await bootMachine(t, 2)
  t.after(() => run('docker', 'network', 'rm', 'machines'))
  const show = (property: string) => first(`systemctl show --value --property=${property} keelson`)

  const starting = assert.rejects(first('systemctl start keelson'), /timeout was exceeded/)
  await untilPasses('the status names the wait', async () => assert.match(await show('StatusText'), /for a quorum/))
  await starting

  await Promise.all([first, second].map((exec) => exec('systemctl enable --now keelson')))
  assert.equal(await show('StatusText'), '')
  await second('keelsonctl put greeting hello')
  await first('systemctl kill --kill-whom=main --signal=KILL keelson')
  await untilPasses('systemd has restarted the member', async () => {
    assert.equal(await first('systemctl is-active keelson; keelsonctl get greeting'), 'active\ngreeting\nhello')
  })
  await first('systemctl stop keelson')
  assert.equal(await show('Result'), 'success')
})
