import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { TestCa } from '../../../test/support/certificates.ts'
import { SlotPhase } from '../../generated/keelson/lifecycle.ts'
import { realClock } from '../../platform/io/clock.ts'
import { realEntropy } from '../../platform/io/entropy.ts'
import { createLoggerTo } from '../../platform/telemetry/log.ts'
import { waitInQuarantine } from './quarantine.ts'
import { newVolumeRecord } from './volume-record.ts'

test('a waiting pod logs a peer connection failure once and keeps polling', async () => {
  const trusted = new TestCa('trusted')
  const other = new TestCa('other')
  const [own, foreign] = [trusted, other].map((from) => from.issue({ hosts: ['127.0.0.1'] }))
  let handshakes = 0
  const peer = createServer({ cert: foreign?.cert, key: foreign?.key }).listen(0, '127.0.0.1')
  await once(peer, 'listening')
  const stop = new AbortController()
  peer.on('connection', () => {
    handshakes++
    if (handshakes === 3) stop.abort()
  })
  const lines: { level: string; msg: string; error?: string }[] = []
  const sink = { write: (line: string) => void lines.push(JSON.parse(line)), close: () => undefined }
  const url = `https://127.0.0.1:${(peer.address() as AddressInfo).port}`
  try {
    const tls = { ca: trusted.cert, cert: own?.cert, key: own?.key }
    const waiting = waitInQuarantine({
      phase: SlotPhase.AWAITING_ADMISSION,
      reason: '',
      volume: newVolumeRecord(realEntropy, 'keelson-1'),
      version: '3.7.1',
      release: '0.0.0',
      advertisePeerUrls: ['https://keelson-1.keelson-peers:2380'],
      listenPeerUrls: ['https://127.0.0.1:0'],
      findPeers: async () => [url],
      signing: { secret: undefined, wallMs: () => realClock.wallMs() },
      tls: { server: () => tls, client: () => tls },
      clock: realClock,
      entropy: realEntropy,
      logger: createLoggerTo(sink, { level: 'info', format: 'json' }),
      signal: stop.signal,
    })
    await assert.rejects(waiting, { reason: 'Stopped' })
    const warnings = lines.filter(({ level }) => level === 'warn')
    assert.equal(warnings.length, 1, JSON.stringify(warnings))
    assert.match(warnings[0]?.error ?? '', /certificate/)
  } finally {
    peer.close()
  }
})
