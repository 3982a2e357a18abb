import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterOf } from '../../../test/support/fixtures/cluster-view.ts'
import type { EndpointView, MemberView } from './cluster-view.ts'
import { endpoints } from './endpoints.ts'

const view = clusterOf([{ name: 'a' }, { name: 'b' }])
const [a = assert.fail(), b = assert.fail()] = view.members

function check(members: readonly MemberView[], given: EndpointView): string {
  const evidence = { view: { ...view, members, endpoints: [given] }, certificates: [], hashes: undefined, nowMs: 0 }
  return endpoints(evidence)
    .map(({ severity, finding }) => `${severity}: ${finding}`)
    .join()
}

test("a dead endpoint gets a warning, unless its member's own finding covers it", () => {
  const dead = { endpoint: 'x:1', status: undefined, trouble: 'refused' }
  const owner = { ...b, member: { ...b.member, clientUrls: ['http://x:1'] } }
  assert.equal(check([a, b], dead), 'warning: x:1 returns no status: refused')
  assert.equal(check([a, owner], dead), 'warning: x:1 returns no status: refused')
  assert.equal(check([a, { ...owner, status: undefined }], dead), '')
})

test('an endpoint that a former member serves gets a warning', () => {
  assert.equal(check([a, b], b), '')
  assert.match(check([a], b), /^warning: .* is not a member$/)
})
