/** The key tree next to the selected folder or key, at the current or a past revision. */
import {
  Copy,
  Download,
  FileClock,
  FileQuestionMark,
  FileText,
  Folder,
  History,
  Pencil,
  Plus,
  Radio,
  RefreshCw,
  RotateCcw,
  Search,
  TextCursorInput,
  Trash2,
  Upload,
} from 'lucide-preact'
import { useLayoutEffect } from 'preact/hooks'
import { downloadFileName, escapeBytes, parseEscaped, toUint8Array } from '../../../../operations/key-files/bytes.ts'
import { routes, type TreeEntry, type TreeResponse } from '../../messages.ts'
import { Editor } from '../dialogs/editor.tsx'
import { Export, Import } from '../dialogs/files.tsx'
import { Delete, Move, Restore } from '../dialogs/selection.tsx'
import { isPermissionDenied } from '../formats/errors.ts'
import { buildPageUrl, type PageLocation, parseRevisionParam } from '../formats/page-url.ts'
import { formatQuantity, formatSize } from '../formats/units.ts'
import { int64ToNumber, type KeyValue, range, type Selection } from '../server/etcd.ts'
import { call } from '../server/requests.ts'
import { DialogButton } from '../ui/action.tsx'
import { Breadcrumbs } from '../ui/breadcrumbs.tsx'
import { CopyButton } from '../ui/clipboard.tsx'
import { openDialog } from '../ui/dialog.tsx'
import { download } from '../ui/download.ts'
import { Checkbox, Field, type FormValues, NavigationForm } from '../ui/form.tsx'
import { Loaded, refresh, useLoad } from '../ui/load.tsx'
import { Pager } from '../ui/pager.tsx'
import { Badge, Button, Card, type ChildrenProps, Empty, Facts, Heading, KeyText, Notice } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'
import { Timeline } from '../ui/timeline.tsx'
import { Value } from '../ui/value.tsx'
import { LeaseLink, LeaseWithTime } from './leases.tsx'
import { entryName, entryUrl, Tree, type TreeLocation, urlAtSameRevision, useFolder } from './tree.tsx'

function Actions({
  selection,
  revision,
  children,
}: ChildrenProps & { selection: Selection; revision: number | undefined }) {
  const isPast = revision !== undefined
  return (
    <div class="row actions">
      {children}
      {(isPast || selection.prefix) && (
        <DialogButton
          kind={isPast ? 'primary' : 'quiet'}
          icon={RotateCcw}
          opens={<Restore selection={selection} revision={revision} />}
        >
          Restore
        </DialogButton>
      )}
      <Button
        kind="quiet"
        icon={Download}
        onClick={() => openDialog(<Export selection={selection} revision={revision} />)}
      >
        Export
      </Button>
      {!isPast && selection.key !== '' && (
        <>
          <DialogButton kind="quiet" icon={Copy} opens={<Move selection={selection} verb="Copy" />}>
            Copy
          </DialogButton>
          <DialogButton kind="quiet" icon={TextCursorInput} opens={<Move selection={selection} verb="Rename" />}>
            Rename
          </DialogButton>
          <DialogButton kind="quiet" icon={Trash2} opens={<Delete selection={selection} />}>
            Delete
          </DialogButton>
        </>
      )}
    </div>
  )
}

function sizeOf({ deleted, folder, keys, bytes }: TreeEntry) {
  if (deleted) return <Badge tone="bad">deleted</Badge>
  return folder ? keys && formatQuantity(int64ToNumber(keys), 'key') : formatSize(int64ToNumber(bytes))
}

function FolderPanel({ place, from }: { place: TreeLocation; from: string | undefined }) {
  const { path, revision } = place
  const pageUrl = (start: string | undefined) =>
    urlAtSameRevision(place, path, { as: path === '' || path.endsWith('/') ? undefined : 'prefix', from: start })
  const columns = {
    Name: (entry: TreeEntry) => (
      <a href={entryUrl(place, entry)}>
        {entry.folder ? <Folder /> : <FileText />} <KeyText bytes={entryName(entry, path)} />
      </a>
    ),
    Stored: sizeOf,
    Revision: (entry: TreeEntry) => entry.mod_revision,
    Lease: ({ lease }: TreeEntry) => lease && <LeaseLink id={lease} />,
  }
  return (
    <>
      <Actions selection={{ key: path, prefix: true }} revision={revision}>
        <a class="button quiet" href={buildPageUrl('search', path)}>
          <Search /> Search
        </a>
        <a class="button quiet" href={buildPageUrl('changes', path)}>
          <FileClock /> Changes
        </a>
        <a class="button quiet" href={buildPageUrl('watch', path)}>
          <Radio /> Watch
        </a>
      </Actions>
      <Loaded load={useFolder(place, path, from)}>
        {({ entries = [], next }) => (
          <>
            <Table label="Folder" rows={entries} empty="There are no keys here." columns={columns} />
            <Pager first={from && pageUrl(undefined)} next={next && pageUrl(next)} />
          </>
        )}
      </Loaded>
    </>
  )
}

function KeyDetails({ kv, revision }: { kv: KeyValue; revision: number | undefined }) {
  const facts = {
    Size: formatSize(kv.value.length),
    Version: kv.version,
    Created: `revision ${kv.createRevision}`,
    Changed: `revision ${kv.modRevision}`,
    Lease: kv.lease ? <LeaseWithTime id={kv.lease} /> : 'none',
  }
  return (
    <>
      <Actions selection={{ key: kv.key, prefix: false }} revision={revision}>
        {revision === undefined && (
          <DialogButton icon={Pencil} opens={<Editor kv={kv} />}>
            Edit
          </DialogButton>
        )}
        <a class="button quiet" href={buildPageUrl('history', kv.key)}>
          <History /> History
        </a>
      </Actions>
      <Facts facts={facts} />
      <Value value={kv.value}>
        <div class="row">
          <CopyButton name="value" bytes={kv.value} />
          <Button kind="quiet" onClick={() => download(downloadFileName(kv.key, 'bin'), toUint8Array(kv.value))}>
            Download value
          </Button>
        </div>
      </Value>
    </>
  )
}

/**
 * Loads a key. If the key is missing or access is denied, checks for a folder of that name. A denial does not rule out
 * a folder: a user whose permission covers only the prefix `a/` cannot read the key `a`.
 */
async function loadKey(
  { path, revision, deleted }: TreeLocation,
  signal: AbortSignal,
): Promise<{ kv?: KeyValue; isFolder?: boolean }> {
  const checkFolder = async () => {
    const request = { prefix: btoa(`${path}/`), revision, deleted, limit: 1 }
    return (await call<TreeResponse>(routes.tree, request, signal)).entries !== undefined
  }
  try {
    const [kv] = (await range({ key: path, prefix: false }, { revision }, signal)).kvs
    return kv ? { kv } : { isFolder: await checkFolder() }
  } catch (error) {
    if (isPermissionDenied(error as Error) && (await checkFolder())) return { isFolder: true }
    throw error
  }
}

function KeyPanel(place: TreeLocation) {
  const { path, revision } = place
  const load = useLoad((signal) => loadKey(place, signal), place)
  useLayoutEffect(() => {
    if (load.value?.isFolder) location.replace(urlAtSameRevision(place, `${path}/`))
  }, [load.value])
  const missing = (
    <Empty icon={FileQuestionMark}>
      There is no such key. Look at <a href={buildPageUrl('history', path)}>its history</a>, or at{' '}
      <a href={urlAtSameRevision(place, path, { as: 'prefix' })}>the keys that begin with it</a>.
    </Empty>
  )
  return (
    <Loaded load={load}>
      {({ kv, isFolder }) => (kv ? <KeyDetails kv={kv} revision={revision} /> : !isFolder && missing)}
    </Loaded>
  )
}

function buildFormUrl(fields: FormValues): string {
  return buildPageUrl('keys', parseEscaped(fields('path')), { rev: fields('rev'), deleted: fields('deleted') })
}

export function KeysScreen({ path, query }: PageLocation) {
  const place = { path, revision: parseRevisionParam(query, 'rev'), deleted: query.has('deleted') }
  const folder = path.slice(0, path.lastIndexOf('/') + 1)
  const isFolder = query.has('as') ? query.get('as') === 'prefix' : path === folder
  const urlAtRevision = (rev: number | undefined) => urlAtSameRevision(place, path, { rev, as: query.get('as') ?? '' })
  return (
    <>
      <Heading title="Keys" about="Browse keys at the current revision or an earlier one.">
        <Button icon={RefreshCw} label="Refresh" onClick={refresh} />
        <DialogButton icon={Upload} opens={<Import />}>
          Import
        </DialogButton>
        <DialogButton kind="primary" icon={Plus} opens={<Editor prefix={folder} />}>
          New key
        </DialogButton>
      </Heading>
      <NavigationForm action="Go" to={buildFormUrl}>
        <Field label="Key or prefix" name="path" initial={escapeBytes(path)} />
        <Field label="At revision" name="rev" type="number" initial={place.revision} placeholder="now" />
        <Checkbox name="deleted" initial={place.deleted}>
          Show deleted keys
        </Checkbox>
      </NavigationForm>
      <Timeline
        key={path}
        revision={place.revision}
        onChange={(revision) => location.replace(urlAtRevision(revision))}
      />
      {place.revision && (
        <Notice tone="warn">
          <p>
            You are looking at revision {place.revision}.{' '}
            <a href={buildPageUrl('watch', path, { rev: place.revision + 1 })}>What has changed since</a> ·{' '}
            <a href={urlAtRevision(undefined)}>Back to now</a>
          </p>
        </Notice>
      )}
      <div class="split">
        <Tree {...place} />
        <Card
          title={<Breadcrumbs path={path} to={(prefix) => urlAtSameRevision(place, prefix)} />}
          actions={path !== '' && <CopyButton name={isFolder ? 'prefix' : 'key'} bytes={path} />}
        >
          {isFolder ? <FolderPanel place={place} from={query.get('from') ?? undefined} /> : <KeyPanel {...place} />}
        </Card>
      </div>
    </>
  )
}
