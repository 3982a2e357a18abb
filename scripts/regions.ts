/**
 * `npm run cluster -- regions`: runs three regions of three members on loopback, with a one-way latency of 40 ms. A
 * proxy in front of each peer port delays traffic from other regions. Data: ./keelson-data/regions. Ctrl-C stops all
 * nine members.
 */
import { memberId } from '../src/state/cluster/ids.ts'
import { parseCallerId } from '../test/support/peer/caller.ts'
import { TcpProxy } from '../test/support/peer/proxy.ts'
import { type LocalMember, runMembers } from './run-members.ts'

interface RegionMember extends LocalMember {
  readonly region: string
  readonly listenPeer: number
}

const latencyMs = 40
const token = 'regions'
const regions = [
  { region: 'east', ports: 23100, colour: 36 },
  { region: 'west', ports: 23200, colour: 33 },
  { region: 'south', ports: 23300, colour: 35 },
]
const numbers = [1, 2, 3]
const topology = regions.map(({ region }) => `${region}=${numbers.map((n) => `${region}${n}`)}`).join(';')
const shared = ['--enable-c-raft', `--c-raft-initial-topology=${topology}`, `--initial-cluster-token=${token}`]
const members: readonly RegionMember[] = regions.flatMap(({ region, ports, colour }) =>
  numbers.map((n) => ({
    name: `${region}${n}`,
    region,
    client: ports + n,
    peer: ports + 10 + n,
    listenPeer: ports + 20 + n,
    colour,
    flags: [...shared, `--c-raft-cluster=${region}`],
  })),
)

const hint = `
  Three regions, ${latencyMs} ms apart. Clients: east 127.0.0.1:23101-23103, west :23201-23203, south :23301-23303. Try:

    node dist/cli/keelsonctl.js --endpoints 127.0.0.1:23101 region list -w table
    node dist/cli/keelsonctl.js --endpoints 127.0.0.1:23101 put greeting hello
    node dist/cli/keelsonctl.js --endpoints 127.0.0.1:23301 get greeting
    node dist/cli/keelsonctl.js --endpoints 127.0.0.1:23201 top

  Kill a speaker, then its whole region, and write again; a member's pid is in the name of a file lock.* in
  keelson-data/regions/NAME/member. Ctrl-C stops all.
`

async function delay({ region, peer, listenPeer }: RegionMember): Promise<TcpProxy> {
  const near = members
    .filter((other) => other.region === region)
    .map((other) => memberId([`http://127.0.0.1:${other.peer}`], token).toString(16))
  const proxy = await TcpProxy.start({ host: '127.0.0.1', port: listenPeer }, peer).catch(
    (error: NodeJS.ErrnoException) => {
      console.error(
        `cannot listen on port ${peer} (${error.code}): stop the process that uses it, such as another npm run cluster -- regions`,
      )
      process.exit(1)
    },
  )
  proxy.latencyMs = latencyMs
  proxy.isLong = (head) => !near.includes(parseCallerId(head))
  return proxy
}

const proxies = await Promise.all(members.map(delay))
await runMembers('regions', members, hint)
await Promise.all(proxies.map((proxy) => proxy.close()))
