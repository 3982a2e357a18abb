import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeArchivePoint } from './source.ts'
import { toTarget } from './targets.ts'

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

test("a target is read from the chart's annotation", () => {
  const template = { spec: { containers: [{ name: 'backup' }] } }
  const annotated = (text: string) => toTarget({ annotations: { 'keelson/backup-target': text } }, template)
  assert.throws(() => toTarget({}, template), /is missing: upgrade the release/)
  assert.equal(annotated('{"location":"/new","storeFlags":[]}')?.location, '/new')
  assert.throws(() => annotated('{"location":"/new"}'), /storeFlags must be a list/)
})
