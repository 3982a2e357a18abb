/** One member in a container of its own. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { childrenOf } from '../../support/pid-namespace.ts'
import { documentedCommands, run, startShell } from '../kit/commands.ts'

test("the installation guide's `docker run` serves clients, and stops on SIGTERM", async () => {
  const command = documentedCommands('docs/guides/containers.md', 'Container image').find((line) =>
    /^docker run/.test(line),
  )
  await using container = startShell(command ?? assert.fail('the guide has no `docker run`'))
  await container.waitForLine(({ msg }) => msg === 'ready to serve client requests')
  assert.equal(await run('keelsonctl', 'put', 'greeting', 'hello'), 'OK')
  assert.deepEqual(await container.stop(), { code: 0, signal: null })
})

const starts = {
  "the image's entry point": ['keelson'],
  "kubeadm's command": ['--entrypoint=etcd', 'keelson'],
  'Node.js as process 1': ['--entrypoint=node', 'keelson', '/opt/keelson/dist/cli/keelson.js'],
}

/** True once the process or its child is the Node.js that the member starts with its own heap settings. */
async function hasRestarted(pid: number): Promise<boolean> {
  const children = await childrenOf(pid)
  return [pid, ...children].some((each) => readFileSync(`/proc/${each}/environ`, 'utf8').includes('_KEELSON_RESTARTED'))
}

// The kernel drops a signal for which process 1 has no handler, and a runtime sends SIGTERM only once.
for (const [name, args] of Object.entries(starts)) {
  test(`a member that receives SIGTERM while it starts exits, with ${name}`, async (t) => {
    // The memory limit makes the member start Node.js again. The CPU limit widens the time without a handler.
    const id = await run('docker', 'run', '--detach', '--no-healthcheck', '--memory=384m', '--cpus=0.15', ...args)
    t.after(() => run('docker', 'rm', '--force', '--volumes', id))
    const pid = Number(await run('docker', 'inspect', '--format={{.State.Pid}}', id))
    await eventually('the member starts Node.js again', async () => (await hasRestarted(pid)) || undefined)
    process.kill(pid, 'SIGTERM')

    await using waiting = startShell(`docker wait ${id}`)
    await waiting.ended()
    assert.match(waiting.stdout.join(), /^(0|143)$/)
  })
}
