/**
 * Redirects into the simulation everything that a member takes directly from Node.js rather than through
 * `src/platform/io`. This is never undone, so simulations run in their own process.
 */
import { Agent, Server } from 'node:http'
import type { LookupFunction } from 'node:net'
import { realProcesses } from '../../../../src/platform/io/processes.ts'
import { Member } from '../../../../src/server/member/member.ts'
import { Wal, type WalOptions } from '../../../../src/storage/wal/wal.ts'
import type { Engines } from './engine.ts'
import type { Network } from './network.ts'
import { runningProcess, type Scheduler } from './scheduler.ts'

export interface Runtime {
  readonly scheduler: Scheduler
  readonly network: Network
  readonly engines: Engines
  readonly wal: Pick<WalOptions, 'segmentBytes' | 'preparedBytes'>
}

let current: Runtime
let isInstalled = false
let lastPid = 0
const servers: Server[] = []
const { close: closeServer } = Server.prototype

export function useRuntime(runtime: Runtime): void {
  current = runtime
  lastPid = 0
  // Install only once, because V8 discards optimized code whenever a global or a prototype changes.
  if (!isInstalled) install()
  isInstalled = true
}

/** Node.js retains an HTTP parser or server until it is closed, which would leak the whole run. */
export function releaseRuntime(): void {
  current.network.closeParsers()
  for (const server of servers.splice(0)) closeServer.call(server)
}

function install(): void {
  const { open, create } = Wal
  Object.assign(globalThis, {
    setImmediate: (run: () => void) => runningProcess().soon(run),
    setTimeout: refuse('setTimeout'),
    setInterval: refuse('setInterval'),
    // Used by the sources after `runner/bundle.ts` has patched them.
    simulatedResolver: () => current.network.dns.resolverOf(runningProcess()),
    simulatedEngines: () => current.engines,
  })
  // Node's own `queueMicrotask` wraps each callback in an AsyncResource.
  const resolved = Promise.resolve()
  globalThis.queueMicrotask = (run) => void resolved.then(run) // a rejection fails the run
  Math.random = refuse('Math.random')
  performance.now = () => current.scheduler.nowMs
  Wal.open = async (options) => {
    const opened = await open({ ...options, ...current.wal })
    runningProcess().recoveredSlots = opened.slots
    return opened
  }
  Wal.create = (options) => create({ ...options, ...current.wal })
  const { start } = Member.prototype
  Member.prototype.start = function (this: Member) {
    runningProcess().onMemberStart?.(this)
    start.call(this)
  }
  installNetwork()
  installProcessIds()
}

function refuse(name: string): () => never {
  return () => {
    throw new TypeError(`${name} does not follow the seed: take the clock or the entropy of src/platform/io`)
  }
}

function installNetwork(): void {
  Object.assign(Agent.prototype, {
    createConnection: ({ host, lookup }: { host: string; lookup: LookupFunction }) =>
      current.network.connect(runningProcess(), host, lookup),
  })
  Object.assign(Server.prototype, {
    listen(this: Server, { port }: { port: number }): Server {
      const owner = runningProcess()
      servers.push(this)
      current.network.listeners.set(owner.address, { owner, accept: (socket) => this.emit('connection', socket) })
      this.address = () => ({ address: owner.address, family: 'IPv4', port })
      owner.soon(() => this.emit('listening'))
      return this
    },
    close(onClosed: () => void): void {
      current.network.listeners.delete(runningProcess().address)
      runningProcess().soon(onClosed)
    },
  })
}

/** A machine runs one process at a time, so any other owner of a lock file is dead. */
function installProcessIds(): void {
  Object.defineProperty(realProcesses, 'self', { get: () => ({ pid: ++lastPid, startTicks: 1, boot: 'simulated' }) })
  realProcesses.isAlive = () => false
}
