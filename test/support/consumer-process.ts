/**
 * A third-party program that runs during a test. Its output is kept, and is shown when a wait for the program fails.
 */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { methods } from './client.ts'
import type { ClusterMember, TestCluster } from './cluster.ts'
import { eventually } from './eventually.ts'

const shownOutputChars = 8_000

export class ConsumerProcess implements AsyncDisposable {
  /** stdout and stderr so far. */
  output = ''
  /** Resolves with the exit code once the program, and every child that inherited its output, has exited. */
  readonly closed: Promise<number | null>
  readonly #child: ChildProcess

  /** The program gets only PATH from the environment, so a developer's settings cannot point it at a real service. */
  constructor(program: string, args: readonly string[], options: Pick<SpawnOptions, 'cwd' | 'uid' | 'gid'> = {}) {
    const env = { PATH: process.env['PATH'], HOME: options.cwd?.toString() }
    this.#child = spawn(program, args, { ...options, env })
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => (this.output += text))
    }
    this.#child.on('error', (error) => (this.output += `cannot run ${program}: ${error.message}\n`))
    this.closed = new Promise((resolve) => this.#child.on('close', resolve))
  }

  /** Polls until `probe` returns neither undefined nor false. Fails at once if the program exits first. */
  async until<T>(what: string, probe: () => Promise<T | undefined | false> | T | undefined | false): Promise<T> {
    try {
      const { value } = await eventually(what, async (): Promise<{ value?: T } | undefined> => {
        if (this.#child.exitCode !== null || this.#child.signalCode !== null) return {}
        const result = await probe()
        return result === undefined || result === false ? undefined : { value: result }
      })
      if (value === undefined) throw new Error('the program exited')
      return value
    } catch (cause) {
      throw new Error(`failed to wait until ${what}:\n${this.output.slice(-shownOutputChars)}`, { cause })
    }
  }

  writeLine(line: string): void {
    this.#child.stdin?.write(`${line}\n`)
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.signal('SIGKILL')
    await this.closed
  }
}

/**
 * Sends SIGKILL to the leader and returns it. Does not wait for the election, so the consumer meets a cluster without a leader.
 * If `spared` has become the leader, which happens on a loaded machine, leadership is transferred first.
 */
export async function killLeader(cluster: TestCluster, spared?: ClusterMember): Promise<ClusterMember> {
  const leader = await eventually('a member that may be killed is the leader', async () => {
    const current = await cluster.leader()
    if (current !== spared) return current
    const [target = current] = await cluster.followers()
    await current.client.call(methods.moveLeader, { targetId: target.id })
    return undefined
  })
  await leader.kill()
  return leader
}
