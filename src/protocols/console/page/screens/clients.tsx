/** The clients of the whole cluster, the heaviest first. The URL may select one client by its ID. */
import { ShieldOff } from 'lucide-preact'
import { type Bytes, encodeText, escapeBytes, escapeName } from '../../../../operations/key-files/bytes.ts'
import { Block, Disconnect, Unblock } from '../dialogs/clients.tsx'
import { buildPageUrl, type PageLocation } from '../formats/page-url.ts'
import { formatCount, formatMs, formatQuantity, formatRounded, formatSeconds, formatSize } from '../formats/units.ts'
import {
  type ClientInfo,
  type ClientList,
  clientsListedMax,
  listClients,
  type Traffic,
  type Work,
} from '../server/clients.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { session } from '../server/requests.ts'
import { DialogButton } from '../ui/action.tsx'
import { ClientDetail, listMissing } from '../ui/author.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge, Card, Empty, folderUrl, Heading, KeyText, keyUrl, Notice, Share } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'

const pollMs = 2000
const clientsListed = 100

function BlockState({ blocked_seconds: seconds, not_blocked_on: open = [] }: ClientInfo) {
  if (seconds === undefined) return null
  if (open.length === 0) return <Badge tone="bad">blocked for {formatSeconds(seconds)}</Badge>
  return (
    <>
      <Badge tone="warn">partly blocked</Badge>
      <small>Not blocked on {escapeName(open.join(', '))}. A member that restarts or joins has no blocks.</small>
    </>
  )
}

function ClientActions({ id, blocked_seconds }: ClientInfo) {
  const isBlocked = blocked_seconds !== undefined
  return (
    <>
      <DialogButton admin kind="danger" opens={<Block id={id} />}>
        {isBlocked ? 'Block again' : 'Block'}
      </DialogButton>
      <DialogButton admin opens={isBlocked ? <Unblock id={id} /> : <Disconnect id={id} />}>
        {isBlocked ? 'Unblock' : 'Disconnect'}
      </DialogButton>
    </>
  )
}

function Identity(client: ClientInfo) {
  const { id, addresses = [], certificate_names = [], user_agents = [] } = client
  const lines = [addresses, certificate_names.map((name) => `certificate ${name}`), user_agents]
  return (
    <div>
      <b>{escapeName(id)}</b> <BlockState {...client} />
      {lines.map((line, i) => line.length > 0 && <ClientDetail key={i} text={line.join(', ')} />)}
    </div>
  )
}

/** Omits what the samples have not measured. */
function formatWork({ requests, bytes, keys_scanned }: Work, seconds: number): string {
  return [
    requests && `${formatRounded(int64ToNumber(requests) / seconds)}/s`,
    bytes && `${formatSize(int64ToNumber(bytes) / seconds)}/s`,
    keys_scanned && `${formatRounded(int64ToNumber(keys_scanned) / seconds)} keys scanned/s`,
  ]
    .filter((part) => part !== undefined)
    .join(', ')
}

interface RatesProps {
  readonly traffic: Traffic | undefined
  readonly seconds: number
  readonly prefixUrlOf: (prefix: Bytes) => string
}

function Rates({ traffic = {}, seconds, prefixUrlOf }: RatesProps) {
  const total = formatWork(traffic, seconds)
  if (total === '') return <>–</>
  const { prefixes = [], hot_key: hot } = traffic
  const hotKey = decodeBase64(hot?.key)
  return (
    <div class="rates">
      {total}
      {prefixes.map(({ prefix, ...work }) => (
        <small key={prefix}>
          {prefix ? (
            <a href={prefixUrlOf(decodeBase64(prefix))}>
              <KeyText bytes={decodeBase64(prefix)} />
            </a>
          ) : (
            '(no prefix)'
          )}{' '}
          {formatWork(work, seconds)}
        </small>
      ))}
      {hot && (
        <small>
          <Badge tone="warn">hot key</Badge>{' '}
          <a href={hot.truncated ? folderUrl(hotKey) : keyUrl(hotKey)}>
            <KeyText bytes={hotKey} />
          </a>{' '}
          {formatWork(hot, seconds)}
        </small>
      )}
    </div>
  )
}

function Load({ client, total, seconds }: { client: ClientInfo; total: number; seconds: number }) {
  const rejected = int64ToNumber(client.rejected_requests)
  return (
    <div>
      <Share part={int64ToNumber(client.load)} whole={total} />
      {rejected > 0 && <small>{formatRounded(rejected / seconds)} requests/s rejected</small>}
    </div>
  )
}

function Waiting({ client: { reads, writes }, seconds }: { client: ClientInfo; seconds: number }) {
  const requests = int64ToNumber(reads?.requests) + int64ToNumber(writes?.requests)
  const waitMs = int64ToNumber(reads?.wait_ms) + int64ToNumber(writes?.wait_ms)
  if (requests === 0) return <>–</>
  return (
    <div>
      {formatMs(waitMs / seconds)}/s <small>{formatMs(waitMs / requests)} per request</small>
    </div>
  )
}

function ClientTable({ list, path }: { list: ClientList; path: Bytes }) {
  const { clients = [], more, missing_members: missing = [], window_seconds: seconds } = list
  const totalLoad = clients.reduce((sum, { load }) => sum + int64ToNumber(load), 0)
  const rows = clients.filter(({ id }) => path === '' || encodeText(id) === path)
  const empty =
    path === ''
      ? 'No client is connected.'
      : `${escapeBytes(path)} is not ${more ? `among the ${formatCount(clientsListedMax)} heaviest clients` : 'connected now'}.`
  return (
    <>
      {missing.map((member, i) => (
        <Notice key={i} tone="warn">
          The clients of {listMissing([member])} are not listed: {escapeName(member.error ?? 'no response')}
        </Notice>
      ))}
      <Table
        label="Clients"
        rows={rows}
        rowKey={({ id }) => id}
        empty={empty}
        columns={{
          Client: (client) => <Identity {...client} />,
          Load: (client) => <Load client={client} total={totalLoad} seconds={seconds} />,
          Writes: ({ writes }) => (
            <Rates traffic={writes} seconds={seconds} prefixUrlOf={(prefix) => buildPageUrl('changes', prefix)} />
          ),
          Reads: ({ reads }) => <Rates traffic={reads} seconds={seconds} prefixUrlOf={folderUrl} />,
          Waiting: (client) => <Waiting client={client} seconds={seconds} />,
          Connections: ({ connections = 0, watchers = 0, members = [], memory_bytes }) => (
            <div>
              {formatCount(connections)} {members.length > 0 && `to ${escapeName(members.join(', '))}`}
              <small>{formatQuantity(watchers, 'watcher')}</small>
              <small>{formatSize(int64ToNumber(memory_bytes))} of memory</small>
            </div>
          ),
          Actions: (client) => <ClientActions {...client} />,
        }}
      />
      {more && path === '' && (
        <p class="more muted">Only the {clientsListed} heaviest and the blocked clients are shown.</p>
      )}
    </>
  )
}

function Clients({ path }: { path: Bytes }) {
  const limit = path === '' ? clientsListed : clientsListedMax
  const load = useLoad((signal) => listClients(limit, signal), limit, pollMs)
  const title = load.value ? `The last ${load.value.window_seconds} seconds` : 'Now'
  return (
    <Card title={title} actions={path !== '' && <a href={buildPageUrl('clients')}>All clients</a>}>
      <Loaded load={load}>{(list) => <ClientTable list={list} path={path} />}</Loaded>
    </Card>
  )
}

export function ClientsScreen({ path }: PageLocation) {
  return (
    <>
      <Heading
        title="Clients"
        about="Who uses the cluster, the heaviest first. A client is a user, or else a certificate name, or else an address."
      />
      {session().admin ? (
        <Clients path={path} />
      ) : (
        <Empty icon={ShieldOff}>Only users with the root role can see clients.</Empty>
      )}
    </>
  )
}
