/** Lists leases with their remaining TTL and attached keys. The URL may select a single lease. */
import { Plus } from 'lucide-preact'
import type { Int64 } from '../../messages.ts'
import { Grant, Revoke } from '../dialogs/leases.tsx'
import { describeError } from '../formats/errors.ts'
import { buildPageUrl, type PageLocation } from '../formats/page-url.ts'
import { formatQuantity, formatSeconds } from '../formats/units.ts'
import { decodeBase64, etcd, formatLeaseId, int64ToNumber, type Lease, parseLeaseId } from '../server/etcd.ts'
import { hiddenKeysText, listLeases, loadLease, missingLeaseText, type VisibleLease } from '../server/leases.ts'
import { DialogButton } from '../ui/action.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Pager } from '../ui/pager.tsx'
import { Bar, Card, Empty, Facts, Heading, KeyLink, Notice } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'

const pageSize = 25
const pollMs = 3000

export function formatTimeLeft({ TTL }: Lease): string {
  return int64ToNumber(TTL) < 0 ? 'ended' : `${formatSeconds(int64ToNumber(TTL))} left`
}

export function LeaseLink({ id }: { id: Int64 }) {
  return (
    <a href={buildPageUrl('leases', formatLeaseId(id))}>
      <code>{formatLeaseId(id)}</code>
    </a>
  )
}

export function LeaseWithTime({ id }: { id: Int64 }) {
  const { value, error } = useLoad((signal) => etcd<Lease>('lease/timetolive', { ID: id }, signal), id, 1000)
  return (
    <div class="row">
      <LeaseLink id={id} /> <span>{value ? formatTimeLeft(value) : error && describeError(error.message)}</span>
    </div>
  )
}

const columns = {
  Lease: ({ ID }: Lease) => <LeaseLink id={ID} />,
  Time: (lease: Lease) => (
    <>
      {formatTimeLeft(lease)}
      <Bar part={Math.max(0, int64ToNumber(lease.TTL))} whole={int64ToNumber(lease.grantedTTL)} />
    </>
  ),
  Granted: ({ grantedTTL }: Lease) => formatSeconds(int64ToNumber(grantedTTL)),
  Keys: ({ keys = [], keysHidden }: VisibleLease) => (
    <>
      {keys[0] ? <KeyLink bytes={decodeBase64(keys[0])} /> : keysHidden ? hiddenKeysText : 'none'}
      {keys.length > 1 && <small>and {formatQuantity(keys.length - 1, 'more key')}</small>}
    </>
  ),
  Actions: ({ ID, TTL }: Lease) =>
    int64ToNumber(TTL) >= 0 && (
      <DialogButton kind="danger" opens={<Revoke id={ID} />}>
        Revoke
      </DialogButton>
    ),
}

async function loadPage(from: string, signal: AbortSignal) {
  const { ids, isPartial } = await listLeases(signal)
  const names = ids
    .map(formatLeaseId)
    .filter((name) => name >= from)
    .sort()
  const rows = await Promise.all(names.slice(0, pageSize).map((name) => loadLease(parseLeaseId(name), signal)))
  return { rows, count: ids.length, isPartial, next: names[pageSize] }
}

function AllLeases({ from }: { from: string }) {
  return (
    <Loaded load={useLoad((signal) => loadPage(from, signal), from, pollMs)}>
      {({ rows, count, isPartial, next }) => (
        <Card title={formatQuantity(count, 'lease')}>
          {isPartial && <Notice>Only the leases of keys that you may read are listed.</Notice>}
          <Table
            label="Leases"
            rows={rows}
            columns={columns}
            empty={isPartial ? 'None of those keys has a lease.' : 'There are no leases.'}
          />
          <Pager
            first={from === '' ? undefined : buildPageUrl('leases')}
            next={next && buildPageUrl('leases', '', { from: next })}
          />
        </Card>
      )}
    </Loaded>
  )
}

function OneLease({ name }: { name: string }) {
  return (
    <Loaded load={useLoad(async (signal) => loadLease(parseLeaseId(name), signal), name, pollMs)}>
      {(lease) =>
        lease.grantedTTL === undefined ? (
          <Card title={<code>{name}</code>}>
            <Empty>{missingLeaseText}</Empty>
          </Card>
        ) : (
          <Card title={<code>{name}</code>} actions={columns.Actions(lease)}>
            <Facts facts={{ Time: columns.Time(lease), Granted: columns.Granted(lease) }} />
            <Table
              label="Keys of the lease"
              rows={lease.keys ?? []}
              empty={lease.keysHidden ? `Keys: ${hiddenKeysText}` : 'It has no keys.'}
              columns={{ Key: (key) => <KeyLink bytes={decodeBase64(key)} /> }}
            />
          </Card>
        )
      }
    </Loaded>
  )
}

export function LeasesScreen({ path, query }: PageLocation) {
  return (
    <>
      <Heading title="Leases" about="When a lease expires or is revoked, its keys are deleted.">
        <DialogButton kind="primary" icon={Plus} opens={<Grant />}>
          New lease
        </DialogButton>
      </Heading>
      {path === '' ? <AllLeases from={query.get('from') ?? ''} /> : <OneLease name={path} />}
    </>
  )
}
