/** The quotas by key prefix with their usage, and the writes that they have recently rejected. */
import { Plus } from 'lucide-preact'
import { escapeName } from '../../../../operations/key-files/bytes.ts'
import { type Int64, type QuotaRejections, routes } from '../../messages.ts'
import { ChangeQuota, NewQuota, RemoveQuota } from '../dialogs/quotas.tsx'
import { buildPageUrl } from '../formats/page-url.ts'
import { formatCount, formatSeconds, formatSize } from '../formats/units.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { listQuotas, type Quota, usedShare } from '../server/quotas.ts'
import { call } from '../server/requests.ts'
import { DialogButton } from '../ui/action.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge, Bar, Card, Failure, Heading, KeyText, Notice } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'

const pollMs = 3000
/** The same threshold as in the alert `KeelsonPrefixQuotaNearlyFull`. */
const nearlyFullShare = 0.8

function Usage(props: { used: Int64 | undefined; limit: Int64 | undefined; format: (value: number) => string }) {
  const { format } = props
  const used = int64ToNumber(props.used)
  const limit = int64ToNumber(props.limit)
  if (limit === 0) return <span>{format(used)}, no limit</span>
  return (
    <div>
      {format(used)} of {format(limit)} <small>{Math.floor((100 * used) / limit)}%</small>
      <Bar part={used} whole={limit} />
    </div>
  )
}

const limitNames: Readonly<Record<string, string>> = { bytes: 'size', keys: 'keys', rate: 'write rate' }

/** @param latest the quota's latest rejection in the last minute */
function Status({ share, latest }: { share: number; latest: QuotaRejections['rejections'][number] | undefined }) {
  const badge = () => {
    if (share >= 1) return <Badge tone="bad">full</Badge>
    if (latest) return <Badge tone="bad">{latest.limit === 'rate' ? 'rate exceeded' : 'writes rejected'}</Badge>
    return share >= nearlyFullShare ? <Badge tone="warn">nearly full</Badge> : <Badge tone="good">ok</Badge>
  }
  return (
    <div>
      {badge()}
      {latest && (
        <small>
          The limit on the {limitNames[latest.limit] ?? latest.limit} rejected a write{' '}
          {formatSeconds(latest.agoMs / 1000)} ago
        </small>
      )}
    </div>
  )
}

const columnsWith = (rejections: QuotaRejections['rejections']) => ({
  Prefix: ({ prefix }: Quota) => (
    <a href={buildPageUrl('weight', decodeBase64(prefix))}>
      <KeyText bytes={decodeBase64(prefix)} />
    </a>
  ),
  Status: (quota: Quota) => (
    <Status share={usedShare(quota)} latest={rejections.find(({ prefix }) => prefix === quota.prefix)} />
  ),
  Size: ({ used_bytes, limits }: Quota) => <Usage used={used_bytes} limit={limits.bytes} format={formatSize} />,
  Keys: ({ used_keys, limits }: Quota) => <Usage used={used_keys} limit={limits.keys} format={formatCount} />,
  'Write rate': ({ limits: { write_bytes_per_second: rate } }: Quota) =>
    rate === undefined ? 'no limit' : `${formatSize(int64ToNumber(rate))}/s`,
  Actions: (quota: Quota) => (
    <div class="row">
      <DialogButton admin opens={<ChangeQuota quota={quota} />}>
        Change
      </DialogButton>
      <DialogButton admin kind="danger" opens={<RemoveQuota quota={quota} />}>
        Remove
      </DialogButton>
    </div>
  ),
})

export function QuotasScreen() {
  const load = useLoad(listQuotas, '', pollMs)
  // Loaded apart from the quotas, so that a member that does not respond delays only the rejections.
  const recent = useLoad((signal) => call<QuotaRejections>(routes.quotaRejections, {}, signal), '', pollMs)
  const { rejections = [], silentMembers = [] } = recent.value ?? {}
  return (
    <>
      <Heading title="Quotas" about="Limits on the size, keys and write rate of a prefix.">
        <DialogButton admin kind="primary" icon={Plus} opens={<NewQuota />}>
          Set a quota
        </DialogButton>
      </Heading>
      {load.value && <Failure error={recent.error} />}
      {load.value?.quotas && silentMembers.length > 0 && (
        <Notice tone="warn">
          Writes that were rejected on {escapeName(silentMembers.join(', '))} are not shown. See Cluster for members
          that do not respond or run an older release.
        </Notice>
      )}
      <Card title="Fullest first">
        <Loaded load={load}>
          {({ quotas = [] }) => (
            <Table
              label="Quotas"
              rows={quotas.toSorted((a, b) => usedShare(b) - usedShare(a))}
              empty="No prefix that you may read has a quota."
              columns={columnsWith(rejections)}
            />
          )}
        </Loaded>
      </Card>
    </>
  )
}
