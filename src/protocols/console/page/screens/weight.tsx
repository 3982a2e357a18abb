/** Bytes, keys and writes by prefix. */

import { type Bytes, escapeBytes, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import { type Base64, routes, type WeighResponse, type Weight } from '../../messages.ts'
import { buildPageUrl, type PageLocation, type Query } from '../formats/page-url.ts'
import { formatCount, formatSize, formatTimestamp } from '../formats/units.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { call, session } from '../server/requests.ts'
import { Breadcrumbs } from '../ui/breadcrumbs.tsx'
import { Field, NavigationForm, Select } from '../ui/form.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Facts, Failure, Heading, KeyText, Share, ToggleGroup } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'
import { useWriters, WriterList } from './writers.tsx'

const measures = {
  Total: ({ bytes, history_bytes }: Weight) => int64ToNumber(bytes) + int64ToNumber(history_bytes),
  Bytes: ({ bytes }: Weight) => int64ToNumber(bytes),
  History: ({ history_bytes }: Weight) => int64ToNumber(history_bytes),
  Keys: ({ keys }: Weight) => int64ToNumber(keys),
  Writes: ({ writes }: Weight) => int64ToNumber(writes),
}
type Order = keyof typeof measures
const orders = Object.keys(measures) as Order[]
const figures: Record<Order, (weight: Weight) => string> = {
  Total: (weight) => formatSize(measures.Total(weight)),
  Bytes: (weight) => formatSize(measures.Bytes(weight)),
  History: (weight) => formatSize(measures.History(weight)),
  Keys: (weight) => formatCount(measures.Keys(weight)),
  Writes: (weight) => formatCount(measures.Writes(weight)),
}

/** False for a row that covers only the keys directly under its prefix, while other rows cover the folders there. */
function isWholeFolder(prefix: Base64, all: readonly Base64[]): boolean {
  return !all.some((other) => other !== prefix && decodeBase64(other).startsWith(decodeBase64(prefix)))
}

function Totals({ total, since_ms, since_revision }: WeighResponse) {
  const since = since_ms ? formatTimestamp(int64ToNumber(since_ms)) : `revision ${int64ToNumber(since_revision)}`
  const facts = {
    Total: figures.Total(total),
    'Current keys and values': figures.Bytes(total),
    'History, until compaction': figures.History(total),
    Keys: figures.Keys(total),
    [`Writes since ${since}`]: figures.Writes(total),
  }
  return <Facts kind="tiles" facts={facts} />
}

/** A folder with this share of the whole says nothing until it is opened. */
const dominantShare = 0.9
const automaticLevelsMax = 4

/** Without a `depth`, adds levels while one folder has nearly everything, as `/registry/` does in Kubernetes. */
async function weigh(path: Bytes, order: Order, request: { depth: string | null }, signal: AbortSignal) {
  for (let depth = 1; ; depth++) {
    const response = await call<WeighResponse>(routes.weigh, { ...request, depth: request.depth || depth }, signal)
    const [top = {}] = response.weights ?? []
    const levels =
      decodeBase64(top.prefix)
        .slice(path.length)
        .match(/[^/]\//g)?.length ?? 0
    const isDominant = measures[order](top) > dominantShare * measures[order](response.total)
    if (request.depth || !isDominant || levels < depth || depth === automaticLevelsMax) return response
  }
}

export function WeightScreen({ path, query }: PageLocation) {
  const order = orders.find((one) => one === query.get('by')) ?? 'Total'
  const hours = query.get('hours') ?? '1'
  const depth = query.get('depth')
  const request = { prefix: btoa(path), depth, order: order.toUpperCase(), seconds: Number(hours) * 3600, limit: 100 }
  const load = useLoad((signal) => weigh(path, order, request, signal), request)
  const to = (prefix: Bytes, changed: Query = {}) =>
    buildPageUrl('weight', prefix, { ...Object.fromEntries(query), ...changed })
  const prefixes = load.value?.weights?.map(({ prefix = '' }) => prefix) ?? []
  const writers = useWriters(prefixes.filter((prefix) => isWholeFolder(prefix, prefixes)))
  const columns = {
    Prefix: ({ prefix }: Weight) =>
      decodeBase64(prefix) === path ? (
        <span class="muted">keys directly here</span>
      ) : (
        <a href={to(decodeBase64(prefix))}>
          <KeyText bytes={decodeBase64(prefix)} />
        </a>
      ),
    Share: (weight: Weight) => (
      <Share part={measures[order](weight)} whole={measures[order](load.value?.total ?? {})} />
    ),
    ...figures,
    ...(session().admin && {
      Writers: ({ prefix = '' }: Weight) => <WriterList writers={writers.value?.get(prefix)} />,
    }),
    Actions: ({ prefix }: Weight) => (
      <>
        <a href={buildPageUrl('changes', decodeBase64(prefix), { period: 'all' })}>Changes</a> ·{' '}
        <a href={buildPageUrl('keys', decodeBase64(prefix), { as: 'prefix' })}>Browse</a>
      </>
    ),
  }
  const choice = (
    <ToggleGroup label="Order" options={orders} value={order} onChange={(by) => location.assign(to(path, { by }))} />
  )
  return (
    <>
      <Heading
        title="Weight"
        about="Space and writes by prefix. The total includes history, which counts towards the quota too."
      />
      <NavigationForm
        action="Weigh"
        to={(fields) => to(parseEscaped(fields('path')), { depth: fields('depth'), hours: fields('hours') })}
      >
        <Field label="Prefix" name="path" initial={escapeBytes(path)} placeholder="all keys" />
        <Field label="Levels" name="depth" type="number" initial={depth} placeholder="auto" />
        <Select
          label="Writes of"
          name="hours"
          initial={hours}
          options={{ 0: 'all history', 1: 'the last hour', 6: 'the last 6 hours', 24: 'the last day' }}
        />
      </NavigationForm>
      {load.value && <Totals {...load.value} />}
      <Card title={<Breadcrumbs path={path} to={to} />} actions={choice}>
        <Loaded load={load}>
          {({ weights = [] }) => (
            <Table label="Prefixes" rows={weights} empty="There are no keys here." columns={columns} figures={orders} />
          )}
        </Loaded>
        <Failure error={writers.error} />
        {load.value?.more && <p class="more muted">Only the {request.limit} heaviest are shown.</p>}
      </Card>
    </>
  )
}
