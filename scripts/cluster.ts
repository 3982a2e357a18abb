/**
 * `npm run cluster`: runs three members on loopback in one terminal, with each log line prefixed by the member's name
 * in color. Client endpoints: 127.0.0.1:2379, :22379, :32379. Data: ./keelson-data/cluster. Ctrl-C stops all three.
 */
import { runMembers } from './run-members.ts'

const members = [
  { name: 'm1', client: 2379, peer: 2380, colour: 36 },
  { name: 'm2', client: 22379, peer: 22380, colour: 33 },
  { name: 'm3', client: 32379, peer: 32380, colour: 35 },
]

const hint = `
  Three members: etcdctl --endpoints 127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379 endpoint status -w table
  Web console: http://127.0.0.1:2379/ui
  Kill one (its pid is in the name of a file member/lock.* in its data directory) and the others keep serving. Ctrl-C stops all.
`
await runMembers('cluster', members, hint)
