import { resolve } from 'node:path'
import { completeUrl, localhost } from '../../../base/address.ts'
import { parseAddressFlag, splitAddressFlag, toAdvertiseUrl, toListenUrl } from './addresses.ts'
import { type StoreCommand, StoreUsageError } from './store-command.ts'

const flags = {
  id: {
    placeholder: 'NUMBER',
    defaultValue: '1',
    doc: "This member's position in --cluster, starting at 1. Also used as its name.",
  },
  cluster: {
    placeholder: 'URLS',
    defaultValue: 'http://127.0.0.1:9021',
    doc: 'Peer URLs of all members, in ID order.',
  },
  port: { placeholder: 'PORT', defaultValue: '9121', doc: 'Port for client traffic.' },
  join: { placeholder: '', defaultValue: 'false', doc: 'Join an existing cluster.' },
  rocksdb: {
    placeholder: '',
    defaultValue: 'false',
    doc: 'Store the state in RocksDB instead of in memory. The Raft log is always on disk.',
  },
} as const

export const meta: StoreCommand<typeof flags> = {
  store: 'metaStore',
  argument: '',
  flags,
  async translate({ values }) {
    const peers = splitAddressFlag(values.cluster, 'cluster').map(parsePeer)
    const own = peers[Number(values.id) - 1]
    if (own === undefined) {
      throw new StoreUsageError(
        `-id=${values.id} is out of range: -cluster lists ${peers.length} members, numbered from 1`,
      )
    }
    const onLoopback = /^(?:localhost|127\..*|::1)$/.test(own.host)
    if (!/^\d{1,5}$/.test(values.port) || Number(values.port) > 65_535) {
      throw new StoreUsageError(`invalid value ${JSON.stringify(values.port)} for -port: want a number up to 65535`)
    }
    const clients = { host: onLoopback ? 'localhost' : '', port: Number(values.port) }
    const engine = values.rocksdb === 'true' ? 'rocksdb' : 'memory'
    return {
      name: values.id,
      'data-dir': resolve('data', engine, values.id),
      'listen-client-urls': await toListenUrl(clients),
      'advertise-client-urls': toAdvertiseUrl({ host: own.host, port: clients.port }),
      'listen-peer-urls': await toListenUrl(own),
      'initial-advertise-peer-urls': own.url,
      'storage-engine': engine,
      'http-api': 'meta',
      ...(values.join === 'true'
        ? { join: peers.flatMap((peer) => (peer === own ? [] : [peer.url])).join() }
        : { 'initial-cluster': peers.map(({ url }, i) => `${i + 1}=${url}`).join() }),
    }
  },
}

function parsePeer(text: string) {
  const { host, port } = parseAddressFlag(text, 'cluster')
  return { url: completeUrl(text, localhost), host: host || localhost, port }
}
