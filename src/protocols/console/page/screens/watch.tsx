/** Live changes under a prefix. */
import { Pause, Play } from 'lucide-preact'
import { useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { escapeBytes, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import { buildPageUrl, type PageLocation, parseRevisionParam } from '../formats/page-url.ts'
import { formatClock, formatQuantity } from '../formats/units.ts'
import { stalenessStore } from '../server/heartbeat.ts'
import { PrefixWatch, type SeenEvent } from '../server/watch.ts'
import { Field, NavigationForm } from '../ui/form.tsx'
import { useRefreshCount } from '../ui/load.tsx'
import { Button, Card, Excerpt, Failure, Heading, KeyLink, WriteBadge } from '../ui/parts.tsx'
import { LiveBadge } from '../ui/staleness.tsx'
import { useStore } from '../ui/store.ts'
import { Table } from '../ui/table.tsx'

/** The list is redrawn at this interval, regardless of how fast events arrive. */
const redrawMs = 250

const columns = {
  Received: ({ seenMs }: SeenEvent) => formatClock(seenMs),
  Revision: ({ key, modRevision }: SeenEvent) => (
    <a href={buildPageUrl('history', key, { rev: modRevision })}>{modRevision}</a>
  ),
  Event: ({ version }: SeenEvent) => <WriteBadge version={version} />,
  Key: ({ key }: SeenEvent) => <KeyLink bytes={key} />,
  Value: ({ value, size }: SeenEvent) => <Excerpt value={value} size={size} />,
}

function Events({ path, query }: PageLocation) {
  const watch = useMemo(() => new PrefixWatch(path, parseRevisionParam(query, 'rev')), [])
  const [paused, setPaused] = useState(false)
  const [, redrawIfNew] = useState('')
  useLayoutEffect(() => {
    if (paused) return undefined
    const controller = new AbortController()
    const timer = setInterval(() => redrawIfNew([watch.count, watch.connected, watch.error].join()), redrawMs)
    // Failures are reported through `watch.error`.
    void watch.run(controller)
    return () => {
      clearInterval(timer)
      controller.abort()
    }
  }, [paused, useRefreshCount()])
  const isCurrent = useStore(stalenessStore) === undefined && watch.connected && !paused
  const empty = isCurrent ? 'Nothing has changed yet.' : 'No events have been received.'
  const actions = (
    <>
      {watch.connected && !paused && <LiveBadge />}
      <Button icon={paused ? Play : Pause} onClick={() => setPaused(!paused)}>
        {paused ? 'Resume' : 'Pause'}
      </Button>
    </>
  )
  return (
    <Card title={formatQuantity(watch.count, 'event')} actions={actions}>
      <Failure error={watch.error} />
      <Table label="Events" rows={watch.events} columns={columns} empty={empty} />
      {watch.count > watch.events.length && <p class="more muted">Only the newest {watch.events.length} are shown.</p>}
    </Card>
  )
}

export function WatchScreen(address: PageLocation) {
  const { path, query } = address
  return (
    <>
      <Heading title="Watch" about="Live changes under a prefix." />
      <NavigationForm
        action="Watch"
        to={(fields) => buildPageUrl('watch', parseEscaped(fields('path')), { rev: fields('rev') })}
      >
        <Field label="Prefix" name="path" initial={escapeBytes(path)} placeholder="all keys" />
        <Field label="From revision" name="rev" type="number" initial={query.get('rev')} placeholder="now" />
      </NavigationForm>
      <Events key={JSON.stringify([path, String(query)])} {...address} />
    </>
  )
}
