/** Runs a real etcd, if available, as the reference for test expectations. */
import { spawnSync } from 'node:child_process'
import { defaultLimitMs } from './deadline.ts'
import { etcdProgram } from './etcd-programs.ts'
import { freePorts } from './free-port.ts'
import { LoggedProcess, shortLogLines } from './logged-process.ts'

/** Returns why etcd cannot be used, or undefined if it can. */
export function etcdMissing(): string | undefined {
  const { error, stdout } = spawnSync(etcdProgram(), ['--version'], { encoding: 'utf8', timeout: defaultLimitMs })
  if (error !== undefined) return `no etcd to compare with (\`npm run tools -- etcd\` builds one): ${error.message}`
  const version = /etcd Version: (\S+)/.exec(stdout)?.[1] ?? 'unknown'
  return version.startsWith('3.7.') ? undefined : `the etcd found is ${version}, the reference is 3.7`
}

export class EtcdProcess extends LoggedProcess {
  /** `127.0.0.1:port`, set once the process serves clients. */
  endpoint = ''

  /** Keeps a short log, because etcd logs every slow request. */
  constructor(words: readonly string[], env?: NodeJS.ProcessEnv) {
    super(words, { env, logLinesMax: shortLogLines })
  }

  /** Starts a single member and waits until it serves clients. */
  static start(dataDir: string, args: readonly string[] = [], program = etcdProgram()): Promise<EtcdProcess> {
    return new EtcdProcess([
      program,
      `--data-dir=${dataDir}/etcd`,
      '--listen-client-urls=http://127.0.0.1:0',
      '--advertise-client-urls=http://127.0.0.1:0',
      '--listen-peer-urls=http://127.0.0.1:0',
      ...args,
    ]).waitUntilServing()
  }

  /** Kills a process that does not serve clients in time. */
  async waitUntilServing(): Promise<this> {
    const line = await this.killOnFailure(this.waitForLine(({ msg }) => msg.startsWith('serving client traffic')))
    this.endpoint = String(line['address'])
    return this
  }
}

/** Flags for tests that use etcd's gateway, which dials the configured port, so the port cannot be 0. */
export async function etcdUrls(): Promise<string[]> {
  const [port] = await freePorts(1)
  return [`--listen-client-urls=http://127.0.0.1:${port}`, `--advertise-client-urls=http://127.0.0.1:${port}`]
}
