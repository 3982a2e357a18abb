import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ProtobufTraceSerializer } from '@opentelemetry/otlp-transformer'
import { resourceFromAttributes } from '@opentelemetry/resources'
import { spansIn } from '../../../test/support/fakes/collector.ts'
import { type EndedSpan, SpanBuffer } from './otlp.ts'

const trace = '4bf92f3577b34da6a3ce929d0e0e4736'
const originMs = 1_797_465_600_000
const resource = { 'service.name': 'keelson', 'service.instance.id': 'member-1' }

function span(more: Partial<EndedSpan> = {}): EndedSpan {
  return {
    name: 'put',
    kind: 'internal',
    traceId: trace,
    spanId: '00f067aa0ba902b7',
    parentId: 'a2fb4a1d1a96d312',
    startMs: 123.5,
    endMs: 125.25,
    attributes: {},
    laterAttributes: undefined,
    events: undefined,
    links: undefined,
    error: undefined,
    ...more,
  }
}

/** Encodes the same span with the OpenTelemetry SDK. */
function writtenBySdk({
  name,
  kind,
  traceId,
  spanId,
  parentId,
  attributes,
  laterAttributes,
  events,
  links,
  error,
  ...times
}: EndedSpan) {
  const hrTime = (ms: number): [number, number] => [Math.floor((originMs + ms) / 1000), (ms % 1000) * 1e6]
  const context = (id: string, trace = traceId) => ({ traceId: trace, spanId: id, traceFlags: 1 })
  const bytes = ProtobufTraceSerializer.serializeRequest([
    {
      name,
      kind: ['internal', 'server', 'client', 'producer', 'consumer'].indexOf(kind),
      spanContext: () => context(spanId),
      ...(parentId === '' ? {} : { parentSpanContext: context(parentId) }),
      startTime: hrTime(times.startMs),
      endTime: hrTime(times.endMs),
      duration: [0, (times.endMs - times.startMs) * 1e6],
      status: error === undefined ? { code: 0 } : { code: 2, message: error },
      attributes: { ...attributes, ...laterAttributes },
      events: (events ?? []).map((event) => ({
        name: event.name,
        attributes: { ...event.attributes },
        time: hrTime(event.atMs),
      })),
      links: (links ?? []).map((link) => ({ context: context(link.slice(36, 52), link.slice(3, 35)) })),
      ended: true,
      resource: resourceFromAttributes(resource),
      instrumentationScope: { name: 'keelson' },
      droppedAttributesCount: 0,
      droppedEventsCount: 0,
      droppedLinksCount: 0,
    },
  ])
  return spansIn(Buffer.from(bytes ?? []))
}

const rows: readonly { readonly name: string; readonly span: EndedSpan }[] = [
  { name: 'a minimal root span', span: span({ parentId: '', kind: 'server' }) },
  {
    name: 'each type of attribute',
    span: span({
      attributes: {
        text: 'value',
        empty: '',
        yes: true,
        no: false,
        zero: 0,
        small: 127,
        large: Number.MAX_SAFE_INTEGER,
        negative: -3,
        fraction: 0.1,
        endless: Number.POSITIVE_INFINITY,
      },
    }),
  },
  {
    name: 'a later attribute value overrides an earlier one',
    span: span({ attributes: { a: 1, b: 2 }, laterAttributes: { b: 3, c: 4 } }),
  },
  { name: 'non-ASCII strings', span: span({ name: 'größe', attributes: { ключ: '値', emoji: 'a🚢' } }) },
  {
    name: 'strings whose length needs more than one byte',
    span: span({ name: 'n'.repeat(200), error: 'ü'.repeat(20_000) }),
  },
  {
    name: 'events, links and an error',
    span: span({
      kind: 'consumer',
      events: [
        { name: 'began', atMs: 124, attributes: {} },
        { name: 'commit', atMs: 125, attributes: { index: 7, long: 'l'.repeat(300) } },
      ],
      links: [`00-${trace}-00f067aa0ba902b8-01`],
      error: 'etcdserver: request timed out',
    }),
  },
]
for (const { name, span } of rows) {
  test(`a span is encoded the same way as by the SDK: ${name}`, () => {
    const spans = new SpanBuffer(resource)
    spans.add(span, originMs)
    assert.deepEqual(spansIn(spans.take()), writtenBySdk(span))
  })
}

test('the buffer grows as spans accumulate, and take returns each span once', () => {
  const spans = new SpanBuffer(resource)
  const names = Array.from({ length: 1000 }, (_, i) => `span ${i}`)
  for (const name of names) spans.add(span({ name }), originMs)
  assert.deepEqual(
    spansIn(spans.take()).map(({ name }) => name),
    names,
  )
  assert.equal(spans.length, 0)
  spans.add(span({ name: 'later' }), originMs)
  assert.deepEqual(
    spansIn(spans.take()).map(({ name }) => name),
    ['later'],
  )
})
