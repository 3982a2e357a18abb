import { resolve } from 'node:path'
import { addressFlags, parseAddressFlag, toAdvertiseUrl } from './addresses.ts'
import { findCluster } from './find-cluster.ts'
import { type StoreCommand, StoreUsageError } from './store-command.ts'

const flags = {
  id: { placeholder: 'NAME', defaultValue: '', doc: 'Name of this member. Defaults to its Raft address.' },
  haddr: { placeholder: 'ADDRESS', defaultValue: 'localhost:11000', doc: 'Address for client traffic.' },
  raddr: { placeholder: 'ADDRESS', defaultValue: 'localhost:12000', doc: 'Address for peer traffic.' },
  join: {
    placeholder: 'ADDRESS',
    defaultValue: '',
    doc: 'The -haddr of a member of the cluster to join. Needed on the first start.',
  },
  inmem: {
    placeholder: '',
    defaultValue: 'false',
    doc: 'Keep the state in memory, with only the Raft log and snapshots on disk.',
  },
} as const

export const vault: StoreCommand<typeof flags> = {
  store: 'VaultDB',
  argument: 'DIR',
  flags,
  async translate({ values, args: [directory, ...stray] }) {
    if (!directory) throw new StoreUsageError('no directory given: pass it after the flags')
    if (stray.length > 0) throw new StoreUsageError(`flags must come before the directory: ${stray.join(' ')}`)
    const http = parseAddressFlag(values.haddr, 'haddr')
    const raft = parseAddressFlag(values.raddr, 'raddr')
    const name = values.id || values.raddr
    const dataDir = resolve(directory)
    const clientUrl = values.join === '' ? undefined : toAdvertiseUrl(parseAddressFlag(values.join, 'join'))
    return {
      name,
      'data-dir': dataDir,
      ...(await addressFlags(name, { clients: http, peers: raft })),
      'storage-engine': values.inmem === 'true' ? 'memory' : 'rocksdb',
      'http-api': 'vault',
      ...(await findCluster({ name, peerUrl: toAdvertiseUrl(raft), dataDir, clientUrl })),
    }
  },
}
