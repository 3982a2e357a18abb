/** Runs a real `etcdctl` as a child process. */
import { spawnSync } from 'node:child_process'
import { defaultLimitMs } from './deadline.ts'
import { etcdctlProgram } from './etcd-programs.ts'
import { LoggedProcess } from './logged-process.ts'
import { type CommandResult, runCommand } from './run-command.ts'

export type { CommandResult } from './run-command.ts'

/** Returns why etcdctl cannot be used, or undefined if it can. `etcd-programs.ts` has the search order. */
export function etcdctlMissing(): string | undefined {
  const { error } = spawnSync(etcdctlProgram(), ['version'], { encoding: 'utf8', timeout: defaultLimitMs })
  return error === undefined ? undefined : `no etcdctl on the PATH (Debian: etcd-client): ${error.message}`
}

export function etcdctlVersion(): string {
  const { stdout } = spawnSync(etcdctlProgram(), ['version'], {
    encoding: 'utf8',
    timeout: defaultLimitMs,
    env: environment(),
  })
  return /etcdctl version: (\S+)/.exec(stdout)?.[1] ?? 'unknown'
}

/** Runs one command to completion. `stderr` excludes the JSON lines of the client's own logger. */
export async function etcdctl(endpoint: string, args: readonly string[], stdin = ''): Promise<CommandResult> {
  const result = await runCommand(etcdctlProgram(), ['--endpoints', endpoint, ...args], { env: environment(), stdin })
  const messages = result.stderr.split('\n').filter((line) => !line.startsWith('{"level"'))
  return { ...result, stderr: messages.join('\n') }
}

/** Starts a long-running command whose output is read line by line. */
export function etcdctlStream(endpoint: string, args: readonly string[]) {
  const command = new LoggedProcess([etcdctlProgram(), '--endpoints', endpoint, ...args], { env: environment() })
  return { take: (count: number) => command.takeStdout(count), stop: () => command.kill() }
}

function environment(): Record<string, string> {
  return { PATH: process.env['PATH'] ?? '', ETCDCTL_API: '3' }
}
