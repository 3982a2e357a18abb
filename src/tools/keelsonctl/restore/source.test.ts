import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeArchivePoint } from './source.ts'

test('a point of the archive is never described by a time before its last change', () => {
  const [earlier, time, later] = ['08.016', '08.921', '10.000'].map((seconds) => `2027-01-01T06:39:${seconds}Z`) as [
    string,
    string,
    string,
  ]
  assert.equal(describeArchivePoint({ time }), `the archive at ${time}`)
  assert.equal(describeArchivePoint({ time, complete_until: later }), `the archive at ${later}`)
  assert.equal(
    describeArchivePoint({ time, complete_until: earlier }),
    `the archive at ${time} (changes after ${earlier} may be missing)`,
  )
})
