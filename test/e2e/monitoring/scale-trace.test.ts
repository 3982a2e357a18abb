/**
 * Checks the trace of a scaling operation at a real collector, from the StatefulSet change to the last membership
 * change. The members are real processes. The StatefulSet, the controller's writes and the pod names, which no DNS
 * resolves here, are kept in memory.
 */

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { type Lifecycle, LifecycleClient } from '../../../src/consensus/peer/lifecycle-client.ts'
import { PeerClient } from '../../../src/consensus/peer/peer-client.ts'
import type { MemberRow } from '../../../src/generated/keelson/raft.ts'
import { Controller } from '../../../src/kubernetes/controller/controller.ts'
import type { Kube, KubeSet, LeaseRecord, MembershipConfigMap } from '../../../src/kubernetes/controller/model/kube.ts'
import { realClock } from '../../../src/platform/io/clock.ts'
import { realEntropy } from '../../../src/platform/io/entropy.ts'
import { controllerMetricTable } from '../../../src/platform/telemetry/controller-table.ts'
import { createLogger } from '../../../src/platform/telemetry/log.ts'
import { createMetricSet } from '../../../src/platform/telemetry/metrics.ts'
import { startTracing } from '../../../src/platform/telemetry/tracing.ts'
import { eventually } from '../../support/eventually.ts'
import { type ReceivedSpan, startCollector } from '../../support/fakes/collector.ts'
import { defaultPolicy } from '../../support/fixtures/controller.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

/** An in-memory stand-in for all Kubernetes state. */
class KubeInMemory {
  set: KubeSet = {
    uid: 'u',
    createdMs: Date.now(),
    start: 0,
    replicas: 1,
    deleting: false,
    serviceName: 'peers',
    updateRevision: '',
    claimTemplate: 'data',
    annotations: {},
  }
  #map: MembershipConfigMap | undefined
  #lease: LeaseRecord | undefined

  port(): Kube {
    const nothing = async (): Promise<void> => undefined
    return {
      cached: () => ({ set: this.set, pods: this.#pods(), claims: [], synced: true }),
      readSet: async () => this.set,
      readPod: async (name) => this.#pods().find((pod) => pod.name === name),
      readMembership: async () => this.#map,
      writeMembership: async (data) => {
        this.#map = { data, version: '1' }
        return true
      },
      scaleSet: async () => false,
      copySet: () => assert.fail('no volume is replaced'),
      recreateSet: () => assert.fail('no volume is replaced'),
      growClaim: async () => false,
      markClaim: async () => false,
      protectClaim: nothing,
      deletePod: nothing,
      deleteClaim: async () => false,
      annotateSet: async (annotations) => {
        this.set = { ...this.set, annotations: { ...this.set.annotations, ...annotations } }
      },
      labelPod: nothing,
      postEvent: nothing,
      lease: {
        read: async () => this.#lease,
        write: async (lease) => {
          this.#lease = { ...lease, version: '1' }
          return true
        },
      },
    }
  }

  #pods() {
    const pod = { node: '', ip: '127.0.0.1', running: true, ready: true, deletionMs: undefined, labels: {} }
    return Array.from({ length: this.set.replicas }, (_, slot) => ({ ...pod, name: `k-${slot}`, uid: `pod-${slot}` }))
  }
}

/** Maps between the members' real addresses and the pod names that the controller uses. */
function withNames(members: Lifecycle, addresses: readonly string[]): Lifecycle {
  const named = <T extends { readonly members: readonly MemberRow[] }>(answer: T): T => ({
    ...answer,
    members: answer.members.map((member) => ({ ...member, peerUrls: member.peerUrls.map(nameOf) })),
  })
  const nameOf = (url: string): string => urlOfSlot(addresses.indexOf(url))
  const addressOf = (url: string): string => addresses.find((_, slot) => urlOfSlot(slot) === url) ?? assert.fail(url)
  return {
    status: async (url) => named(await members.status(addressOf(url))),
    members: async (url, about) => named(await members.members(addressOf(url), about)),
    change: (url, request) =>
      members.change(addressOf(url), { ...request, peerUrls: request.peerUrls?.map(addressOf) }),
    permit: (url, ...about) => members.permit(addressOf(url), ...about),
    moveLeader: (url, to) => members.moveLeader(addressOf(url), to),
    leave: (url, id) => members.leave(addressOf(url), id),
    retire: () => assert.fail('no restore was requested'),
    recover: (url, ...about) => members.recover(addressOf(url), ...about),
  }
}

const secret = 'a secret of the whole cluster'
const urlOfSlot = (slot: number): string => `http://k-${slot}.peers:2380`

test('one trace covers a scaling operation, from the StatefulSet change to the last membership change', {
  skip: fullFormOnly,
}, async () => {
  const collector = await startCollector()
  await using data = await temporaryDirectory()
  const ports = await freePorts(4)
  const addresses = ports.slice(0, 2).map((port) => `http://127.0.0.1:${port}`)
  const secretFile = join(data.path, 'secret')
  await writeFile(secretFile, secret)
  const processes = addresses.map((address, slot) =>
    KeelsonProcess.spawn({
      dataDir: join(data.path, `k-${slot}`),
      port: ports[2 + slot] ?? 0,
      args: [
        `--name=k-${slot}`,
        '--membership=managed',
        `--listen-peer-urls=${address}`,
        `--initial-advertise-peer-urls=${address}`,
        `--join=${addresses.join()}`,
        '--controller-url=http://127.0.0.1:1',
        `--lifecycle-secret-file=${secretFile}`,
        '--enable-distributed-tracing',
        `--distributed-tracing-address=127.0.0.1:${collector.port}`,
        `--distributed-tracing-instance-id=k-${slot}`,
      ],
    }),
  )
  const client = new PeerClient({ clock: realClock })
  const signing = { secret: Buffer.from(secret), wallMs: () => Date.now() }
  const lifecycle = new LifecycleClient({ client, signing, timeoutMs: 2_000 })
  const kube = new KubeInMemory()
  const tracing = await startTracing(
    {
      endpoint: `127.0.0.1:${collector.port}`,
      serviceName: 'keelson-controller',
      serviceVersion: '0.1.0',
      instanceId: 'controller',
      samplesPerMillion: 0,
    },
    { warn: assert.fail },
  )
  assert.ok(tracing !== undefined)
  const controller = new Controller({
    kube: kube.port(),
    lifecycle: withNames(lifecycle, addresses),
    clock: realClock,
    entropy: realEntropy,
    logger: createLogger({ level: 'fatal', format: 'json', outputs: [], caller: 'test' }),
    metrics: createMetricSet(controllerMetricTable).cells,
    tracer: tracing.tracer,
    statefulSet: 'k',
    identity: 'controller',
    policy: defaultPolicy,
    lease: { durationMs: 15_000, renewDeadlineMs: 10_000, retryMs: 2_000 },
    peerUrl: urlOfSlot,
    onFatal: (error) => assert.fail(String(error)),
  })
  /** Waits for the annotation that the controller writes when it has nothing left to do. */
  const synced = (voters: number) =>
    eventually(`${voters} voters, synced`, () => {
      const line = kube.set.annotations['keelson/membership'] ?? ''
      return (line.startsWith(`${voters}/${voters} voters`) && line.endsWith('synced')) || undefined
    })
  try {
    controller.start()
    await synced(1)
    kube.set = { ...kube.set, replicas: 2 }
    controller.trigger()
    await synced(2)
    await controller.stop()
  } finally {
    client.close()
    for (const each of processes) each.signal('SIGINT')
    // A second signal stops a member that is waiting for an unresponsive controller.
    for (const each of processes) each.signal('SIGINT')
    for (const each of processes) await each.ended()
    await tracing.close()
    collector.close()
  }

  const spans = collector.spans()
  const below = (parent: ReceivedSpan): ReceivedSpan[] => spans.filter(({ parentId }) => parentId === parent.spanId)
  const changesOf = (pass: ReceivedSpan): unknown[] =>
    below(pass).flatMap((span) => {
      if (span.name === 'membership.reconcile') return changesOf(span)
      return below(span).map((change) => [
        span.name,
        change.name,
        change.instance,
        change.attributes['keelson.change.type'],
        below(change).map(({ name }) => name),
      ])
    })
  const scale = spans.find((span) => span.parentId === '' && span.attributes['keelson.desired'] === 2)
  assert.ok(scale?.name === 'membership.reconcile')
  assert.deepEqual(
    changesOf(scale).filter((change) => Array.isArray(change) && change[1] === 'raft.conf_change'),
    [
      ['membership.add_learner', 'raft.conf_change', 'k-0', 'addLearnerNode', ['raft.batch']],
      ['membership.promote', 'raft.conf_change', 'k-0', 'promote', ['raft.batch']],
    ],
  )
})
