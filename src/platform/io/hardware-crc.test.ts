import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { crc32c } from '../../base/crc32c.ts'
import { enableHardwareCrc } from './hardware-crc.ts'

const bytes = randomBytes(70_000)
const checksums = (): number[] =>
  [0, 1, 383, 384, 385, 767, 769, 5000, 24_577, 69_000].flatMap((length) =>
    [0, 1, 7].flatMap((start) => [0, 0xffff_fffe, -2].map((seed) => crc32c(bytes, seed, start, start + length))),
  )
const portable = checksums()

test('without the native module, the server says so and keeps the portable code', (t) => {
  const info = t.mock.fn()
  enableHardwareCrc({ info }, () => assert.fail('no binary for this platform'))
  assert.match(info.mock.calls[0]?.arguments[1].error, /no binary for this platform/)
  assert.deepEqual(checksums(), portable)
})

test('the native module gives the same checksums as the portable code', () => {
  enableHardwareCrc({ info: (_, fields) => assert.fail(JSON.stringify(fields)) })
  assert.deepEqual(checksums(), portable)
})
