/**
 * Live profiling under `/debug/pprof/`, the path that etcd operators know. Profiles use Node's formats, which Chrome
 * DevTools and many other tools can open.
 *
 *   | path | result |
 *   |---|---|
 *   | profile?seconds=30 | CPU profile, `.cpuprofile` |
 *   | allocs?seconds=30 | sampled allocation profile, `.heapprofile` |
 *   | heap | heap snapshot, `.heapsnapshot`; blocks the process while it is taken |
 *   | trace?seconds=1 | Node, V8 and garbage collection events, for chrome://tracing |
 *   | cmdline | the command line |
 *
 * Only one profile runs at a time, because two would measure each other. A profile stops if its client disconnects.
 *
 * The heap contains keys, values and tokens, and the command line may contain a secret, so all endpoints require
 * permission to read everything.
 */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { Session } from 'node:inspector'
import { pipeline } from 'node:stream/promises'
import { getHeapSnapshot } from 'node:v8'
import { redactArguments } from '../../base/redact.ts'
import type { Timers } from '../api/calls/service.ts'
import { sendNotFound, sendText } from './reply.ts'

export const profilesPath = '/debug/pprof/'

const secondsMax = 600
/** The CPU sampling interval. V8's default is 1000 microseconds. */
const cpuIntervalMicros = 1_000
/** The allocation sampling interval. This is V8's default, which has negligible overhead. */
const allocIntervalBytes = 512 * 1024
const traceCategories = ['node', 'node.async_hooks', 'v8', 'node.perf']

const unauthorizedText =
  'Profiles expose keys, values and tokens, so with authentication on they are only for the role root: send a root token in the Authorization header.\n'

interface Profile {
  readonly description: string
  readonly secondsDefault: number
  take(request: ProfileRequest): Promise<void>
}

interface ProfileRequest {
  readonly session: Session
  readonly response: ServerResponse
  /** Resolves when the duration has elapsed or the client disconnects. */
  readonly finished: Promise<void>
}

const profiles: Readonly<Record<string, Profile>> = {
  profile: { description: 'CPU profile (.cpuprofile)', secondsDefault: 30, take: takeCpu },
  allocs: { description: 'sampled allocation profile (.heapprofile)', secondsDefault: 30, take: takeAllocations },
  heap: {
    description: 'heap snapshot (.heapsnapshot); blocks the member while it is taken',
    secondsDefault: 0,
    take: takeHeap,
  },
  trace: { description: 'Node and V8 trace events (chrome://tracing)', secondsDefault: 1, take: takeTrace },
}

/** True if the token from the `authorization` header grants access to everything in the process. */
export type MayProfile = (token: string | undefined) => Promise<boolean>

export class ProfileHandler {
  readonly #timers: Timers
  readonly #mayProfile: MayProfile
  #runningProfile: string | undefined

  constructor(timers: Timers, mayProfile: MayProfile) {
    this.#timers = timers
    this.#mayProfile = mayProfile
  }

  /** Serves the paths under {@link profilesPath}. */
  async serve(path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { authorization } = request.headers
    if (!(await this.#mayProfile(authorization))) {
      return sendText(response, authorization === undefined ? 401 : 403, unauthorizedText)
    }
    const name = path.slice(profilesPath.length)
    if (name === '') return sendText(response, 200, formatIndex())
    if (name === 'cmdline') return sendText(response, 200, redactArguments(process.argv).join('\0'))
    const profile = Object.hasOwn(profiles, name) ? profiles[name] : undefined
    if (profile === undefined) return sendNotFound(response)
    const seconds = parseSeconds(request, profile.secondsDefault)
    if (seconds === undefined) {
      return sendText(response, 400, `seconds must be greater than 0 and at most ${secondsMax}\n`)
    }
    if (this.#runningProfile !== undefined) {
      return sendText(response, 503, `${this.#runningProfile} is being taken: one profile at a time, try again later\n`)
    }
    this.#runningProfile = name
    const session = new Session()
    try {
      session.connect()
      await profile.take({ session, response, finished: this.#after(seconds, response) })
    } finally {
      // Disconnecting stops any profiler that was started.
      session.disconnect()
      this.#runningProfile = undefined
    }
  }

  #after(seconds: number, response: ServerResponse): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#timers.after(seconds * 1_000, resolve)
      response.once('close', () => {
        timer.cancel()
        resolve()
      })
    })
  }
}

function formatIndex(): string {
  const lines = Object.entries(profiles).map(([name, { description, secondsDefault }]) => {
    return `${profilesPath}${name}${secondsDefault > 0 ? `?seconds=${secondsDefault}` : ''}\n    ${description}\n`
  })
  return `${lines.join('')}${profilesPath}cmdline\n    the command line\n`
}

function parseSeconds({ url = '' }: IncomingMessage, fallback: number): number | undefined {
  const text = new URLSearchParams(url.slice(url.indexOf('?') + 1)).get('seconds')
  if (text === null) return fallback
  const seconds = Number(text)
  return seconds > 0 && seconds <= secondsMax ? seconds : undefined
}

async function takeCpu({ session, response, finished }: ProfileRequest): Promise<void> {
  await post(session, 'Profiler.enable')
  await post(session, 'Profiler.setSamplingInterval', { interval: cpuIntervalMicros })
  await post(session, 'Profiler.start')
  await finished
  const { profile } = (await post(session, 'Profiler.stop')) as { profile: unknown }
  sendFile(response, 'keelson.cpuprofile', JSON.stringify(profile))
}

async function takeAllocations({ session, response, finished }: ProfileRequest): Promise<void> {
  await post(session, 'HeapProfiler.startSampling', { samplingInterval: allocIntervalBytes })
  await finished
  const { profile } = (await post(session, 'HeapProfiler.stopSampling')) as { profile: unknown }
  sendFile(response, 'keelson.heapprofile', JSON.stringify(profile))
}

/** Streams the snapshot, because it is about as large as the heap. */
async function takeHeap({ response }: ProfileRequest): Promise<void> {
  setHead(response, 'keelson.heapsnapshot')
  try {
    await pipeline(getHeapSnapshot(), response)
  } catch (error) {
    // Ignore a client disconnect. Other errors are rethrown and logged.
    if (!response.destroyed) throw error
  }
}

async function takeTrace({ session, response, finished }: ProfileRequest): Promise<void> {
  const events: unknown[] = []
  session.on('NodeTracing.dataCollected', ({ params }: { params: { value: unknown[] } }) => {
    for (const event of params.value) events.push(event)
  })
  const complete = new Promise<void>((resolve) => {
    session.once('NodeTracing.tracingComplete', () => resolve())
  })
  await post(session, 'NodeTracing.start', { traceConfig: { includedCategories: traceCategories } })
  await finished
  await post(session, 'NodeTracing.stop')
  await complete
  sendFile(response, 'keelson.trace.json', JSON.stringify({ traceEvents: events }))
}

function post(session: Session, method: string, params: object = {}): Promise<unknown> {
  return new Promise((resolve, reject) => {
    session.post(method, params, (error, result) => {
      if (error === null) resolve(result)
      else reject(new Error(`${method}: ${error.message}`, { cause: error }))
    })
  })
}

function sendFile(response: ServerResponse, name: string, text: string): void {
  if (response.destroyed) return
  setHead(response, name)
  response.end(text)
}

function setHead(response: ServerResponse, name: string): void {
  response.setHeader('content-type', 'application/octet-stream')
  response.setHeader('content-disposition', `attachment; filename="${name}"`)
}
