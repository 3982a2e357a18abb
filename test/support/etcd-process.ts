/** Runs a real etcd, if available, as the reference for test expectations. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { createInterface } from 'node:readline'
import { etcdProgram, skipUnlessCi } from './etcd-programs.ts'
import { freePorts } from './free-port.ts'

/** Returns why etcd cannot be used, or undefined if it can. */
export function etcdMissing(): string | undefined {
  const { error, stdout } = spawnSync(etcdProgram(), ['--version'], { encoding: 'utf8' })
  if (error !== undefined)
    return skipUnlessCi(`no etcd to compare with (\`npm run tools -- etcd\` builds one): ${error.message}`)
  const version = /etcd Version: (\S+)/.exec(stdout)?.[1] ?? 'unknown'
  return version.startsWith('3.7.') ? undefined : skipUnlessCi(`the etcd found is ${version}, the reference is 3.7`)
}

export class EtcdProcess implements AsyncDisposable {
  readonly endpoint: string
  readonly #child: ChildProcess
  readonly #exited: Promise<void>

  private constructor(child: ChildProcess, endpoint: string) {
    this.#child = child
    this.endpoint = endpoint
    this.#exited = new Promise((resolve) => child.on('close', () => resolve()))
  }

  get pid(): number {
    return this.#child.pid ?? -1
  }

  static async start(dataDir: string, args: readonly string[] = [], program = etcdProgram()): Promise<EtcdProcess> {
    const child = spawn(
      program,
      [
        `--data-dir=${dataDir}/etcd`,
        '--listen-client-urls=http://127.0.0.1:0',
        '--advertise-client-urls=http://127.0.0.1:0',
        '--listen-peer-urls=http://127.0.0.1:0',
        ...args,
      ],
      { env: { PATH: process.env['PATH'] ?? '' }, stdio: ['ignore', 'ignore', 'pipe'] },
    )
    const endpoint = await new Promise<string>((resolve, reject) => {
      let lastError = ''
      child.on('error', reject)
      child.on('close', (code) => reject(new Error(`etcd exited with code ${code}: ${lastError}`)))
      if (child.stderr === null) return reject(new Error('etcd has no output'))
      createInterface({ input: child.stderr }).on('line', (text) => {
        // etcd's gRPC library also writes non-JSON lines.
        if (!text.startsWith('{')) return
        const line = JSON.parse(text) as { level: string; msg: string; address?: string }
        if (['error', 'panic', 'fatal'].includes(line.level)) lastError = text
        if (line.msg.startsWith('serving client traffic')) resolve(line.address ?? '')
      })
    })
    return new EtcdProcess(child, endpoint)
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGTERM')
    await this.#exited
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#exited
  }
}

/** Flags for tests that use etcd's gateway, which dials the configured port, so the port cannot be 0. */
export async function etcdUrls(): Promise<string[]> {
  const [port] = await freePorts(1)
  return [`--listen-client-urls=http://127.0.0.1:${port}`, `--advertise-client-urls=http://127.0.0.1:${port}`]
}
