import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualLoop } from '../../test/support/fakes/event-loop.ts'
import { WorkScheduler, workCost } from './work-scheduler.ts'

function scene() {
  const loop = new ManualLoop()
  const scheduler = new WorkScheduler(loop.soon)
  const ran: string[] = []
  const add = (id: string, count: number, cost: number): void => {
    for (let i = 0; i < count; i++) {
      scheduler.schedule({ id, connection: ran }, () => {
        ran.push(id)
        return cost
      })
    }
  }
  const iterate = (): string[] => {
    loop.iterate()
    return ran.splice(0)
  }
  return { scheduler, add, iterate }
}

test('all clients together get one budget per iteration', () => {
  const { add, iterate } = scene()
  for (let i = 0; i < 20; i++) add(`client ${i}`, 10, workCost.slice / 4)
  for (let i = 0; i < 50; i++) assert.equal(iterate().length, 4)
  assert.deepEqual(iterate(), [])
})

test("a light client's job runs first in the next iteration", () => {
  const { add, iterate } = scene()
  add('heavy', 100, workCost.slice)
  iterate()
  add('light', 1, 100)
  assert.deepEqual(iterate(), ['light', 'heavy'])
})

test('writes enlarge the budget of one iteration, up to a limit', () => {
  const { scheduler, add, iterate } = scene()
  add('watcher', 100, workCost.slice)
  scheduler.credit(2 * workCost.slice)
  assert.deepEqual([iterate().length, iterate().length], [3, 1])
  scheduler.credit(1000 * workCost.slice)
  assert.equal(iterate().length, 8)
})

test('inline work is allowed until it has used a budget, and again in the next iteration', () => {
  const { scheduler, iterate } = scene()
  scheduler.chargeInline(workCost.slice - 1)
  assert.equal(scheduler.mayRunInline, true)
  scheduler.chargeInline(1)
  assert.equal(scheduler.mayRunInline, false)
  iterate()
  assert.equal(scheduler.mayRunInline, true)
})
