/**
 * Runs random sequences until the servers respond differently, then shrinks that sequence.
 *
 * A sequence depends only on its seed, and seeds are consecutive. A run started with the seed of a difference therefore
 * reproduces it first.
 */
import { inspect } from 'node:util'
import { type Difference, firstDifference, ServerPair } from './compare.ts'
import { generateSteps } from './generate-steps.ts'
import { shorten } from './shorten.ts'
import { describeStep, listSimplifications, type Step } from './step.ts'

export interface RandomRun {
  /** Seed of the first sequence. */
  readonly seed: number
  readonly stepsEach: number
  /** Checked before each sequence. */
  readonly goesOn: (sequences: number) => boolean
  readonly say: (line: string) => void
}

/** A difference may depend on timing, so a sequence gets this many attempts to reproduce it. */
const confirmations = 3
/** Each attempt takes about a second. */
const maxShrinkAttempts = 250

/** @returns a report of the difference, or undefined if there was none */
export async function compareAtRandom({ seed, stepsEach, goesOn, say }: RandomRun): Promise<string | undefined> {
  await using pairs = new ServerPairPool()
  let requests = 0
  let sequences = 0
  for (; goesOn(sequences); sequences++) {
    const steps = await generateSteps(seed + sequences, stepsEach)
    const difference = await pairs.compare(steps)
    requests += difference?.steps ?? steps.length
    if (difference === undefined) continue
    const name = `seed ${seed + sequences}`
    // Print it immediately, because shrinking takes minutes.
    say(`${name}:\n${show(difference)}`)
    const report = await explain(pairs, steps.slice(0, difference.steps), difference.about, say)
    if (report !== undefined) return `${name}, ${requests} requests after the start:\n${report}`
    say(`${name}: the difference did not come again`)
  }
  say(`${sequences} sequences, ${requests} requests: the same answers`)
  return undefined
}

async function explain(
  pairs: ServerPairPool,
  steps: readonly Step[],
  about: string,
  say: RandomRun['say'],
): Promise<string | undefined> {
  let last: Difference | undefined
  const failsAt = async (candidate: readonly Step[]): Promise<number | undefined> => {
    const difference = await pairs.compare(candidate)
    // A shorter sequence may show a different, possibly known, difference.
    if (difference?.about !== about) return undefined
    last = difference
    return difference.steps
  }
  for (let tries = 0; last === undefined && tries < confirmations; tries++) await failsAt(steps)
  if (last === undefined) return undefined
  say(`a difference in ${about} after ${steps.length} steps; looking for the shortest sequence that shows it`)
  const shortest = await shorten(steps, failsAt, listSimplifications, maxShrinkAttempts)
  return `${shortest.map((step) => `  ${describeStep(step)}`).join('\n')}\n${show(last)}`
}

function show({ etcd, keelson }: Difference): string {
  const text = (answer: unknown): string => inspect(answer, { depth: 12, breakLength: 120 })
  return `etcd:    ${text(etcd)}\nKeelson: ${text(keelson)}`
}

/** Starts the next pair of servers while one is in use. */
class ServerPairPool implements AsyncDisposable {
  #next = ServerPair.start()

  async compare(steps: readonly Step[]): Promise<Difference | undefined> {
    await using pair = await this.#next
    this.#next = ServerPair.start()
    return await firstDifference(pair, steps)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await (await this.#next)[Symbol.asyncDispose]()
  }
}
