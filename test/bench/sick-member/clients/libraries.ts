/** The client libraries, and what an application can do with each. */
import { join } from 'node:path'
import { goProgram } from '../../../support/load-generators.ts'
import type { Connection, WaiterKind, WatchKind } from './protocol.ts'
import { driverFile, jetcdClassPath, jetcdDirectory, pythonDirectory } from './tools.ts'

export interface Library {
  readonly name: string
  /** Starts the driver. */
  readonly command: readonly string[]
  readonly installation?: string
  readonly connections: readonly Connection[]
  /** The library uses every member that it can reach, so the others are hidden until its streams are open on the sick one. */
  readonly isRoundRobin?: true
  readonly watches: readonly WatchKind[]
  readonly waiters: readonly WaiterKind[]
}

export const connections: readonly Connection[] = ['one', 'all', 'service']
const node = (file: string): string[] => [process.execPath, driverFile(file)]
const python = [join(pythonDirectory, 'bin', 'python'), driverFile('python_driver.py')]

export const libraries: readonly Library[] = [
  {
    name: 'go',
    command: [goProgram('clientdriver')],
    connections,
    isRoundRobin: true,
    watches: ['watch', 'leader-watch', 'progress-watch', 'busy-watch'],
    waiters: ['lock', 'election'],
  },
  {
    name: 'jetcd',
    command: [
      'java',
      // Otherwise, a killed driver leaves a cache directory behind.
      '-Dvertx.disableFileCPResolving=true',
      '-XX:TieredStopAtLevel=1',
      '-XX:+UseSerialGC',
      '-XX:-UsePerfData',
      '-cp',
      jetcdClassPath,
      'JetcdDriver',
    ],
    installation: jetcdDirectory,
    connections,
    isRoundRobin: true,
    watches: ['watch'],
    waiters: ['lock-service', 'election-service'],
  },
  { name: 'npm-etcd3', command: node('npm-etcd3.ts'), connections, watches: ['watch'], waiters: ['election'] },
  {
    name: 'python-etcd3',
    // The library reopens a failed watch stream in a busy loop, and its messages are too old for protobuf's native runtime.
    command: ['nice', '-n', '5', 'env', 'PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION=python', ...python, 'etcd3'],
    installation: pythonDirectory,
    connections: ['one', 'service'],
    watches: ['watch'],
    waiters: ['key-lock'],
  },
  {
    name: 'etcd3gw',
    command: [...python, 'etcd3gw'],
    installation: pythonDirectory,
    connections: ['one', 'service'],
    watches: ['watch'],
    waiters: ['lock-service', 'election-service'],
  },
  {
    name: 'keelson-client',
    command: node('keelson-client.ts'),
    connections,
    watches: ['watch'],
    waiters: ['lock', 'election'],
  },
]
