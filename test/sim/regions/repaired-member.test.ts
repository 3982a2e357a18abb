/** The fault that destroys a member's state may also cut off the end of its region's log. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { settled } from './settled.ts'

const tiers = {
  'its region': { regions: 1, members: 3, fast: false },
  'the cluster': { regions: 3, members: 1, fast: false },
}

for (const [tier, shape] of Object.entries(tiers)) {
  test(`a repaired member abstains from the elections of ${tier} until its log has caught up`, () => {
    const { world, leader } = settled(shape)
    const [repaired, lagging] = world.members.filter((member) => member !== leader)
    assert.ok(repaired !== undefined && lagging !== undefined)
    const shortLog = repaired.localLog
    lagging.crash()
    world.serve([leader, repaired])
    leader.crash()
    repaired.crash()
    world.run(100)

    // These two are a majority, but neither has the last writes in its log.
    repaired.restartRepaired(shortLog)
    lagging.start()
    world.onSend = (from, _to, packet) => {
      if (from !== repaired.id || (packet.case !== 'local' && packet.case !== 'global')) return
      const { type } = packet.case === 'global' ? packet.value.message : packet.value
      assert.doesNotMatch(type, /Vote/, 'the repaired member neither votes nor campaigns')
    }
    world.run(5_000)
    assert.equal(world.leaders.length, 0)

    world.onSend = undefined
    leader.start()
    world.serve()
    // This election needs the repaired member.
    leader.crash()
    world.serve([repaired, lagging])
    world.drain()
  })
}

test('a region whose majority was repaired elects its own leader, which abstains until the region has caught up', () => {
  const { world, leader } = settled({ regions: 3, members: 3, fast: false })
  const regions = [0, 3, 6].map((first) => world.members.slice(first, first + 3))
  const leading = regions.find((region) => region.includes(leader)) ?? assert.fail()
  const [own = [], lagging = []] = regions.filter((region) => region !== leading)
  const [intact = assert.fail(), ...repaired] = own
  const shortLogs = new Map(repaired.map((member) => [member, member.localLog]))
  for (const member of [intact, ...lagging]) member.crash()
  world.serve([...leading, ...repaired])
  for (const member of [...leading, ...repaired]) member.crash()
  world.run(100)

  for (const [member, log] of shortLogs) member.restartRepaired(log)
  for (const member of [intact, ...lagging]) member.start()
  world.run(10_000)
  assert.ok(world.regionLeaders.some((member) => own.includes(member)))
  assert.equal(world.leaders.length, 0)
  for (const member of leading) member.start()
  world.serve()
})
