import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { formatSeconds, progressText, showProgress } from './progress.ts'

const label = 'saving x'

const rows = [
  {
    name: 'a known total shows percentage, throughput and remaining time',
    state: { label, total: 200_000_000, count: 50_000_000, ms: 5_000 },
    want: 'saving x  [#####---------------]   25 %  50 MB of 200 MB  10 MB/s  15s left',
  },
  {
    name: 'nothing yet, and so no guess',
    state: { label, total: 1000, count: 0, ms: 0 },
    want: 'saving x  [--------------------]    0 %  0 B of 1.0 kB  0 B/s',
  },
  {
    name: 'exceeding the total shows 100 %',
    state: { label, total: 1000, count: 2000, ms: 1_000 },
    want: 'saving x  [####################]  100 %  2.0 kB of 1.0 kB  2.0 kB/s',
  },
  {
    name: 'an unknown total has no bar',
    state: { label: 'mirroring', unit: 'keys' as const, count: 300, ms: 2_000 },
    want: 'mirroring  300 keys  150 keys/s',
  },
  {
    name: 'work that only takes time',
    state: { label: 'defragmenting a:1', unit: 'seconds' as const, count: 0, ms: 65_900 },
    want: 'defragmenting a:1  1m05s',
  },
]
for (const { name, state, want } of rows) {
  test(`progress: ${name}`, () => assert.equal(progressText(state), want))
}

test('progress: times', () => {
  assert.deepEqual([0, 59, 60, 3599, 3600, 7830].map(formatSeconds), ['0s', '59s', '1m00s', '59m59s', '1h00m', '2h10m'])
})

function output(isTTY: boolean, columns: number) {
  const written: string[] = []
  return { isTTY, columns, written, write: (text: string) => written.push(text) }
}

test('progress: a terminal gets one line, truncated to its width and cleared at the end', (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] })
  const terminal = output(true, 20)
  const progress = showProgress({ label: 'copying something', total: 10 }, terminal)
  progress.add(5)
  t.mock.timers.tick(100)
  progress[Symbol.dispose]()
  t.mock.timers.tick(1000)
  assert.deepEqual(terminal.written, ['\r\x1b[Kcopying something  ', '\r\x1b[K'])
})

test('progress: a terminal of unknown width gets the whole line', (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] })
  const terminal = output(true, 0)
  using _progress = showProgress({ label: 'comparing', unit: 'keys' }, terminal)
  t.mock.timers.tick(100)
  assert.match(terminal.written.join(''), /keys\/s$/)
})

test('progress: nothing is written to a pipe', () => {
  const timers = mock.method(globalThis, 'setInterval')
  const pipe = output(false, 80)
  const progress = showProgress({ label: 'copying', total: 10 }, pipe)
  progress.add(10)
  progress.clear()
  progress[Symbol.dispose]()
  assert.deepEqual([pipe.written, timers.mock.callCount()], [[], 0])
  timers.mock.restore()
})
