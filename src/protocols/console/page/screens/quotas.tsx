/** The quotas by key prefix with their usage, and the dialogs that change them. */
import { Plus } from 'lucide-preact'
import { parseByteLimit, parseCountLimit } from '../../../../base/parse-limit.ts'
import { escapeBytes, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import type { Base64, Int64 } from '../../messages.ts'
import { buildPageUrl } from '../formats/page-url.ts'
import { formatCount, formatSize } from '../formats/units.ts'
import { decodeBase64, etcd, int64ToNumber } from '../server/etcd.ts'
import { listQuotas, type Quota } from '../server/quotas.ts'
import { DialogButton } from '../ui/action.tsx'
import { FormDialog } from '../ui/dialog.tsx'
import { Field, type FormValues } from '../ui/form.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge, Bar, Card, Heading, KeyText } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'

const pollMs = 3000
/** The same threshold as in the alert `KeelsonPrefixQuotaNearlyFull`. */
const nearlyFullShare = 0.8

/** The share of the quota's fullest size limit that is in use. */
function usedShare({ limits, used_bytes, used_keys }: Quota): number {
  const share = (used?: Int64, limit?: Int64) => (limit === undefined ? 0 : int64ToNumber(used) / int64ToNumber(limit))
  return Math.max(share(used_bytes, limits.bytes), share(used_keys, limits.keys))
}

function Usage(props: { used: Int64 | undefined; limit: Int64 | undefined; format: (value: number) => string }) {
  const { format } = props
  const [used, limit] = [int64ToNumber(props.used), int64ToNumber(props.limit)]
  if (limit === 0) return <span>{format(used)}, no limit</span>
  return (
    <div>
      {format(used)} of {format(limit)} <small>{Math.floor((100 * used) / limit)}%</small>
      <Bar part={used} whole={limit} />
    </div>
  )
}

function Status({ share }: { share: number }) {
  if (share >= 1) return <Badge tone="bad">full</Badge>
  return share >= nearlyFullShare ? <Badge tone="warn">nearly full</Badge> : <Badge tone="good">ok</Badge>
}

/** Formats a limit for editing, without rounding it. */
function formatExactSize(limit: Int64 | undefined): string {
  if (limit === undefined) return ''
  const short = formatSize(int64ToNumber(limit))
  return /^[\d.]+ \w+$/.test(short) && parseByteLimit(short) === int64ToNumber(limit) ? short : limit
}

function readLimit(fields: FormValues, name: string, parse: (text: string) => number): number | undefined {
  const text = fields(name).trim()
  try {
    return text === '' ? undefined : parse(text)
  } catch (cause) {
    throw new Error(`"${text}" is not a limit: ${(cause as Error).message}. Leave the field empty for no limit.`, {
      cause,
    })
  }
}

function SetQuota({ quota }: { quota?: Quota }) {
  const work = async (fields: FormValues): Promise<string> => {
    const limits = {
      bytes: readLimit(fields, 'bytes', parseByteLimit),
      keys: readLimit(fields, 'keys', parseCountLimit),
      write_bytes_per_second: readLimit(fields, 'rate', parseByteLimit),
    }
    if (Object.values(limits).every((limit) => limit === undefined)) throw new Error('Enter at least one limit.')
    const prefix = quota?.prefix ?? btoa(parseEscaped(fields('prefix')))
    const response = await etcd<{ quota: Quota }>('quota/set', { prefix, limits })
    if (usedShare(response.quota) <= 1) return 'The quota is set.'
    return 'The quota is set, but the prefix already exceeds it. Writes that add to it will be rejected.'
  }
  return (
    <FormDialog title={quota === undefined ? 'Set a quota' : 'Change the quota'} action="Save" work={work}>
      {quota === undefined ? (
        <Field label="Prefix" name="prefix" placeholder="/tenant-a/" required />
      ) : (
        <p>
          <KeyText bytes={decodeBase64(quota.prefix)} />
        </p>
      )}
      <Field label="Size" name="bytes" initial={formatExactSize(quota?.limits.bytes)} placeholder="no limit" />
      <Field label="Keys" name="keys" initial={quota?.limits.keys} placeholder="no limit" />
      <Field
        label="Writes per second, in bytes"
        name="rate"
        initial={formatExactSize(quota?.limits.write_bytes_per_second)}
        placeholder="no limit"
      />
      <p class="muted">Sizes take a unit, such as 2 GiB or 500 MB.</p>
    </FormDialog>
  )
}

function RemoveQuota({ prefix }: { prefix: Base64 }) {
  const work = () => etcd('quota/remove', { prefix }).then(() => 'The quota is removed.')
  return (
    <FormDialog title="Remove the quota" action="Remove" confirm={escapeBytes(decodeBase64(prefix))} work={work}>
      <p>
        The keys under <KeyText bytes={decodeBase64(prefix)} /> are kept, and this quota no longer limits them.
      </p>
    </FormDialog>
  )
}

const columns = {
  Prefix: ({ prefix }: Quota) => (
    <a href={buildPageUrl('weight', decodeBase64(prefix))}>
      <KeyText bytes={decodeBase64(prefix)} />
    </a>
  ),
  Status: (quota: Quota) => <Status share={usedShare(quota)} />,
  Size: ({ used_bytes, limits }: Quota) => <Usage used={used_bytes} limit={limits.bytes} format={formatSize} />,
  Keys: ({ used_keys, limits }: Quota) => <Usage used={used_keys} limit={limits.keys} format={formatCount} />,
  'Write rate': ({ limits: { write_bytes_per_second: rate } }: Quota) =>
    rate === undefined ? 'no limit' : `${formatSize(int64ToNumber(rate))}/s`,
  Actions: (quota: Quota) => (
    <div class="row">
      <DialogButton admin opens={<SetQuota quota={quota} />}>
        Change
      </DialogButton>
      <DialogButton admin kind="danger" opens={<RemoveQuota prefix={quota.prefix} />}>
        Remove
      </DialogButton>
    </div>
  ),
}

export function QuotasScreen() {
  const load = useLoad(listQuotas, '', pollMs)
  return (
    <>
      <Heading title="Quotas" about="Limits on the size, keys and write rate of a prefix.">
        <DialogButton admin kind="primary" icon={Plus} opens={<SetQuota />}>
          Set a quota
        </DialogButton>
      </Heading>
      <Card title="Fullest first">
        <Loaded load={load}>
          {({ quotas = [] }) => (
            <Table
              label="Quotas"
              rows={quotas.toSorted((a, b) => usedShare(b) - usedShare(a))}
              empty="No prefix that you may read has a quota."
              columns={columns}
            />
          )}
        </Loaded>
      </Card>
    </>
  )
}
