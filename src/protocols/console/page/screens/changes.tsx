/** A timeline of the changes under a prefix, from any point of which the prefix can be restored. */
import { RefreshCw, RotateCcw } from 'lucide-preact'
import { type Bytes, escapeBytes, parseEscaped } from '../../../../tools/key-files/bytes.ts'
import { type ChangedRevision, type ChangesResponse, routes } from '../../messages.ts'
import { RestorePreview } from '../dialogs/selection.tsx'
import { buildPageUrl, type PageLocation, parseRevisionParam } from '../formats/page-url.ts'
import { describeTime } from '../formats/revision-times.ts'
import { formatQuantity } from '../formats/units.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { call } from '../server/requests.ts'
import { DialogButton } from '../ui/action.tsx'
import { Breadcrumbs } from '../ui/breadcrumbs.tsx'
import { Field, NavigationForm, Select } from '../ui/form.tsx'
import { Loaded, refresh, useLoad } from '../ui/load.tsx'
import { Button, Card, Heading, KeyText, WriteBadge } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'

const periodNames = { hour: 'Last hour', minutes: 'Last 10 minutes', day: 'Last day', all: 'Since the last compaction' }
const periodSeconds = new Map(Object.entries({ hour: 3600, minutes: 600, day: 86_400, all: 0 }))

/** Each key links to the difference that the revision made. */
function ChangedKeys({ revision, keys, count }: ChangedRevision) {
  const hidden = int64ToNumber(count) - keys.length
  return (
    <ul>
      {keys.map(({ key, version }) => (
        <li key={key}>
          <WriteBadge version={int64ToNumber(version)} />{' '}
          <a href={buildPageUrl('history', decodeBase64(key), { rev: revision })}>
            <KeyText bytes={decodeBase64(key)} />
          </a>
        </li>
      ))}
      {hidden > 0 && <li class="muted">and {formatQuantity(hidden, 'more key')}</li>}
    </ul>
  )
}

function Revisions({ path, period, response }: { path: Bytes; period: string; response: ChangesResponse }) {
  const { revisions = [], more, compact_revision: compacted } = response
  const columns = {
    Time: ({ time_ms, revision }: ChangedRevision) => (
      <>
        {describeTime(int64ToNumber(time_ms))} <small>revision {revision}</small>
      </>
    ),
    Keys: (change: ChangedRevision) => <ChangedKeys {...change} />,
    Actions: ({ revision }: ChangedRevision) => (
      <DialogButton icon={RotateCcw} opens={<RestorePreview prefix={path} revision={int64ToNumber(revision) - 1} />}>
        Restore to before
      </DialogButton>
    ),
  }
  return (
    <>
      <Table label="Changes" rows={revisions} columns={columns} empty="Nothing changed in this period." />
      {more && (
        <div class="more">
          <a class="button" href={buildPageUrl('changes', path, { period, before: revisions.at(-1)?.revision })}>
            Older changes
          </a>
        </div>
      )}
      {!more && compacted && <p class="more muted">Changes up to revision {compacted} are compacted.</p>}
    </>
  )
}

export function ChangesScreen({ path, query }: PageLocation) {
  const period = query.get('period') ?? 'hour'
  const seconds = periodSeconds.get(period)
  const request = { prefix: btoa(path), seconds, before: parseRevisionParam(query, 'before') }
  const load = useLoad((signal) => call<ChangesResponse>(routes.changes, request, signal), request)
  if (seconds === undefined)
    throw new Error(`"period=${period}" in the address is not one of ${[...periodSeconds.keys()].join(', ')}.`)
  return (
    <>
      <Heading title="Changes" about="What changed under a prefix, newest first. Times are approximate.">
        <Button icon={RefreshCw} label="Refresh" onClick={refresh} />
      </Heading>
      <NavigationForm
        action="Show"
        to={(fields) => buildPageUrl('changes', parseEscaped(fields('path')), { period: fields('period') })}
      >
        <Field label="Prefix" name="path" initial={escapeBytes(path)} placeholder="all keys" />
        <Select label="Period" name="period" initial={period} options={periodNames} />
      </NavigationForm>
      <Card title={<Breadcrumbs path={path} to={(prefix) => buildPageUrl('changes', prefix, { period })} />}>
        <Loaded load={load}>{(response) => <Revisions path={path} period={period} response={response} />}</Loaded>
      </Card>
    </>
  )
}
