import { lookup } from 'node:dns/promises'
import { resolve } from 'node:path'
import type { HostPort } from '../../../base/address.ts'
import { parseAddressFlag, splitAddressFlag, toAdvertiseUrl, toHttpUrl, toListenUrl } from './addresses.ts'
import { type StoreCommand, StoreUsageError } from './store-command.ts'

const flags = {
  name: { placeholder: 'NAME', defaultValue: 'default', doc: 'Name of this member, as listed in --peers.' },
  listen: { placeholder: 'ADDRESS', defaultValue: ':2379', doc: 'Address for client traffic.' },
  peers: {
    placeholder: 'MEMBERS',
    defaultValue: '',
    doc: 'All cluster members, as NAME:PORT,NAME:PORT. Defaults to this member alone.',
  },
  data: { placeholder: 'DIR', defaultValue: '', doc: 'Data directory. Defaults to data/NAME.' },
} as const

/** Mini-etcd uses one port for clients and peers. Keelson needs two, so the peer port is offset by this much. */
const peerPortOffset = 1_000

export const mini: StoreCommand<typeof flags> = {
  store: 'Mini-etcd',
  argument: '',
  flags,
  async translate({ values }) {
    const clients = parseAddressFlag(values.listen, 'listen')
    const peers =
      values.peers === ''
        ? []
        : splitAddressFlag(values.peers, 'peers').map((peer) => parseAddressFlag(peer.trim(), 'peers'))
    const self = peers.find(({ host }) => host === values.name)
    if (peers.length > 0 && self === undefined) {
      throw new StoreUsageError(
        `-name=${values.name} is not listed in -peers: ${peers.map(({ host }) => host).join(', ')}`,
      )
    }
    const usesOnePort = self === undefined || self.port === clients.port
    // The names in -peers may be host names or, on a single machine, only labels. If this member's name resolves as a
    // host, assume that all names do.
    const namesAreHosts = self !== undefined && (await isHost(self.host))
    const toPeerAddress = ({ host, port }: HostPort): HostPort => ({
      host: namesAreHosts ? host : 'localhost',
      port: usesOnePort ? port + peerPortOffset : port,
    })
    const own = toPeerAddress(self ?? { host: 'localhost', port: clients.port })
    const members = peers.length > 0 ? peers : [{ host: values.name, port: clients.port }]
    return {
      name: values.name,
      'data-dir': resolve(values.data || `data/${values.name}`),
      'listen-client-urls': await toListenUrl(clients),
      'advertise-client-urls': toAdvertiseUrl({ host: namesAreHosts ? values.name : clients.host, port: clients.port }),
      'listen-peer-urls': await toListenUrl(own),
      'initial-advertise-peer-urls': toHttpUrl(own),
      'initial-cluster': members.map((member) => `${member.host}=${toHttpUrl(toPeerAddress(member))}`).join(),
    }
  },
}

async function isHost(name: string): Promise<boolean> {
  return lookup(name).then(
    () => true,
    () => false,
  )
}
