import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { FairQueue } from './fair-queue.ts'

const connections = [{}, {}, {}]
const client = (id: string, connection = 0) => ({ id, connection: connections[connection] as object })

function take(queue: FairQueue<string>, count: number, costOf: (item: string) => number = () => 100): string[] {
  return Array.from({ length: count }, () => {
    const item = queue.shift() as string
    queue.charge(costOf(item))
    return item
  })
}

test('clients get equal shares of the cost, whatever the size of their items', () => {
  const queue = new FairQueue<string>(100)
  for (let i = 0; i < 1000; i++) {
    queue.push(client('large'), 'large')
    queue.push(client('small'), 'small')
  }
  const taken = take(queue, 510, (item) => (item === 'large' ? 500 : 10))
  assert.equal(taken.filter((item) => item === 'large').length, 10)
})

test('a client without a backlog goes before any number of clients that have one', () => {
  const queue = new FairQueue<string>(100)
  for (let i = 0; i < 500; i++) queue.push(client(`heavy ${i % 50}`), 'heavy')
  take(queue, 75)
  queue.push(client('light'), 'light')
  assert.deepEqual(take(queue, 1), ['light'])
})

test('a client that queues one large item at a time gets no more than its share', () => {
  const queue = new FairQueue<string>(100)
  for (let i = 0; i < 1000; i++) queue.push(client('steady'), 'steady')
  queue.push(client('single'), 'single')
  let singles = 0
  for (let i = 0; i < 110; i++) {
    if (take(queue, 1, (item) => (item === 'single' ? 1000 : 100))[0] !== 'single') continue
    singles++
    queue.push(client('single'), 'single')
  }
  assert.ok(singles >= 9 && singles <= 11, `${singles}`)
})

test('the connections of one client take turns', () => {
  const queue = new FairQueue<string>(100)
  for (const item of ['a1', 'a2', 'a3']) queue.push(client('one', 0), item)
  for (const item of ['b1', 'b2']) queue.push(client('one', 1), item)
  assert.deepEqual(take(queue, 5), ['a1', 'b1', 'a2', 'b2', 'a3'])
})

test('every item leaves exactly once, and the items of a connection keep their order', async () => {
  const step = fc.oneof(
    fc.record({ push: fc.tuple(fc.nat(3), fc.nat(2)) }),
    fc.record({ shift: fc.nat(1000) }),
    fc.record({ remove: fc.integer({ min: 2, max: 5 }) }),
  )
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200, size: 'max' }), (steps) => {
      const queue = new FairQueue<{ lane: string; serial: number }>(100)
      let model: { lane: string; serial: number }[] = []
      const shift = (cost: number): void => {
        const expected = queue.peek()
        const item = queue.shift()
        queue.charge(cost)
        assert.equal(item, expected)
        assert.equal(item, item === undefined ? model[0] : model.find(({ lane }) => lane === item.lane))
        model = model.filter((each) => each !== item)
      }
      for (const [serial, each] of steps.entries()) {
        if ('push' in each) {
          const item = { lane: each.push.join('/'), serial }
          model.push(item)
          queue.push(client(String(each.push[0]), each.push[1]), item)
        } else if ('shift' in each) shift(each.shift)
        else {
          const removed = queue.removeWhere((item) => item.serial % each.remove === 0)
          model = model.filter((item) => !removed.includes(item))
          assert.ok(model.every((item) => item.serial % each.remove !== 0))
        }
        assert.equal(queue.length, model.length)
        assert.equal(
          queue.has(client('0')),
          model.some(({ lane }) => lane.startsWith('0/')),
        )
      }
      while (model.length > 0) shift(1)
      assert.equal(queue.shift(), undefined)
    }),
  )
})

test('a debt is forgotten once the queue is empty', () => {
  const queue = new FairQueue<string>(100)
  for (let round = 0; round < 2; round++) {
    for (const id of ['large', 'small']) queue.push(client(id), id)
    assert.deepEqual(
      take(queue, 2, (item) => (item === 'large' ? 10_000 : 1)),
      ['large', 'small'],
    )
  }
})
