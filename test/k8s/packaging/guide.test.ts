/**
 * Runs the `sh` blocks of the Kubernetes guides on one release, and requires each command to succeed. A comment ending
 * in `...` lists comma-separated fragments of the expected output.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { root } from '../../support/kubernetes/chart.ts'
import { ControlPlane, skipLong } from '../../support/kubernetes/control-plane.ts'
import { kubernetesGuideCommands } from '../../support/kubernetes/guide-commands.ts'
import { pluginEnvironment } from '../../support/kubernetes/kubectl-plugin.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const run = promisify(execFile)

test("the guide's commands work as documented", { skip: skipLong }, async (t) => {
  const commands = kubernetesGuideCommands()
  assert.match(commands[0] ?? '', /^helm install/)
  await using plane = await ControlPlane.up()
  const env = { ...process.env, ...pluginEnvironment(testDirectory(t), plane.kubeconfig) }
  for (const command of [...commands, 'helm -n keelson test keelson']) {
    const { stdout } = await run('bash', ['-o', 'pipefail', '-c', command], {
      cwd: root,
      env,
      timeout: 360_000,
    })
    const quoted = / # (.*?),? \.\.\.$/.exec(command)?.[1]?.split(', ') ?? []
    for (const part of quoted) assert.ok(stdout.includes(part), `${command}\n${stdout}`)
  }
  t.diagnostic(`${commands.length} commands`)
})
