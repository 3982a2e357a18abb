import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ExportResult } from './export-result.ts'
import { type DeliveryLimits, SpanDelivery } from './span-delivery.ts'

const taken: ExportResult = { kind: 'accepted', rejected: 0, remark: '' }
const later = (waitMs?: number): ExportResult => ({ kind: 'retryable', error: new Error('busy'), waitMs })

/** A fake collector that returns these results in order and then accepts everything. */
function collect(answers: readonly ExportResult[], limits: Partial<DeliveryLimits> = {}) {
  const sent: string[] = []
  const news: string[] = []
  const left = [...answers]
  let told = (): void => {}
  const say = (line: string): void => {
    news.push(line)
    told()
  }
  const delivery = new SpanDelivery(
    {
      send: async (request) => {
        sent.push(Buffer.from(request).toString())
        told()
        return left.shift() ?? taken
      },
      close: () => {},
    },
    {
      delayed: ({ message }) => say(`delayed: ${message}`),
      lost: ({ message }) => say(`lost: ${message}`),
      partialSuccess: (rejected, remark) => say(`rejected ${rejected}: ${remark}`),
    },
    { initialBackoffMs: 1, maxBackoffMs: 1, ...limits },
  )
  const until = async (isSo: () => boolean): Promise<void> => {
    while (!isSo()) {
      await new Promise<void>((resolve) => {
        told = resolve
      })
    }
  }
  return { delivery, sent, news, until }
}

test('retryable failures are retried until the collector accepts the spans', async () => {
  const { delivery, sent, news, until } = collect([later(), later(2), later()])
  delivery.send(Buffer.from('a'))
  await until(() => sent.length === 4)
  await delivery.close()
  assert.deepEqual(sent, ['a', 'a', 'a', 'a'])
  assert.deepEqual(news, ['delayed: busy', 'delayed: busy', 'delayed: busy'])
})

test('rejected and partially accepted requests are not retried', async () => {
  const { delivery, sent, news } = collect([
    { kind: 'permanent', error: new Error('too large') },
    { kind: 'accepted', rejected: 3, remark: 'too old' },
  ])
  delivery.send(Buffer.from('a'))
  delivery.send(Buffer.from('b'))
  await delivery.close()
  assert.deepEqual(sent, ['a', 'b'])
  assert.deepEqual(news, ['lost: too large', 'rejected 3: too old'])
})

test('a pause requested by the collector applies to all requests, even during close', async () => {
  const { delivery, sent, news, until } = collect([later(60_000)])
  delivery.send(Buffer.from('a'))
  await until(() => news.length === 1)
  delivery.send(Buffer.from('b'))
  await delivery.close()
  assert.deepEqual(sent, ['a'])
  assert.deepEqual(news.slice(1).sort(), ['lost: busy', 'lost: the collector is throttling exports'])
})

test('queued spans are bounded in size and age', async () => {
  const { delivery, sent, news, until } = collect([later(60_000)], { bytesMax: 5, maxAgeMs: 50_000 })
  delivery.send(Buffer.from('1234'))
  delivery.send(Buffer.from('56'))
  await until(() => news.length === 2)
  assert.deepEqual(sent, ['1234'])
  assert.deepEqual(news, ['lost: the export queue is full (4 bytes of spans)', 'lost: busy'])
  await delivery.close()
})
