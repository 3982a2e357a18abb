/** One rehearsal: the start, the operations with the checks between them, a steady period, and the final checks. */
import { availableParallelism } from 'node:os'
import { buildGenerators } from '../../support/load-generators.ts'
import { SeededEntropy } from '../../support/simulated/entropy.ts'
import { approachBoundary, waitUntilPastBoundary } from './age.ts'
import { registerCallsPerSecond } from './applications.ts'
import { Deployment } from './deployment.ts'
import { goWatchers } from './go-tenant.ts'
import { kubernetesWritesPerSecond } from './kubernetes.ts'
import { finalOperations, type OperationName, operationNames, operations } from './operations.ts'
import { rejectSkipsInCi, type Skips } from './prerequisites.ts'
import { Probe, probeCallsPerSecond } from './probe.ts'
import { Processes } from './processes.ts'
import { formatTable, type Measurement } from './report.ts'
import { ResourceLog } from './resources.ts'
import { schedule } from './schedule.ts'
import { Scope } from './scope.ts'
import type { Settings } from './settings.ts'
import { roundTripMs, startSite } from './site.ts'
import { watchersPerTenant } from './tenant.ts'

const steadySamples = 24
/**
 * A member without a leader closes the API server's watches, as etcd does. The API server resumes them for 30 seconds
 * and then relists, and it restarts that period only after a minute without such an error. A partition always causes
 * such errors, and an election can, so the rehearsal keeps a partition this far from both.
 */
const aroundPartitionMs = 70_000
const causeElections: readonly OperationName[] = ['partition', 'kill', 'freeze', 'replace']

export class Rehearsal implements AsyncDisposable {
  readonly scope: Scope
  readonly processes: Processes
  readonly #settings: Settings
  readonly #log: (line: string) => void
  readonly #measurements: Measurement[] = []
  readonly #skips: Skips

  constructor(settings: Settings, skips: Skips, log: (line: string) => void) {
    this.#settings = settings
    this.#skips = { ...skips }
    this.#log = log
    this.scope = new Scope(settings.deadlineMs)
    this.processes = new Processes(this.scope)
  }

  get table(): string {
    return formatTable(this.#measurements, Object.keys(this.#skips))
  }

  /** @throws the first violation */
  async run(): Promise<void> {
    const { scope } = this
    const settings = this.#settings
    const { only } = settings
    const names = operationNames.filter((name) => (only.length === 0 || only.includes(name)) && !(name in this.#skips))
    const deployment = await this.#deploy()
    const probe = new Probe(deployment.parts.site, settings.load)
    await scope.step('the first check', () => deployment.settle())
    const { site } = deployment.parts
    if (site.isAged) this.#log(`starting at ${await scope.step('the approach to 2^32', () => approachBoundary(site))}`)

    // Restarts, moving connections and the neighbor's writes change all three figures, so these steps are large.
    const betweenOperations = new ResourceLog({ memoryMiB: 96, descriptors: 64, diskMiB: 256 + settings.dataMb / 4 })
    const entropy = new SeededEntropy(settings.seed)
    const untilMs = performance.now() + settings.minutes * 60_000
    const notBeforeMs = new Map<OperationName, number>()
    for (const name of schedule(names, entropy, () => performance.now() >= untilMs, finalOperations)) {
      const context = {
        ...deployment.parts,
        deployment,
        settings,
        log: this.#log,
        entropy: new SeededEntropy(entropy.below(2 ** 31)),
      }
      await scope.pause(Math.max(0, (notBeforeMs.get(name) ?? 0) - performance.now()))
      await this.#measure(name, probe, () => operations[name](context))
      const clearMs = performance.now() + aroundPartitionMs
      if (causeElections.includes(name)) notBeforeMs.set('partition', clearMs)
      if (name === 'partition') for (const other of causeElections) notBeforeMs.set(other, clearMs)
      await scope.step(`the recovery from ${name}`, () => deployment.settle())
      betweenOperations.sample(deployment.subjects)
    }
    betweenOperations.assertNoGrowth('from operation to operation')

    const steady = new ResourceLog({ memoryMiB: 24, descriptors: 16, diskMiB: 32 })
    await this.#measure('steady load', probe, async () => {
      for (let i = 0; i < steadySamples; i++) {
        await scope.pause(settings.steadyMs / steadySamples)
        steady.sample(deployment.subjects)
      }
    })
    for (const line of steady.describe()) this.#log(line)
    steady.assertNoGrowth('under a steady load')

    if (site.isAged) this.#log(`finishing at ${await waitUntilPastBoundary(site)}`)
    this.#log('the final checks')
    await scope.step('the final checks', () => deployment.finish())
    const { applications, kubernetes } = deployment.parts
    this.#log(`checked ${applications.registerCalls} register calls and ${kubernetes?.writes ?? 0} API server writes`)
    this.#log(`relists after a compaction: ${kubernetes?.explainedRelists ?? 0}`)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.scope[Symbol.asyncDispose]()
  }

  async #deploy(): Promise<Deployment> {
    const { scope, processes } = this
    const log = this.#log
    const skips = this.#skips
    for (const line of describeScale(this.#settings)) log(line)
    const withGo = !('the Go tenant' in skips)
    const withKubernetes = !('Kubernetes' in skips)
    if (withGo) buildGenerators()
    const site = await scope.step('the start of the cluster', () => startSite(scope, processes, this.#settings))
    if (processes.noCgroups !== undefined) skips['the memory limits'] = processes.noCgroups
    for (const [part, reason] of Object.entries(skips)) log(`SKIPPED ${part}: ${reason}`)
    rejectSkipsInCi(skips, process.env)
    return Deployment.start(site, this.#settings, { withGo, withKubernetes, log })
  }

  async #measure(name: string, probe: Probe, work: () => Promise<void>): Promise<void> {
    this.#log(name)
    const startMs = performance.now()
    let durationMs = 0
    const timed = async (): Promise<void> => {
      await work()
      durationMs = performance.now() - startMs
    }
    const result = await this.scope.step(name, () => probe.measure(timed))
    this.#measurements.push({ name, durationMs, ...result })
  }
}

function describeScale({ seed, minutes, dataMb, load, faultMs, overloadMs }: Settings): string[] {
  const rate = (perSecond: number): number => Math.round(10 * perSecond * load) / 10
  return [
    `seed ${seed}, ${minutes} minutes, ${dataMb} MB of values, ${availableParallelism()} processors for everything`,
    `scaled: each second ${rate(registerCallsPerSecond)} register calls, ${rate(probeCallsPerSecond)} calls of the ` +
      `well-behaved client and ${rate(kubernetesWritesPerSecond)} API server writes`,
    `scaled: 4 contenders for one lock, ${goWatchers} Go watchers and ${3 * watchersPerTenant} TypeScript watchers`,
    `scaled: a standby of one member ${roundTripMs} ms away, and kube-apiserver without controllers or nodes`,
    `scaled: faults last ${faultMs / 1000} s, and the neighbor overloads for ${overloadMs / 1000} s at a low CPU priority`,
  ]
}
