/** Runs this clone's `kubectl keelson` through the real kubectl, as on a laptop that has only a kubeconfig. */
import { symlinkSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { LoggedProcess } from '../logged-process.ts'
import { minimalEnv } from '../minimal-env.ts'
import { type CommandResult, commandOutput, runCommand } from '../run-command.ts'
import { root } from './chart.ts'
import { programsFolder } from './control-plane.ts'

/** The environment of a user who has the plugin on the PATH. `home` is an empty directory. */
export function pluginEnvironment(home: string, kubeconfig: string): Record<string, string> {
  symlinkSync(join(root, 'dist/cli/kubectl-keelson.js'), join(home, 'kubectl-keelson'))
  const path = [home, programsFolder(), dirname(process.execPath), process.env['PATH']].join(delimiter)
  return {
    ...minimalEnv,
    HOME: home,
    TMPDIR: home,
    KUBECONFIG: kubeconfig,
    PATH: path,
    KEELSONCTL_COMMAND_TIMEOUT: '60s',
  }
}

export function runPlugin(env: Record<string, string>, ...words: readonly string[]): Promise<CommandResult> {
  return runCommand('kubectl', ['keelson', ...words], { env, cwd: env['HOME'] })
}

/** Like `runPlugin`, but returns only stdout, and rejects if the command fails. */
export function pluginOutput(env: Record<string, string>, ...words: readonly string[]): Promise<string> {
  return commandOutput('kubectl', ['keelson', ...words], { env, cwd: env['HOME'] })
}

export function startPlugin(env: Record<string, string>, ...words: readonly string[]): LoggedProcess {
  return new LoggedProcess(['kubectl', 'keelson', ...words], { env })
}
