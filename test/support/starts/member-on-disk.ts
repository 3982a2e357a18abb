/**
 * Runs a real member on a simulated disk across restarts. It uses the memory engine, which writes all of its files
 * through `Files`.
 */
import { PutRequest, RangeRequest } from '../../../src/generated/etcdserverpb/kv.ts'
import type { Files } from '../../../src/platform/io/files.ts'
import type { Call } from '../../../src/protocols/api/calls/member-port.ts'
import type { Host } from '../../../src/server/member/host.ts'
import { withDeadline } from '../deadline.ts'
import { type HostInTest, openHost } from '../host.ts'

export const dataDir = '/data'
export const self = { name: 'a', peerUrls: ['http://10.0.0.1:2380'] }

export interface Start extends Partial<Omit<HostInTest, 'config'>> {
  readonly config?: Partial<HostInTest['config']>
}

const nobody: Call = { deadlineMs: undefined, canceled: false, commonName: undefined, metadata: () => undefined }

/** Opens a member on the existing files, with no listening port and short timeouts. */
export function openMemberOnDisk(files: Files, { config, ...options }: Start = {}): Promise<Host> {
  return openHost({
    files,
    ...options,
    config: {
      dataDir,
      name: self.name,
      initialCluster: [self],
      storageEngine: 'memory',
      listenPeerUrls: [],
      heartbeatIntervalMs: 10,
      electionTimeoutMs: 100,
      ...config,
    },
  })
}

/** Starts the member, waits until it serves, runs `work` and stops it cleanly. */
export async function withRunningMember<T>(files: Files, start: Start, work: (host: Host) => Promise<T>): Promise<T> {
  const host = await openMemberOnDisk(files, start)
  try {
    await withDeadline('the member starts', host.start())
    await withDeadline('the member serves', host.published)
    return await work(host)
  } finally {
    await withDeadline('the member stops', host.stop())
  }
}

export function put(host: Host, key: string, value: string): Promise<void> {
  const request = { case: 'put' as const, value: PutRequest.create({ key, value: Buffer.from(value) }) }
  const applied = new Promise<void>((resolve, reject) => {
    host.propose(request, nobody, (error) => (error === undefined ? resolve() : reject(error)))
  })
  return withDeadline(`the put of ${key} is applied`, applied)
}

/** Returns all keys as `key=value@revision`. */
export async function keysOf(host: Host): Promise<string[]> {
  const { kvs } = await host.keys.range(RangeRequest.create({ key: '\0', rangeEnd: '\0' }), undefined)
  return kvs.map(({ key, value, modRevision }) => `${key}=${value}@${modRevision}`)
}
