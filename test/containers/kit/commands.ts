/** Runs programs inside the sandbox. Every scenario imports this file, directly or through the kit. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { longLimitMs } from '../../support/deadline.ts'
import { eventually } from '../../support/eventually.ts'
import { projectRoot } from '../../support/installation.ts'
import { LoggedProcess } from '../../support/logged-process.ts'
import { commandOutput } from '../../support/run-command.ts'

// Outside, these commands would reach the user's own cluster and Docker engine.
assert.ok(process.env['SANDBOX_STATE'] !== undefined, 'run the scenarios with `npm run suite -- containers`')

/** Each attempt starts a program, which would take CPU time from the pods at `eventually`'s own pace. */
const pollMs = 500

/** Runs a program in the repository's root, and returns its trimmed stdout. Rejects if the program fails. */
export async function run(program: string, ...args: readonly string[]): Promise<string> {
  return (await commandOutput(program, args, { cwd: projectRoot })).trim()
}

export function shell(commandLine: string): Promise<string> {
  return run('bash', '-o', 'pipefail', '-c', commandLine)
}

/** Starts a command that keeps running, such as a port-forward. */
export function startShell(commandLine: string): LoggedProcess {
  return new LoggedProcess(['bash', '-c', `exec ${commandLine}`], { cwd: projectRoot, env: process.env })
}

/** Repeats `check` until it no longer throws, and returns its result. */
export async function untilPasses<T>(what: string, check: () => Promise<T>): Promise<T> {
  const attempt = async () => {
    try {
      return { result: await check() }
    } catch (error) {
      await pause(pollMs)
      throw error
    }
  }
  return (await eventually(what, attempt, longLimitMs)).result
}

/** The commands in the `sh` blocks of a page's section with this second-level heading. */
export function documentedCommands(page: string, heading: string): string[] {
  const sections = readFileSync(join(projectRoot, page), 'utf8').split(/^## /m)
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? assert.fail(`${page} lacks "${heading}"`)
  return [...section.matchAll(/```sh\n(.*?)\n```/gs)].flatMap(([, block = '']) => block.split(/(?<!\\)\n/))
}
