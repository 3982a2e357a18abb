/**
 * Counts the source's other clients from the gRPC metrics of its members.
 *
 * At etcd, the fence stops only writes. A client that stays there reads old data, receives no more events, and
 * believes that it still holds its locks. Clients therefore have to move before the promotion.
 */
import { errorMessage } from '../../../base/error-message.ts'
import { ClusterService } from '../../../generated/etcdserverpb/cluster.ts'
import type { SourceClients } from '../../../generated/keelson/replica.ts'
import type { MemberAddress } from '../../../operations/follower/remote-cluster.ts'
import type { LeaderContext } from '../leader-context.ts'

const sampleGapMs = 1_000

interface CallCounts {
  readonly openWatches: number
  readonly openKeepAlives: number
  readonly startedKeepAlives: number
  readonly startedRanges: number
}

/** @throws Error if the page has no gRPC metrics */
function parseCallCounts(page: string): CallCounts {
  const lines = [...page.matchAll(/^grpc_server_(started|handled)_total\{.*?grpc_method="(\w+)".*\} (\S+)/gm)]
  if (lines.length === 0) throw new Error('the page has no grpc_server_started_total')
  const sum = (kind: 'started' | 'handled', method: string): number =>
    lines.reduce((total, line) => total + (line[1] === kind && line[2] === method ? Number(line[3]) : 0), 0)
  return {
    openWatches: sum('started', 'Watch') - sum('handled', 'Watch'),
    openKeepAlives: sum('started', 'LeaseKeepAlive') - sum('handled', 'LeaseKeepAlive'),
    startedKeepAlives: sum('started', 'LeaseKeepAlive'),
    startedRanges: sum('started', 'Range') + sum('started', 'RangeStream'),
  }
}

export function hasClients({ watchStreams, keepAliveStreams, ranges }: SourceClients): boolean {
  return watchStreams + keepAliveStreams + ranges > 0
}

export class SourceClientCounter {
  readonly #context: LeaderContext
  /** The addresses are cached until the member list changes, because finding them takes a login at each member. */
  #located: { readonly memberList: string; readonly members: readonly MemberAddress[] } | undefined
  latest: SourceClients | undefined

  constructor(context: LeaderContext) {
    this.#context = context
  }

  /** Takes two samples. A stream counts if it is open in both, because this replica's own streams come and go. */
  async count(signal: AbortSignal): Promise<SourceClients> {
    const members = await this.#locateMembers()
    const first = await this.#sample(members)
    await this.#context.local.sleep(sampleGapMs, signal)
    const second = await this.#sample(members)
    const errors = [...new Set([...first.errors, ...second.errors])]
    if (errors.length > 0) this.#located = undefined
    const open = (name: keyof CallCounts): number => Math.max(0, Math.min(first.total(name), second.total(name)))
    // If a member is missing from only one sample, the difference is meaningless.
    const isComparable = first.errors.join() === second.errors.join()
    const started = (name: keyof CallCounts): number =>
      isComparable ? Math.max(0, second.total(name) - first.total(name)) : 0
    this.latest = {
      watchStreams: open('openWatches'),
      keepAliveStreams: open('openKeepAlives') + started('startedKeepAlives'),
      ranges: started('startedRanges'),
      errors,
    }
    return this.latest
  }

  async #locateMembers(): Promise<readonly MemberAddress[]> {
    const { remote } = this.#context
    const { members } = await (await remote.member()).call(ClusterService.methods.memberList, {})
    const memberList = members.map(({ id, clientUrls }) => `${id}=${clientUrls}`).join(' ')
    const located =
      this.#located?.memberList === memberList ? this.#located : { memberList, members: await remote.locateMembers() }
    this.#located = located
    await this.#storeMemberUrls(located.members)
    return located.members
  }

  /** Stores the URLs of all source members, as a fallback for when the members named in `--follow` are down. */
  async #storeMemberUrls(members: readonly MemberAddress[]): Promise<void> {
    const { local } = this.#context
    const stored = local.state.memberUrls
    const found = members.flatMap(({ endpoint }) => endpoint ?? [])
    // A member that is down at the moment keeps its URL.
    const memberUrls = [...new Set(found.length === members.length ? found : [...stored, ...found])].sort()
    if (memberUrls.join() !== stored.join()) await local.commitChanges({ memberUrls })
  }

  /** Sums the members' counts, without this replica's own streams. */
  async #sample(members: readonly MemberAddress[]) {
    const { network, ownStreamCounts } = this.#context.remote
    const errors: string[] = []
    const pages = await Promise.all(
      members.map(async ({ name, endpoint }) => {
        try {
          if (endpoint === undefined) throw new Error('none of its client URLs responds')
          return [parseCallCounts(await network.readMetrics(endpoint))]
        } catch (error) {
          errors.push(`cannot read the metrics of member ${name}: ${errorMessage(error)}`)
          return []
        }
      }),
    )
    const own: CallCounts = {
      openWatches: ownStreamCounts.watches,
      openKeepAlives: ownStreamCounts.keepAlives,
      startedKeepAlives: ownStreamCounts.keepAlivesStarted,
      startedRanges: 0,
    }
    const total = (name: keyof CallCounts): number => pages.flat().reduce((sum, page) => sum + page[name], -own[name])
    return { errors: errors.sort(), total }
  }
}
