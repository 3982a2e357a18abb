/** A timeline of the changes under a prefix, from any point of which the prefix can be restored. */
import { RefreshCw, RotateCcw, Undo2 } from 'lucide-preact'
import { type Bytes, escapeBytes, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import { type ChangedRevision, type ChangesResponse, routes } from '../../messages.ts'
import { findFolder, RestoreBefore, Undo } from '../dialogs/undo.tsx'
import { buildPageUrl, type PageLocation, parseRevisionParam, type Query } from '../formats/page-url.ts'
import { describeTime } from '../formats/revision-times.ts'
import { formatTimeInput, parseTimeInput } from '../formats/time-input.ts'
import { formatCount, formatQuantity } from '../formats/units.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { call, session } from '../server/requests.ts'
import { DialogButton } from '../ui/action.tsx'
import { AuthorOf, useAuthors } from '../ui/author.tsx'
import { Breadcrumbs } from '../ui/breadcrumbs.tsx'
import { Checkbox, Field, type FormValues, NavigationForm, Select } from '../ui/form.tsx'
import { Loaded, refresh, useLoad } from '../ui/load.tsx'
import { Pager } from '../ui/pager.tsx'
import { Button, Card, Heading, KeyText, WriteBadge } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'

const periodNames = { hour: 'Last hour', minutes: 'Last 10 minutes', day: 'Last day', all: 'Since the last compaction' }
const pageLabels = { first: 'Newest changes', previous: 'Newer changes', next: 'Older changes' }
const periodSeconds = new Map(Object.entries({ hour: 3600, minutes: 600, day: 86_400, all: 0 }))

/** Nodes, controllers and API servers write here every few seconds. */
const kubernetesLeasePrefixes = ['/registry/leases/', '/registry/masterleases/', '/registry/peerserverleases/']

/** The step of the link to later changes. */
const laterMinutes = 5
/** With more keys, a row starts with the number of keys and their folder. */
const keysListed = 3

/** Each key links to the difference that the revision made. */
function ChangedKeys({ change, folder, query }: { change: ChangedRevision; folder: Bytes; query: Query }) {
  const { revision, keys } = change
  const count = int64ToNumber(change.count)
  const deleted = int64ToNumber(change.deleted_count)
  const hidden = count - keys.length
  // A rename writes and deletes each key, so the sum would count it twice.
  const summary =
    deleted > 0 && deleted < count
      ? `${formatQuantity(count - deleted, 'key')} written and ${formatCount(deleted)} deleted`
      : formatQuantity(count, 'key')
  return (
    <ul>
      {count > keysListed && folder !== '' && (
        <li>
          <b>{summary}</b> under{' '}
          <a href={buildPageUrl('changes', folder, query)}>
            <KeyText bytes={folder} />
          </a>
        </li>
      )}
      {keys.map(({ key, version }) => (
        <li key={key}>
          <WriteBadge version={int64ToNumber(version)} />{' '}
          <a href={buildPageUrl('history', decodeBase64(key), { rev: revision })}>
            <KeyText bytes={decodeBase64(key)} />
          </a>
        </li>
      ))}
      {hidden > 0 && <li class="muted">and {formatQuantity(hidden, 'more change')}</li>}
      {change.partial && <li class="muted">and other keys, which this view leaves out</li>}
    </ul>
  )
}

interface RevisionsProps {
  readonly path: Bytes
  readonly query: Query
  readonly isFirstPage: boolean
  readonly response: ChangesResponse
}

function Revisions({ path, query, isFirstPage, response }: RevisionsProps) {
  const { revisions = [], more, compact_revision: compacted } = response
  const authors = useAuthors(revisions.map(({ revision }) => revision))
  const columns = {
    Time: ({ time_ms, time_error_ms, revision }: ChangedRevision) => (
      <>
        {describeTime(int64ToNumber(time_ms), int64ToNumber(time_error_ms))} <small>revision {revision}</small>
      </>
    ),
    Keys: (change: ChangedRevision) => <ChangedKeys change={change} folder={findFolder(change, path)} query={query} />,
    ...(session().admin && {
      Author: ({ revision }: ChangedRevision) => <AuthorOf revision={revision} load={authors} />,
    }),
    Actions: (change: ChangedRevision) => (
      <>
        <DialogButton icon={Undo2} opens={<Undo change={change} />}>
          Undo
        </DialogButton>
        <DialogButton icon={RotateCcw} opens={<RestoreBefore change={change} prefix={path} />}>
          Restore to before
        </DialogButton>
      </>
    ),
  }
  const empty = query['deletes'] ? 'Nothing was deleted in this period.' : 'Nothing changed in this period.'
  return (
    <>
      <Table label="Changes" rows={revisions} columns={columns} empty={empty} />
      <Pager
        first={isFirstPage ? undefined : buildPageUrl('changes', path, query)}
        next={more ? buildPageUrl('changes', path, { ...query, before: revisions.at(-1)?.revision }) : undefined}
        labels={pageLabels}
      />
      {!more && compacted && <p class="more muted">Changes up to revision {compacted} are compacted.</p>}
    </>
  )
}

/** The URL holds an absolute time, so that it means the same later and in another time zone. */
function toUrl(fields: FormValues): string {
  const until = fields('until').trim() && new Date(parseTimeInput(fields('until'), Date.now())).toISOString()
  return buildPageUrl('changes', parseEscaped(fields('path')), {
    period: fields('period'),
    until,
    deletes: fields('deletes'),
    hide: fields('hide'),
    noleases: fields('noleases'),
  })
}

export function ChangesScreen({ path, query }: PageLocation) {
  const period = query.get('period') ?? 'hour'
  const seconds = periodSeconds.get(period)
  const param = (name: string): string => query.get(name) ?? ''
  const filters = {
    period,
    until: param('until'),
    deletes: param('deletes'),
    hide: param('hide'),
    noleases: param('noleases'),
  }
  const excluded = [
    ...(filters.hide ? [parseEscaped(filters.hide)] : []),
    ...(filters.noleases ? kubernetesLeasePrefixes : []),
  ]
  const untilMs = filters.until === '' ? undefined : parseTimeInput(filters.until, Date.now())
  const request = {
    prefix: btoa(path),
    seconds,
    before: parseRevisionParam(query, 'before'),
    deletes_only: filters.deletes !== '',
    excluded_prefixes: excluded.map((prefix) => btoa(prefix)),
  }
  // `untilMs` is not an input, because a relative time in a typed URL differs on every render.
  const load = useLoad(
    (signal) => call<ChangesResponse>(routes.changes, { ...request, until_ms: untilMs }, signal),
    [request, filters],
  )
  if (seconds === undefined)
    throw new Error(`"period=${period}" in the address is not one of ${[...periodSeconds.keys()].join(', ')}.`)
  const later = untilMs !== undefined && untilMs < Date.now() && (
    <a
      href={buildPageUrl('changes', path, {
        ...filters,
        until: new Date(untilMs + laterMinutes * 60_000).toISOString(),
      })}
    >
      {laterMinutes} minutes later
    </a>
  )
  return (
    <>
      <Heading title="Changes" about="What changed under a prefix, newest first. Times are approximate.">
        <Button icon={RefreshCw} label="Refresh" onClick={refresh} />
      </Heading>
      <NavigationForm action="Show" to={toUrl}>
        <Field label="Prefix" name="path" initial={escapeBytes(path)} placeholder="all keys" />
        <Field label="Except under" name="hide" initial={filters.hide} placeholder="a prefix to hide" />
        <Select label="Period" name="period" initial={period} options={periodNames} />
        <Field
          label="Up to"
          name="until"
          initial={untilMs && formatTimeInput(untilMs)}
          placeholder="now, 14:05, 10m ago"
        />
        <Checkbox name="deletes" initial={request.deletes_only}>
          Only deletes
        </Checkbox>
        <Checkbox name="noleases" initial={filters.noleases !== ''}>
          Hide Kubernetes leases
        </Checkbox>
      </NavigationForm>
      <Card
        title={<Breadcrumbs path={path} to={(prefix) => buildPageUrl('changes', prefix, filters)} />}
        actions={later}
      >
        <Loaded load={load}>
          {(response) => (
            <Revisions path={path} query={filters} isFirstPage={request.before === undefined} response={response} />
          )}
        </Loaded>
      </Card>
    </>
  )
}
