import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterOf } from '../../../test/support/fixtures/cluster-view.ts'
import { StatusResponse } from '../../generated/etcdserverpb/maintenance.ts'
import type { EndpointView, MemberView } from './cluster-view.ts'
import { endpoints, findSplit } from './endpoints.ts'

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

test('endpoints belong to separate clusters if their cluster IDs or their origins differ', () => {
  const respond = (endpoint: string, clusterId: bigint, id: string): EndpointView => ({
    endpoint,
    status: StatusResponse.create({ header: { clusterId, memberId: 1n }, origin: { id, kind: 'empty' } }),
    trouble: '',
  })
  const compareWith = (clusterId: bigint, originId: string) => {
    const given = [respond('x:1', 1n, 'aa'), respond('y:1', clusterId, originId)]
    return findSplit({ view: { ...view, members: [], endpoints: given } })
  }
  assert.equal(compareWith(1n, 'aa'), undefined)
  for (const split of [compareWith(2n, 'aa'), compareWith(1n, 'bb')]) {
    assert.equal(split?.severity, 'critical')
    assert.match(split?.finding ?? '', /^2 separate clusters respond: x:1 .*; y:1 /)
  }
})
