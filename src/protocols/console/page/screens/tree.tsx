/** The key tree. Folders are loaded on demand, one page at a time, so it scales to any number of keys. */
import { ChevronDown, FileText, FileX } from 'lucide-preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { type Bytes, escapeBytes } from '../../../../operations/key-files/bytes.ts'
import { type Base64, routes, type TreeEntry, type TreeResponse } from '../../messages.ts'
import { buildPageUrl, type Query } from '../formats/page-url.ts'
import { formatCount } from '../formats/units.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { call } from '../server/requests.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Button, KeyText } from '../ui/parts.tsx'

/** The path and revision that the user is viewing. */
export interface TreeLocation {
  readonly path: Bytes
  readonly revision: number | undefined
  /** Whether deleted keys are listed too. */
  readonly deleted: boolean
}

/** The URL of another path at the same revision. */
export function urlAtSameRevision({ revision, deleted }: TreeLocation, path: Bytes, query: Query = {}): string {
  return buildPageUrl('keys', path, { rev: revision, deleted: deleted ? 'on' : '', ...query })
}

export function entryUrl(place: TreeLocation, entry: TreeEntry): string {
  const key = decodeBase64(entry.key)
  return urlAtSameRevision(place, key, { as: !entry.folder && key.endsWith('/') ? 'key' : '' })
}

/** A key that equals its folder's prefix is shown with its full name. */
export function entryName(entry: TreeEntry, prefix: Bytes): Bytes {
  return decodeBase64(entry.key).slice(prefix.length) || prefix
}

export function useFolder({ revision, deleted }: TreeLocation, prefix: Bytes, from: Base64 | undefined) {
  const request = { prefix: btoa(prefix), from, revision, deleted, limit: 100 }
  return useLoad((signal) => call<TreeResponse>(routes.tree, request, signal), request)
}

function Node({ place, prefix, entry }: { place: TreeLocation; prefix: Bytes; entry: TreeEntry }) {
  const key = decodeBase64(entry.key)
  const name = entryName(entry, prefix)
  const [open, setOpen] = useState(key === '/')
  useLayoutEffect(() => {
    if (place.path.startsWith(key)) setOpen(true)
  }, [place.path])
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === 'ArrowRight' || event.key === 'ArrowLeft') setOpen(event.key === 'ArrowRight')
  }
  return (
    <li>
      <div class="item">
        {entry.folder && (
          <button
            type="button"
            aria-label={`Folder ${escapeBytes(name)}`}
            aria-expanded={open}
            onClick={() => setOpen(!open)}
          >
            <ChevronDown />
          </button>
        )}
        <a href={entryUrl(place, entry)} aria-current={key === place.path} onKeyDown={onKeyDown}>
          {!entry.folder && (entry.deleted ? <FileX /> : <FileText />)}
          <KeyText bytes={name} />
          <small>{entry.deleted ? 'deleted' : entry.keys && formatCount(int64ToNumber(entry.keys))}</small>
        </a>
      </div>
      {entry.folder && open && <Level place={place} prefix={key} />}
    </li>
  )
}

function Level({ place, prefix, from }: { place: TreeLocation; prefix: Bytes; from?: Base64 }) {
  const [more, setMore] = useState(false)
  return (
    <Loaded load={useFolder(place, prefix, from)}>
      {({ entries = [], next }) => (
        <>
          <ul>
            {entries.map((entry) => (
              <Node key={entry.key} place={place} prefix={prefix} entry={entry} />
            ))}
          </ul>
          {next && more && <Level place={place} prefix={prefix} from={next} />}
          {next && !more && (
            <Button kind="quiet" onClick={() => setMore(true)}>
              Show more
            </Button>
          )}
        </>
      )}
    </Loaded>
  )
}

function moveFocus(event: KeyboardEvent): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
  if (step === undefined) return
  event.preventDefault()
  const links = [...(event.currentTarget as Element).querySelectorAll('a')]
  links[links.findIndex((link) => link.parentElement?.contains(document.activeElement)) + step]?.focus()
}

export function Tree(place: TreeLocation) {
  return (
    <nav class="card side-list" aria-label="Tree of keys" onKeyDown={moveFocus}>
      <div class="item">
        <a href={urlAtSameRevision(place, '')} aria-current={place.path === ''}>
          All keys
        </a>
      </div>
      <Level place={place} prefix="" />
    </nav>
  )
}
