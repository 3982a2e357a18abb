import assert from 'node:assert/strict'
import { test } from 'node:test'
import { confirmedFindings, type GroupResult, judge, type Outcome, type Reference, type Role } from './findings.ts'

const served = (result: Partial<GroupResult> = {}): Outcome => ({
  groups: { puts: { completed: 1000, failed: 0, firstError: '', longestWaitMs: 10, ...result } },
})
const waited = (longestWaitMs: number) => served({ longestWaitMs })
const died = { death: 'SIGKILL', groups: {} }

const rows: [name: string, build: Outcome, other: Outcome, reference: Reference, subject?: string][] = [
  ['a death', died, served(), 'etcd', 'a member dies'],
  ['a death that the other server shares', died, died, 'etcd'],
  ['a failed request', served({ failed: 1 }), served(), 'etcd', 'puts: failed requests'],
  ['a failed request where the other server dies', served({ failed: 1 }), died, 'etcd'],
  ['a failed request where the other server fails too', served({ failed: 9 }), served({ failed: 1 }), 'etcd'],
  ['a wait of over a second and ten times as long', waited(1001), waited(100), 'etcd', 'puts: longest wait'],
  [
    'a wait where the other server dies only later',
    waited(5000),
    { ...died, ...served() },
    'etcd',
    'puts: longest wait',
  ],
  ['a wait of under a second', waited(999), waited(1), 'previous'],
  ['a wait of nine times as long', waited(9000), waited(1000), 'previous'],
  ['69% of the previous throughput', served({ completed: 690 }), served(), 'previous', 'puts: throughput'],
  ['70% of the previous throughput', served({ completed: 700 }), served(), 'previous'],
  ["half of etcd's throughput", served({ completed: 500 }), served(), 'etcd'],
  ['half of a few operations', served({ completed: 2 }), served({ completed: 4 }), 'previous'],
]
for (const [name, build, other, reference, subject] of rows) {
  test(`${name} is ${subject === undefined ? 'not ' : ''}a finding`, () => {
    const subjects = judge(build, other, reference).map((finding) => finding.subject)
    assert.deepEqual(subjects, subject === undefined ? [] : [subject])
  })
}

async function compareWith(...outcomesOfBuild: Outcome[]) {
  const order: Role[] = []
  const findings = await confirmedFindings(async (role) => {
    order.push(role)
    return (role === 'build' && outcomesOfBuild.shift()) || served()
  })
  return { order, findings }
}

test('a situation without findings runs once on each server', async () => {
  assert.deepEqual(await compareWith(served()), { order: ['build', 'previous', 'etcd'], findings: [] })
})

test('a finding is repeated in the opposite order, and reported with both results', async () => {
  const { order, findings } = await compareWith(served({ completed: 1 }), served({ completed: 2 }))
  assert.deepEqual(order, ['build', 'previous', 'etcd', 'previous', 'build'])
  const evidence = '1 against 1,000 operations, then 2 against 1,000 operations'
  assert.deepEqual(findings, [{ reference: 'previous', subject: 'puts: throughput', evidence }])
})

test('a finding is not confirmed by a different one', async () => {
  assert.deepEqual((await compareWith(waited(5000), served({ completed: 1 }))).findings, [])
})
