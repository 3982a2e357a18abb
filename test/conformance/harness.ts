/**
 * Runs tests of etcd's behaviour on several servers: always on Keelson, and on a real etcd 3.7 if available (`npm run
 * tools -- etcd` builds it). A test that fails on etcd means that we misread etcd. A test that fails only on Keelson is
 * an incompatibility. `npm run suite -- conformance --against http://127.0.0.1:2379` uses a running server.
 *
 * The number before a section name refers to the table in README.md.
 */

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, describe, type TestContext, test } from 'node:test'
import type * as grpc from '@grpc/grpc-js'
import { AuthService } from '../../src/generated/etcdserverpb/auth.ts'
import { HealthService } from '../../src/generated/grpc/health/v1/health.ts'
import { ElectionService } from '../../src/generated/v3electionpb/v3election.ts'
import { LockService } from '../../src/generated/v3lockpb/v3lock.ts'
import { methods as mainMethods, TestClient } from '../support/client.ts'
import { EtcdProcess, etcdMissing, etcdUrls } from '../support/etcd-process.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { startRegions } from './regions.ts'

export const methods = {
  ...mainMethods,
  ...AuthService.methods,
  ...LockService.methods,
  ...ElectionService.methods,
  healthCheck: HealthService.methods.check,
  healthWatch: HealthService.methods.watch,
}

/** The server under test. */
export interface Subject {
  readonly kind: 'keelson' | 'etcd' | 'given'
  /** `host:port` */
  readonly endpoint: string
  readonly client: TestClient
  /** Returns a key prefix that no other test uses. */
  prefix(): string
  /** Sends one HTTP request. */
  http(path: string, options?: HttpRequest): Promise<HttpResult>
  /** Posts a JSON message to the gateway. The response must be JSON. */
  post(path: string, message: unknown, headers?: Readonly<Record<string, string>>): Promise<JsonResult>
}

export interface HttpRequest {
  readonly method?: string
  readonly body?: string
  readonly headers?: Readonly<Record<string, string>>
}

export interface HttpResult {
  readonly status: number
  readonly headers: Headers
  readonly text: string
}

export interface JsonResult {
  readonly status: number
  readonly json: Record<string, unknown>
}

/** Declares one behaviour. */
export type Behaviour = (name: string, run: (subject: Subject, t: TestContext) => Promise<void>) => void

export interface Options {
  /** Flags for both servers. A server that is already running cannot take flags, so the tests are skipped there. */
  readonly args?: readonly string[]
  /** The tests need a fresh or disposable server. */
  readonly ownServer?: boolean
}

const given = process.env['KEELSON_CONFORMANCE_AGAINST']
/** Members per region, or 0 if the given server is not part of a multi-region cluster. */
export const regionSize = Number(process.env['KEELSON_CONFORMANCE_REGIONS'] ?? 0)

/** Runs the behaviours of a section on each server. */
export function section(title: string, options: Options, declare: (behaviour: Behaviour) => void): void {
  const own = options.ownServer === true || (options.args ?? []).length > 0
  if (own && regionSize > 0) {
    suite(`${title} (regions)`, { skip: false }, () => open('keelson', options), declare)
    return
  }
  if (given !== undefined) {
    const skip = own ? 'needs a server of its own' : false
    suite(`${title} (${given})`, { skip }, () => open('given', options), declare)
    return
  }
  suite(`${title} (keelson)`, { skip: false }, () => open('keelson', options), declare)
  const missing = etcdMissing()
  if (missing === undefined) suite(`${title} (etcd)`, { skip: false }, () => open('etcd', options), declare)
  else test(`${title} (etcd)`, { skip: missing }, () => undefined)
}

function suite(
  title: string,
  { skip }: { skip: string | false },
  subject: () => Promise<Subject>,
  declare: (behaviour: Behaviour) => void,
): void {
  describe(title, { skip }, () => {
    declare((name, run) => {
      test(name, async (t) => run(await subject(), t))
    })
  })
}

/** Servers are started once per test file and set of flags, and stopped when the file finishes. */
const running = new Map<string, Promise<Subject>>()
const closing: (() => PromiseLike<void> | void)[] = []
after(async () => {
  for (const close of closing.reverse()) await close()
})

function open(kind: Subject['kind'], options: Options): Promise<Subject> {
  const name = `${kind} ${options.ownServer === true ? 'own' : ''} ${(options.args ?? []).join(' ')}`
  const started = running.get(name) ?? start(kind, options.args ?? [])
  running.set(name, started)
  return started
}

async function start(kind: Subject['kind'], args: readonly string[]): Promise<Subject> {
  if (kind === 'given') return subjectAt(kind, new URL(given ?? '').host)
  if (regionSize > 0) {
    const regions = await startRegions(regionSize, args)
    closing.push(() => regions[Symbol.asyncDispose]())
    return subjectAt(kind, regions.endpoint)
  }
  const data = await temporaryDirectory()
  closing.push(() => data[Symbol.asyncDispose]())
  const server =
    kind === 'keelson'
      ? await KeelsonProcess.start({ dataDir: data.path, args })
      : await EtcdProcess.start(data.path, [...(await etcdUrls()), ...args])
  closing.push(() => server[Symbol.asyncDispose]())
  return subjectAt(kind, server.endpoint)
}

function subjectAt(kind: Subject['kind'], endpoint: string): Subject {
  const client = new TestClient(endpoint)
  closing.push(() => client[Symbol.dispose]())
  const run = randomBytes(4).toString('hex')
  let tests = 0
  const http: Subject['http'] = async (path, { method = 'GET', body, headers = {} } = {}) => {
    const response = await fetch(`http://${endpoint}${path}`, {
      method,
      headers,
      ...(body === undefined ? {} : { body }),
      signal: AbortSignal.timeout(30_000),
    })
    return { status: response.status, headers: response.headers, text: await response.text() }
  }
  return {
    kind,
    endpoint,
    client,
    prefix: () => `conformance/${run}/${tests++}/`,
    http,
    post: async (path, message, headers = {}) => {
      const body = typeof message === 'string' ? message : JSON.stringify(message)
      const { status, text } = await http(path, { method: 'POST', body, headers })
      return { status, json: JSON.parse(text) as Record<string, unknown> }
    },
  }
}

/** A given server may be a follower, which responds differently to some calls. */
export async function isLeaderEndpoint(client: TestClient): Promise<boolean> {
  const { leader, header } = await client.call(methods.status, {})
  return leader === header?.memberId
}

/** Asserts that the call fails with exactly this code and message, since clients compare both. */
export async function assertRpcError(call: Promise<unknown>, code: number, text: string): Promise<void> {
  await assert.rejects(call, (error: grpc.ServiceError) => {
    assert.deepEqual({ code: error.code, details: error.details }, { code, details: text })
    return true
  })
}

/** Returns the range end that covers all keys with `prefix`. */
export function prefixRangeEnd(prefix: string): string {
  const last = prefix.charCodeAt(prefix.length - 1)
  assert.ok(last < 0xff, 'a prefix that can be counted up')
  return prefix.slice(0, -1) + String.fromCharCode(last + 1)
}

/** Returns the header's revision, asserting that the header is present. */
export function revisionOf(response: { readonly header: { readonly revision: number } | undefined }): number {
  assert.ok(response.header !== undefined, 'the answer has a header')
  return response.header.revision
}
