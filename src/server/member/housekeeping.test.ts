import { test } from 'node:test'
import { startHosts, until } from '../../../test/support/host-cluster.ts'
import { Clients } from '../../resources/clients.ts'
import { AvailabilityMonitor } from './availability/monitor.ts'
import { HistoryCheck } from './history/history-check.ts'
import { WriteAdmission } from './loop/write-admission.ts'
import { FitCompactor } from './space/fit-compactor.ts'
import { SpaceQuota } from './space/space-quota.ts'
import { CatchUpPins } from './transfer/catch-up.ts'

// The unit tests of these parts call the methods themselves.
test('an idle member keeps calling each part that has no timer of its own', async (t) => {
  const ticking = [Clients, AvailabilityMonitor, FitCompactor, SpaceQuota, HistoryCheck, WriteAdmission]
  const spies = [
    ...ticking.map(({ name, prototype }) => [name, t.mock.method(prototype, 'tick')] as const),
    [CatchUpPins.name, t.mock.method(CatchUpPins.prototype, 'releaseFinishedPins')] as const,
  ]
  await using _cluster = await startHosts(['a'], { compactToFit: 'always' })
  for (const [, { mock }] of spies) mock.resetCalls()
  for (const [name, { mock }] of spies) await until(`${name} is called`, () => mock.callCount() >= 2)
})
