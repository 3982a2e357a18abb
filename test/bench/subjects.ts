/** The systems under test: Keelson or etcd, with one or three members on this machine. Load is sent to the leader. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { methods, TestClient } from '../support/client.ts'
import { EtcdProcess } from '../support/etcd-process.ts'
import { freePorts } from '../support/free-port.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'

export interface Subject {
  /** The leader's `host:port`. */
  readonly endpoint: string
  readonly endpoints: readonly string[]
  readonly pids: readonly number[]
  stop(): Promise<void>
}

export interface Process extends AsyncDisposable {
  readonly endpoint: string
  readonly pid: number
  stop(): Promise<unknown>
}

/** Starts one member in its own directory with these bootstrap flags. */
export type Start = (directory: string, flags: readonly string[]) => Promise<Process>

/** The environment that the image and `npm start` use. */
export const serverEnvironment: Readonly<Record<string, string>> = JSON.parse(
  readFileSync(new URL('../../deploy/environment.json', import.meta.url), 'utf8'),
)

export const quotaFlag = '--quota-backend-bytes=16000000000'

export interface KeelsonOptions {
  /** Options for Node itself, such as profiling flags. */
  readonly nodeArgs?: readonly string[]
  readonly args?: readonly string[]
  /** Another build's `keelson.js`. */
  readonly program?: string
}

export function startKeelson(nodes: number, directory: string, options: KeelsonOptions = {}): Promise<Subject> {
  return prepareKeelson(nodes, directory, options).then((start) => start())
}

export function startEtcd(nodes: number, directory: string, args: readonly string[] = []): Promise<Subject> {
  return prepareEtcd(nodes, directory, args).then((start) => start())
}

/** A cluster that can be started, stopped and started again on the same data. */
export function prepareKeelson(
  nodes: number,
  directory: string,
  options: KeelsonOptions = {},
): Promise<() => Promise<Subject>> {
  return prepare(nodes, directory, keelsonStarter(options))
}

export function keelsonStarter({ args = [], ...options }: KeelsonOptions = {}): Start {
  return (dataDir, flags) => {
    return KeelsonProcess.start({ dataDir, args: [...flags, ...args], env: serverEnvironment, ...options })
  }
}

export function prepareEtcd(
  nodes: number,
  directory: string,
  args: readonly string[] = [],
): Promise<() => Promise<Subject>> {
  return prepare(nodes, directory, (dataDir, flags) => EtcdProcess.start(dataDir, [...flags, ...args]))
}

/** Returns the flags for each member of a new cluster. */
export async function bootstrapFlags(nodes: number): Promise<string[][]> {
  const ports = await freePorts(nodes)
  const urls = ports.map((port) => `http://127.0.0.1:${port}`)
  const initialCluster = urls.map((url, i) => `m${i}=${url}`).join(',')
  return urls.map((url, i) => [
    `--name=m${i}`,
    `--listen-peer-urls=${url}`,
    `--initial-advertise-peer-urls=${url}`,
    `--initial-cluster=${initialCluster}`,
    quotaFlag,
  ])
}

async function prepare(nodes: number, directory: string, start: Start): Promise<() => Promise<Subject>> {
  const members = await bootstrapFlags(nodes)
  return async () => {
    const processes = await Promise.all(members.map((flags, i) => start(join(directory, `m${i}`), flags)))
    const endpoints = processes.map(({ endpoint }) => endpoint)
    return {
      endpoint: await findLeaderEndpoint(endpoints),
      endpoints,
      pids: processes.map(({ pid }) => pid),
      stop: async () => {
        await Promise.all(processes.map((member) => member.stop()))
      },
    }
  }
}

export async function findLeaderEndpoint(endpoints: readonly string[]): Promise<string> {
  for (;;) {
    for (const endpoint of endpoints) {
      using client = new TestClient(endpoint)
      const { header, leader } = await client.call(methods.status, {})
      if (leader !== 0n && leader === header?.memberId) return endpoint
    }
  }
}

/** Total resident memory of these processes. */
export function residentBytes(pids: readonly number[]): number {
  return statusBytes(pids, 'VmRSS')
}

/** The part of `residentBytes` that no file backs, which the kernel cannot reclaim without swap. */
export function anonymousBytes(pids: readonly number[]): number {
  return statusBytes(pids, 'RssAnon')
}

function statusBytes(pids: readonly number[], field: string): number {
  let sum = 0
  for (const pid of pids) {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8')
    sum += Number(new RegExp(`${field}:\\s+(\\d+) kB`).exec(status)?.[1] ?? Number.NaN) * 1024
  }
  return sum
}

/** Clock ticks in `/proc/PID/stat`: 100 per second on every Linux that Node supports. */
const ticksPerSecond = 100

/** Total CPU time of these processes since they started. With `main`, counts only their event loop threads. */
export function cpuSeconds(pids: readonly number[], { main = false } = {}): number {
  let ticks = 0
  for (const pid of pids) {
    const stat = readFileSync(main ? `/proc/${pid}/task/${pid}/stat` : `/proc/${pid}/stat`, 'utf8')
    // Skip the process name, which may contain any character. State is field 3, and user and system time are fields 14
    // and 15.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    ticks += Number(fields[11]) + Number(fields[12])
  }
  return ticks / ticksPerSecond
}
