import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Drawing, draw, podOf, urlOf } from '../../../../test/support/fixtures/controller.ts'
import { testPlans } from '../../../../test/support/fixtures/plan-cases.ts'
import { toPod } from '../api/kube-objects.ts'
import type { PeerScheme } from '../model/kube.ts'
import { plan } from './plan.ts'

/** The member list has plain URLs, and the controller wants these with TLS. */
const pods = (...schemes: (PeerScheme | undefined)[]) =>
  Object.fromEntries(
    schemes.map((onlyPeerScheme, i) => [
      i,
      { pod: podOf(i, { onlyPeerScheme, ready: false }), peerUrl: urlOf(i).replace('http:', 'https:') },
    ]),
  )
const set = { onlyPeerScheme: 'https' } as const

testPlans([
  {
    name: 'All pods accept the new URLs',
    slots: 'LVV',
    replicas: 3,
    more: pods(undefined, undefined, 'https'),
    want: 'update 0',
  },
  {
    name: 'No URL changes while a pod rejects its scheme',
    slots: 'LVV',
    replicas: 3,
    more: pods(undefined, undefined, 'http'),
    want: 'nothing',
  },
])

const degradedBy = (drawing: Drawing) => plan(draw(drawing)).conditions.find(({ type }) => type === 'Degraded')

test('a template that skips the transition is reported with its remedy, and no recovery is offered or accepted', () => {
  const drawing = {
    slots: 'aaV',
    replicas: 3,
    set: { ...set, recoverQuorum: 'k-2' },
    more: pods('http', 'http', 'https'),
  }
  const { notices, step } = plan(draw(drawing))
  assert.deepEqual([notices.map(({ reason }) => reason), step], [['PeerTlsMismatch'], undefined])
  assert.match(degradedBy(drawing)?.message ?? '', /Upgrade with tls\.peer\.transition=true,/)
})

test('the mismatch is also reported after all pods were replaced, but not while a leader responds', () => {
  const more = pods('https', 'https', 'https')
  assert.equal(degradedBy({ slots: 'VVV', replicas: 3, set, more })?.reason, 'PeerTlsMismatch')
  assert.equal(degradedBy({ slots: 'LVV', replicas: 3, set, more })?.reason, 'AllThere')
  assert.equal(degradedBy({ slots: 'VVV', replicas: 3, set, more: pods() })?.reason, 'AllThere')
})

test("a pod's scheme comes from its member's arguments", () => {
  const schemeOf = (...args: string[]) => toPod({ spec: { containers: [{ name: 'keelson', args }] } }).onlyPeerScheme
  assert.deepEqual(
    [
      schemeOf('--listen-client-urls=http://a:1', '--listen-peer-urls=https://a:2'),
      schemeOf('--listen-peer-urls=http://a:2'),
      schemeOf('--listen-peer-urls=http://a:2,https://a:2'),
      schemeOf(),
    ],
    ['https', 'http', undefined, undefined],
  )
})

test('pods that never started under the previous scheme are no mismatch', () => {
  const more = { 0: { pod: podOf(0, { onlyPeerScheme: 'http', ready: false }), stoppedForMs: 60_000 } }
  assert.equal(degradedBy({ slots: '.', replicas: 1, set, more })?.reason, 'AllThere')
})
