import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startHosts } from '../../../../test/support/host-cluster.ts'
import { ClientView } from './client-view.ts'

test('a member stays hidden until it has applied as much as its predecessor', async () => {
  await using earlier = await startHosts(['a'])
  await using later = await startHosts(['a'])
  for (let i = 0; i < 10; i++) await earlier.a.put('ahead')
  const predecessor = earlier.a.host.member
  const member = later.a.host.member
  const view = new ClientView()
  view.tryToShow(predecessor)
  view.hide()
  await earlier.a.stop()
  assert.equal(view.tryToShow(member), false)
  assert.ok(view.latest === predecessor)
  while (member.machine.appliedIndex < predecessor.machine.appliedIndex) await later.a.put('behind')
  assert.equal(view.tryToShow(member), true)
  assert.ok(view.current === member)
})
