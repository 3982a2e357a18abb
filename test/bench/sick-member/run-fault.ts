/** Puts one fault on one member of a new cluster, and records what the Go clients of `go/sickmember` see. */
import { setTimeout as pause } from 'node:timers/promises'
import { defined } from '../../../src/base/assert.ts'
import { methods, TestClient } from '../../support/client.ts'
import { Generator } from '../../support/load-generators.ts'
import type { Run } from '../go-client/run.ts'
import type { Fault, Role } from './faults.ts'
import { FaultyCluster, type Member } from './faulty-cluster.ts'
import { type Observations, type Outcome, windowMs } from './outcome.ts'
import { Service } from './service.ts'

const warmUpMs = 5000
/** An outage outlasts a lease of 30 s that a new leader has extended. */
const faultMs = { outage: 40_000, slowdown: 60_000 }
const leaderPollMs = 500

export async function runFault(run: Run, fault: Fault, role: Role): Promise<Outcome> {
  const { signal, scale } = run
  await using cluster = await FaultyCluster.create(run)
  await cluster.start()
  const leader = await cluster.leader()
  const sick = defined(
    cluster.members.find((member) => (member === leader) === (role === 'leader')),
    `a member is a ${role}`,
  )
  const others = cluster.members.filter((member) => member !== sick)
  const sickId = (await statusOf(sick)).id
  await using service = await Service.start([sick, ...others])
  const flags = {
    sick: sick.endpoint,
    others: others.map(({ endpoint }) => endpoint).join(),
    service: service.endpoint,
  }
  await using clients = new Generator('sickmember', flags, [], signal)
  await clients.nextResult()
  await pause(scale * (warmUpMs + windowMs), undefined, { signal })
  if ((await cluster.leader()) !== leader) throw new Error('the leader changed before the fault: use an idle machine')

  const startMs = Date.now()
  fault.inject(cluster, sick, leader)
  let replacedMs: number | undefined
  while (Date.now() < startMs + scale * faultMs[fault.kind]) {
    const { leaderId } = await statusOf(defined(others[0], 'a member is healthy'))
    if (leaderId === sickId) replacedMs = undefined
    else if (leaderId !== 0n) replacedMs ??= Date.now()
    await pause(leaderPollMs, undefined, { signal })
  }
  const endMs = Date.now()
  clients.writeLine()
  return { ...(await clients.nextResult<Observations>()), startMs, endMs, replacedMs, dropsMs: service.dropsMs }
}

async function statusOf({ endpoint }: Member): Promise<{ id: bigint | undefined; leaderId: bigint }> {
  using client = new TestClient(endpoint)
  const { header, leader } = await client.call(methods.status, {})
  return { id: header?.memberId, leaderId: leader }
}
