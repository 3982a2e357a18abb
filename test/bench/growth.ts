/**
 * Finds operations that scale worse than linearly: `npm run bench -- --only growth`. Each workload runs at one size and
 * at ten times that size. Ten times the CPU time is linear, and a hundred times is quadratic.
 *
 * Only the CPU time of the server's main thread is counted, so other programs on the machine have little effect. The
 * longest event loop iteration shows how long the larger server blocked other clients.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { TestClient } from '../support/client.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { threadCpuMs, untilIdle } from './cpu-time.ts'
import { formatDecimal, formatInteger, Table } from './figures.ts'
import { dimensions, type Server, warmUp } from './growth-workloads.ts'
import { type Subject, startKeelson } from './subjects.ts'

const times = 10

interface Measured {
  readonly usedMs: number
  readonly longestMs: number
}

class Meter {
  readonly #pid: number
  readonly #turns: string

  constructor(pid: number, turns: string) {
    this.#pid = pid
    this.#turns = turns
  }

  /** Measures the server's work during `act` and afterwards, until it is idle. */
  async measure(act: () => Promise<unknown>): Promise<Measured> {
    await this.#untilIdle()
    const from = readFileSync(this.#turns).length
    const before = this.#usedMs()
    await act()
    await this.#untilIdle()
    const turns = readFileSync(this.#turns).subarray(from)
    let longestMs = 0
    for (let at = 0; at < turns.length; at += 8) longestMs = Math.max(longestMs, turns.readDoubleLE(at))
    return { usedMs: this.#usedMs() - before, longestMs }
  }

  #untilIdle(): Promise<void> {
    return untilIdle(() => this.#usedMs())
  }

  /** CPU time of the main thread. */
  #usedMs(): number {
    return threadCpuMs(this.#pid, this.#pid)
  }
}

export async function growth(): Promise<void> {
  const table = new Table(
    'Processor time of the main thread, in milliseconds; the longest turn at ten times the size',
    [
      { title: 'of', width: 24, align: 'left' },
      { title: 'work', width: 46, align: 'left' },
      { title: 'size', width: 9 },
      { title: 'x 1', width: 9 },
      { title: 'x 10', width: 9 },
      { title: 'growth', width: 7 },
      { title: 'longest', width: 8 },
    ],
  )
  for (const { of, size, works, prepare } of dimensions) {
    const results: Measured[][] = []
    for (const scale of [1, times]) {
      await using data = await temporaryDirectory()
      const turns = join(data.path, 'turns')
      const subject = await started(join(data.path, 'member'), turns)
      using client = new TestClient(subject.endpoint)
      const server: Server = { client, endpoint: subject.endpoint, size: scale * size, sockets: [] }
      const meter = new Meter(subject.pids[0] ?? 0, turns)
      await warmUp(server)
      await prepare?.(server)
      const measured: Measured[] = []
      for (const work of works) {
        await work.prepare?.(server)
        measured.push(await meter.measure(() => work.run(server)))
      }
      results.push(measured)
      await subject.stop()
    }
    for (const [i, { work }] of works.entries()) {
      const [small, large] = results.map((measured) => measured[i])
      if (small === undefined || large === undefined) continue
      table.row([
        of,
        work,
        formatInteger(size),
        formatDecimal(small.usedMs, 1),
        formatDecimal(large.usedMs, 1),
        formatDecimal(large.usedMs / small.usedMs, 1),
        formatDecimal(large.longestMs, 0),
      ])
    }
  }
}

function started(directory: string, turns: string): Promise<Subject> {
  const observer = new URL(`loop-turns.mjs?to=${encodeURIComponent(turns)}`, import.meta.url)
  return startKeelson(1, directory, { nodeArgs: [`--import=${observer}`], args: ['--max-txn-ops=1000'] })
}
