/** Runs the built `keelsonctl` as a child process. */
import { fileURLToPath } from 'node:url'
import { minimalEnv } from './minimal-env.ts'
import { type CommandResult, runCommand } from './run-command.ts'

export const keelsonctlProgram = fileURLToPath(new URL('../../dist/cli/keelsonctl.js', import.meta.url))

/** On a busy machine, even connecting may exceed the default timeouts. */
export const longTimeoutEnv = { KEELSONCTL_DIAL_TIMEOUT: '60s', KEELSONCTL_COMMAND_TIMEOUT: '60s' }

/** Runs one command to completion. */
export function runKeelsonctl(
  args: readonly string[],
  options: { cwd?: string; env?: Readonly<Record<string, string>> } = {},
): Promise<CommandResult> {
  return runCommand(process.execPath, [keelsonctlProgram, ...args], {
    ...options,
    env: { ...minimalEnv, ...longTimeoutEnv, ...options.env },
  })
}

/** Returns a shell script in which `commands` can call this build's `keelsonctl` by name. */
export function scriptWithKeelsonctl(commands: string): string {
  return `keelsonctl() { "${process.execPath}" "${keelsonctlProgram}" "$@"; }\n${commands}`
}
