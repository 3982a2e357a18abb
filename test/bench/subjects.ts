/** The systems under test: Keelson or etcd, with one or three members on this machine. Load is sent to the leader. */

import { readFileSync } from 'node:fs'
import { runtimeEnvironment } from '../../src/server/app/runtime-environment.ts'
import { TestCluster } from '../support/cluster.ts'
import { EtcdCluster } from '../support/etcd-cluster.ts'
import { findLeaderEndpoint } from '../support/find-leader.ts'
import { shortLogLines } from '../support/logged-process.ts'

export interface Subject {
  /** The leader's `host:port`. */
  readonly endpoint: string
  readonly endpoints: readonly string[]
  readonly pids: readonly number[]
  stop(): Promise<void>
}

export type Cluster = TestCluster | EtcdCluster

/** The environment that the image and `npm start` use. */
export const serverEnvironment: Readonly<Record<string, string>> = runtimeEnvironment

const quotaFlag = '--quota-backend-bytes=16000000000'

export interface KeelsonOptions {
  /** Options for Node itself, such as profiling flags. */
  readonly nodeArgs?: readonly string[]
  readonly args?: readonly string[]
  /** Another build's `keelson.js`. */
  readonly program?: string
}

/** A build of Keelson, or undefined for etcd. */
export type Build = Pick<KeelsonOptions, 'program'> | undefined

/** Configures a cluster without starting it. The caller owns `directory`. */
export function createKeelsonCluster(
  members: number,
  directory: string,
  { args = [], ...options }: KeelsonOptions = {},
): Promise<TestCluster> {
  const settings = { env: serverEnvironment, told: false, logLinesMax: shortLogLines }
  return TestCluster.create({ ...settings, ...options, members, directory, args: [quotaFlag, ...args] })
}

/** Like `createKeelsonCluster`, but for etcd if `build` is undefined. */
export function createCluster(
  build: Build,
  members: number,
  directory: string,
  args: readonly string[] = [],
): Promise<Cluster> {
  return build === undefined
    ? EtcdCluster.create({ members, directory, args: [quotaFlag, ...args] })
    : createKeelsonCluster(members, directory, { ...build, args })
}

/** Starts all members. After `stop`, another call restarts them on the same data. */
export async function startSubject(cluster: Cluster): Promise<Subject> {
  const { members, endpoints } = cluster
  try {
    const processes = await Promise.all(members.map((member) => member.start()))
    return {
      endpoint: await findLeaderEndpoint(endpoints),
      endpoints,
      pids: processes.map(({ pid }) => pid),
      stop: async () => {
        await Promise.all(members.map((member) => member.process && member.stop()))
      },
    }
  } catch (error) {
    await cluster[Symbol.asyncDispose]()
    throw error
  }
}

export async function startKeelson(members: number, directory: string, options?: KeelsonOptions): Promise<Subject> {
  return startSubject(await createKeelsonCluster(members, directory, options))
}

export async function startEtcd(members: number, directory: string): Promise<Subject> {
  return startSubject(await createCluster(undefined, members, directory))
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

/** Total CPU time of these processes since they started. */
export function cpuSeconds(pids: readonly number[]): number {
  let ticks = 0
  for (const pid of pids) {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    // Skip the process name, which may contain any character. State is field 3, and user and system time are fields 14
    // and 15.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    ticks += Number(fields[11]) + Number(fields[12])
  }
  return ticks / ticksPerSecond
}

/** Total CPU time of this process's children that have exited, which are fields 16 and 17. */
export function endedChildrenCpuSeconds(): number {
  const stat = readFileSync('/proc/self/stat', 'utf8')
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return (Number(fields[13]) + Number(fields[14])) / ticksPerSecond
}
