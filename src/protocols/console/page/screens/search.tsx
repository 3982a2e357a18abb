/** Server-side search with streamed results. */
import { Search } from 'lucide-preact'
import { useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { displayText, encodeText, escapeBytes, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import { routes, type SearchMatch, type SearchResponse } from '../../messages.ts'
import { buildPageUrl, type PageLocation } from '../formats/page-url.ts'
import { formatCount, formatQuantity } from '../formats/units.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { stream } from '../server/requests.ts'
import { Checkbox, Field, type FormValues, NavigationForm, Select } from '../ui/form.tsx'
import { useRefreshCount } from '../ui/load.tsx'
import { Badge, Bar, Button, Card, Empty, Failure, Heading, KeyLink, KeyText, Notice } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'

const matchesMax = 1000

function buildRequest({ path, query }: PageLocation) {
  return {
    pattern: query.get('q'),
    prefix: btoa(path),
    target: query.get('in')?.toUpperCase() ?? 'BOTH',
    regex: query.has('regex'),
    ignore_case: !query.has('case'),
    deleted: query.has('deleted'),
    limit: matchesMax,
  }
}

function useSearch(address: PageLocation) {
  const controller = useMemo(() => new AbortController(), [])
  const [found, setFound] = useState<Partial<SearchResponse>>({})
  const [phase, setPhase] = useState<'Searching' | 'Searched' | 'Canceled after' | Error>('Searching')
  useLayoutEffect(() => {
    const read = async () => {
      for await (const part of stream<SearchResponse>(routes.search, buildRequest(address), controller.signal)) {
        setFound(({ matches = [] }) => ({ ...part, matches: matches.concat(part.matches ?? []) }))
      }
      setPhase('Searched')
    }
    read().catch((error: Error) => setPhase(controller.signal.aborted ? 'Canceled after' : error))
    return () => controller.abort()
  }, [])
  return { ...found, phase, cancel: () => controller.abort() }
}

function oneLine(text = ''): string {
  return displayText(encodeText(text.replace(/[ \t\r\n]+/g, ' ')))
}

const columns = {
  Key: ({ key, deleted }: SearchMatch) =>
    deleted ? (
      <a href={buildPageUrl('history', decodeBase64(key))}>
        <KeyText bytes={decodeBase64(key)} /> <Badge tone="bad">deleted</Badge>
      </a>
    ) : (
      <KeyLink bytes={decodeBase64(key)} />
    ),
  Match: ({ in_value, before, match, after }: SearchMatch) =>
    in_value ? (
      <code dir="ltr">
        {oneLine(before)}
        <mark>{oneLine(match)}</mark>
        {oneLine(after)}
      </code>
    ) : (
      <span class="muted">in the key</span>
    ),
  Revision: (match: SearchMatch) => match.mod_revision,
}

function Results(address: PageLocation) {
  const { matches = [], scanned, total, more, phase, cancel } = useSearch(address)
  const running = phase === 'Searching'
  const progress = typeof phase === 'string' && (
    <>
      <span class="muted" aria-live="polite" aria-busy={running}>
        {phase} {formatQuantity(int64ToNumber(scanned), 'key')}
      </span>
      {running && <Bar part={int64ToNumber(scanned)} whole={int64ToNumber(total)} />}
      {running && <Button onClick={cancel}>Cancel</Button>}
    </>
  )
  return (
    <Card title={formatQuantity(matches.length, 'result')} actions={progress}>
      {phase instanceof Error && <Failure error={phase} />}
      {more && (
        <Notice tone="warn">
          These are the first {formatCount(matches.length)}. Narrow the pattern or give a prefix to see the others.
        </Notice>
      )}
      <Table
        label="Results"
        rows={matches}
        columns={columns}
        empty={phase === 'Searched' ? 'Nothing matches.' : 'Nothing so far.'}
      />
    </Card>
  )
}

function buildFormUrl(fields: FormValues): string {
  const query = Object.fromEntries(['q', 'in', 'regex', 'case', 'deleted'].map((name) => [name, fields(name)]))
  return buildPageUrl('search', parseEscaped(fields('path')), query)
}

export function SearchScreen(address: PageLocation) {
  const { path, query } = address
  const search = JSON.stringify([path, String(query), useRefreshCount()])
  useLayoutEffect(() => document.querySelector<HTMLElement>('[name=q]')?.focus(), [])
  return (
    <>
      <Heading title="Search" about="Search all keys and values on the server." />
      <NavigationForm action="Search" to={buildFormUrl}>
        <Field label="Pattern" name="q" initial={query.get('q')} required />
        <Field label="Prefix" name="path" initial={escapeBytes(path)} placeholder="all keys" />
        <Select
          label="Look in"
          name="in"
          initial={query.get('in')}
          options={{ '': 'Keys and values', keys: 'Keys', values: 'Values' }}
        />
        <div class="row options">
          <Checkbox name="regex" initial={query.has('regex')}>
            Regular expression
          </Checkbox>
          <Checkbox name="case" initial={query.has('case')}>
            Match case
          </Checkbox>
          <Checkbox name="deleted" initial={query.has('deleted')}>
            Names of deleted keys too
          </Checkbox>
        </div>
      </NavigationForm>
      {query.has('q') ? (
        <Results key={search} {...address} />
      ) : (
        <Empty icon={Search}>
          Press <kbd>/</kbd> on any screen to come here.
        </Empty>
      )}
    </>
  )
}
