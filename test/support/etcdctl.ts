/** Runs a real `etcdctl` as a child process. */
import { spawn, spawnSync } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Writable } from 'node:stream'
import { etcdctlProgram } from './etcd-programs.ts'

export interface CommandResult {
  readonly status: number
  readonly stdout: string
  /** Excludes the JSON lines of the client's own logger. */
  readonly stderr: string
}

/** Returns why etcdctl cannot be used, or undefined if it can. `etcd-programs.ts` has the search order. */
export function etcdctlMissing(): string | undefined {
  const { error } = spawnSync(etcdctlProgram(), ['version'], { encoding: 'utf8' })
  return error === undefined ? undefined : `no etcdctl on the PATH (Debian: etcd-client): ${error.message}`
}

export function etcdctlVersion(): string {
  const { stdout } = spawnSync(etcdctlProgram(), ['version'], { encoding: 'utf8', env: environment() })
  return /etcdctl version: (\S+)/.exec(stdout)?.[1] ?? 'unknown'
}

/** Writes `text` to stdin and closes it. Ignores EPIPE from a command that exits without reading. */
export function writeStdin(stdin: Writable, text: string): void {
  stdin.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error
  })
  stdin.end(text)
}

/** Runs one command to completion. */
export async function etcdctl(endpoint: string, args: readonly string[], stdin = ''): Promise<CommandResult> {
  const child = spawn(etcdctlProgram(), ['--endpoints', endpoint, ...args], { env: environment() })
  writeStdin(child.stdin, stdin)
  const [stdout, stderr] = [collect(child.stdout), collect(child.stderr)]
  const status = await new Promise<number>((resolve, reject) => {
    child.on('error', reject)
    child.on('close', (code) => resolve(code ?? -1))
  })
  const spoken = (await stderr).split('\n').filter((line) => !line.startsWith('{"level"'))
  return { status, stdout: await stdout, stderr: spoken.join('\n') }
}

/** Starts a long-running command whose output is read line by line. */
export function etcdctlStream(endpoint: string, args: readonly string[]) {
  const child = spawn(etcdctlProgram(), ['--endpoints', endpoint, ...args], { env: environment() })
  const lines: string[] = []
  let wake: () => void = () => undefined
  createInterface({ input: child.stdout }).on('line', (line) => {
    lines.push(line)
    wake()
  })
  const exited = new Promise<number>((resolve) => child.on('close', (code) => resolve(code ?? -1)))
  return {
    child,
    exited,
    /** Returns the next `count` lines. */
    async take(count: number): Promise<string[]> {
      while (lines.length < count) {
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      }
      return lines.splice(0, count)
    },
    async stop(): Promise<void> {
      child.kill('SIGKILL')
      await exited
    },
  }
}

function environment(): Record<string, string> {
  return { PATH: process.env['PATH'] ?? '', ETCDCTL_API: '3' }
}

async function collect(stream: AsyncIterable<Buffer>): Promise<string> {
  const chunks: Buffer[] = []
  for await (const chunk of stream) chunks.push(chunk)
  return Buffer.concat(chunks).toString()
}
