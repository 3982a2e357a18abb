/** Steady writes and an informer through the API server, and the checks of its watches. */
import assert from 'node:assert/strict'
import type { KubeApi } from '../../support/kubernetes/kube-api.ts'
import { parseMetricSamples } from '../../support/metrics-session.ts'
import { startApiServer } from './api-server.ts'
import { findUnexplainedRelists, type WatchCache } from './judgments.ts'
import type { Scope } from './scope.ts'
import type { Site } from './site.ts'

export const kubernetesWritesPerSecond = 4
const namespace = '/api/v1/namespaces/default'
const path = `${namespace}/configmaps`
const objects = 20
const objectBytes = 5_000
const resumeMs = 200

export class Kubernetes {
  /** Relists that a compaction explains. */
  explainedRelists = 0
  readonly #scope: Scope
  readonly #api: KubeApi
  #sent = 0
  /** The revisions of the acknowledged writes, ascending. */
  readonly #acknowledged: number[] = []
  readonly #received = new Set<number>()
  /** Where the informer resumes. Undefined if it must list. */
  #revision: number | undefined
  /** The informer has no events up to this revision, because it listed. */
  #listedRevision = 0
  #informerRelists = 0
  #caches: ReadonlyMap<string, WatchCache> = new Map()

  private constructor(scope: Scope, api: KubeApi) {
    this.#scope = scope
    this.#api = api
  }

  static async start(site: Site, load: number): Promise<Kubernetes> {
    const { scope } = site
    const kubernetes = new Kubernetes(scope, await startApiServer(site))
    scope.repeat(resumeMs, () => kubernetes.#inform())
    scope.repeat(1000 / (kubernetesWritesPerSecond * load), () => kubernetes.#write())
    return kubernetes
  }

  get writes(): number {
    return this.#acknowledged.length
  }

  /** Waits until the informer has seen a new write, and checks its events and the relists since the previous call. */
  async check(compactRevision: number): Promise<void> {
    const count = this.writes + 1
    await this.#scope.until('the API server writes', () => this.writes >= count)
    const written = this.#acknowledged.slice(0, count)
    await this.#scope.until('the informer catches up', () => (this.#revision ?? 0) >= (written.at(-1) ?? 0))
    const missed = written.filter((revision) => revision > this.#listedRevision && !this.#received.has(revision))
    assert.ok(missed.length === 0, `the informer missed the acknowledged writes at revisions ${missed.join(', ')}`)

    const informerRelists = this.#informerRelists
    const before = this.#caches
    const after = await this.#readCaches()
    const unexplained = findUnexplainedRelists(before, after, compactRevision)
    assert.ok(unexplained.length === 0, `no compaction explains that the API server relisted ${unexplained.join(', ')}`)
    for (const [resource, { lists }] of before) this.explainedRelists += (after.get(resource)?.lists ?? lists) - lists
    const cacheRelists = (after.get('configmaps')?.lists ?? 0) - 1
    assert.ok(informerRelists <= cacheRelists, 'the informer had to relist, although the watch cache did not')
    this.#caches = after
  }

  /** Waits until every watch cache has the compacted revision. The compaction explains no relist after that. */
  async passCompaction(revision: number): Promise<void> {
    await this.#scope.until(`the watch caches reach revision ${revision}`, async () =>
      [...(await this.#readCaches()).values()].every((cache) => cache.revision >= revision),
    )
    await this.check(revision)
  }

  /** Deletes a pod of a namespace that is above its byte limit. The API server does so by making the pod larger. */
  async deletePodAtQuota({ admin }: Site): Promise<void> {
    const send = (method: 'POST' | 'DELETE', resource: string, object?: object) =>
      this.#scope.until(`the API server accepts ${method} ${resource}`, async () => {
        const { status, body } = await this.#api.call(method, `${namespace}/${resource}`, object)
        // A conflict means that an earlier attempt has taken effect.
        assert.ok(status < 300 || status === 409, body.message)
        return true
      })
    const spec = { nodeName: 'node', containers: [{ name: 'app', image: 'app' }] }
    await send('POST', 'serviceaccounts', { metadata: { name: 'default' } })
    await send('POST', 'pods', { metadata: { name: 'runaway' }, spec })
    const setQuota = () => admin.quotas.set('/registry/pods/default/', { bytes: 1 })
    const { usage } = await this.#scope.until("the namespace's quota is set", setQuota)
    assert.equal(usage.keys, 1, 'the quota does not cover the pod')
    await send('DELETE', 'pods/runaway')
  }

  async #readCaches(): Promise<Map<string, WatchCache>> {
    const page = await this.#scope.until('the API server reports metrics', () => this.#api.text('/metrics'))
    const samples = parseMetricSamples(page)
    const caches = new Map<string, WatchCache>()
    for (const [name, lists] of samples) {
      const [, labels, group, resource] =
        /^apiserver_watch_cache_initializations_total(\{group="(.*)",resource="(.*)"\})$/.exec(name) ?? []
      if (labels === undefined) continue
      const revision = samples.get(`apiserver_watch_cache_resource_version${labels}`)
      assert.ok(revision !== undefined, `the API server reports no revision for the watch cache ${labels}`)
      caches.set(group ? `${resource}.${group}` : `${resource}`, { lists, revision })
    }
    assert.ok(caches.has('configmaps'), 'the API server reports no watch cache of ConfigMaps')
    return caches
  }

  /** A failed write is no violation. `check` waits for a successful one. */
  async #write(): Promise<void> {
    const name = `rehearsal-${this.#sent % objects}`
    const object = { metadata: { name }, data: { text: String(this.#sent++).padEnd(objectBytes, '.') } }
    const send = async () => {
      const updated = await this.#api.call('PUT', `${path}/${name}?timeout=5s`, object)
      return updated.status === 404 ? this.#api.call('POST', `${path}?timeout=5s`, object) : updated
    }
    const response = await send().catch(() => undefined)
    if (response === undefined || response.status >= 300) return
    this.#acknowledged.push(Number(response.body.metadata.resourceVersion))
  }

  /** Lists if necessary, and then watches until the API server closes the watch. */
  async #inform(): Promise<void> {
    if (this.#revision === undefined) {
      const list = async () => Number((await this.#api.call('GET', path)).body.metadata.resourceVersion) || undefined
      this.#listedRevision = await this.#scope.until('the informer lists', list)
      this.#revision = this.#listedRevision
    }
    for await (const { type, object } of this.#api.watch(path, String(this.#revision), this.#scope.signal)) {
      if (type === 'ERROR' && object.code === 410) {
        this.#informerRelists++
        this.#revision = undefined
      }
      // A rejected watch has a status instead of events.
      if (type === 'ERROR' || object === undefined) return
      const revision = Number(object.metadata.resourceVersion)
      assert.ok(revision > (this.#revision ?? 0), `the informer received revision ${revision} after ${this.#revision}`)
      this.#received.add(revision)
      this.#revision = revision
    }
  }
}
