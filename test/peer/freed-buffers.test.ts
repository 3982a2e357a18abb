/** The frames and reads of peer streams that are freed, over real sockets. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFreed } from '../../src/generated/runtime/codec.ts'
import { pollUntil } from '../support/eventually.ts'
import { TcpProxy } from '../support/peer/proxy.ts'
import { closedAfterTest, TestMember, textCodec } from './transport-harness.ts'

/** Messages from the first member to the second pass a proxy. The receiver keeps views of them, as a log does. */
async function startPair() {
  const frames: Buffer[] = []
  const views: Buffer[] = []
  const encode = (text: string, headroom: number) => {
    const frame = Buffer.alloc(headroom + text.length)
    frame.write(text, headroom)
    frames.push(frame)
    return frame
  }
  const decode = (buffer: Buffer, start: number, end: number) => String(views.push(buffer.subarray(start, end)))
  const limits = { silenceMs: 600_000 }
  const one = await TestMember.start({ id: 1n, limits, codec: { ...textCodec, encode } })
  const two = await TestMember.start({ id: 2n, limits, codec: { ...textCodec, decode } })
  const proxy = closedAfterTest(await TcpProxy.start({ host: '127.0.0.1', port: two.port }))
  one.transport.setPeer(2n, [`http://127.0.0.1:${proxy.port}`])
  two.transport.setPeer(1n, [one.url])
  await Promise.all([one.connected(two), two.connected(one)])
  return { one, two, proxy, frames, views }
}

const sizes = [10_000, 10_000, 30_000, 200_000, 3_000_000, 9_000, 20_000_000]
const texts = sizes.map((bytes, i) => String(i).repeat(bytes))

test('frames arrive whole over a link that stalls, and are freed only after they are written', async () => {
  const { one, two, proxy, frames, views } = await startPair()
  proxy.hold('both')
  for (const text of texts) assert.ok(one.transport.send(2n, text, false))
  await pollUntil('the socket is given data', () => one.stats(2n).sentBytes > 1_000_000)
  proxy.restore()
  await two.until(() => views.length === texts.length)
  assert.ok(views.every((view, i) => view.toString() === texts[i]))
  await pollUntil('every frame is freed', () => frames.every(isFreed))
})

test('a frame whose connection breaks is not freed, and the next connection works', async () => {
  const { one, proxy, frames, views } = await startPair()
  proxy.hold('both')
  assert.ok(one.transport.send(2n, 'x'.repeat(20_000_000), false))
  await pollUntil('the socket is given data', () => one.stats(2n).sentBytes > 1_000_000)
  proxy.breakAll()
  await pollUntil('the sender notices', () => one.stats(2n).sendFailures > 0)
  proxy.restore()
  await pollUntil('a message arrives', () => one.transport.send(2n, 'next', false) && views.length > 0)
  assert.equal(views[0]?.toString(), 'next')
  assert.deepEqual(frames.slice(0, 1).map(isFreed), [false])
})
