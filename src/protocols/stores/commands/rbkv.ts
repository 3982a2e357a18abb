import { join, resolve } from 'node:path'
import { addressFlags, parseAddressFlag, toAdvertiseUrl } from './addresses.ts'
import { findCluster } from './find-cluster.ts'
import { type StoreCommand, StoreUsageError } from './store-command.ts'

const flags = {
  'grpc-addr': { placeholder: 'ADDRESS', defaultValue: 'localhost:9501', doc: 'Address for client traffic.' },
  'raft-addr': {
    placeholder: 'ADDRESS',
    defaultValue: 'localhost:9601',
    doc: "Address for peer traffic. Also used as this member's name.",
  },
  'join-addr': {
    placeholder: 'ADDRESS',
    defaultValue: '',
    doc: 'The -grpc-addr of a member of the cluster to join. Needed on the first start.',
  },
  'log-dir': { placeholder: 'DIR', defaultValue: '', doc: 'Directory for the Raft log. Defaults to -kv-dir.' },
  'kv-dir': { placeholder: 'DIR', defaultValue: '', doc: 'Directory for the key-value data.' },
} as const

export const rbkv: StoreCommand<typeof flags> = {
  store: 'rbkv',
  argument: '',
  flags,
  async translate({ values }) {
    const name = values['raft-addr']
    const logDir = values['log-dir']
    const kvDir = values['kv-dir'] || values['log-dir']
    if (kvDir === '')
      throw new StoreUsageError('no directory given: set -kv-dir, and -log-dir to store the Raft log elsewhere')
    const grpc = parseAddressFlag(values['grpc-addr'], 'grpc-addr')
    const raft = parseAddressFlag(name, 'raft-addr')
    const dataDir = resolve(kvDir)
    const hasSeparateLogDir = logDir !== '' && resolve(logDir) !== dataDir
    const joinAddress = values['join-addr']
    const clientUrl = joinAddress === '' ? undefined : toAdvertiseUrl(parseAddressFlag(joinAddress, 'join-addr'))
    return {
      name,
      'data-dir': dataDir,
      ...(hasSeparateLogDir ? { 'wal-dir': join(resolve(logDir), 'wal') } : {}),
      ...(await addressFlags(name, { clients: grpc, peers: raft })),
      ...(await findCluster({ name, peerUrl: toAdvertiseUrl(raft), dataDir, clientUrl })),
    }
  },
}
