/**
 * Determines the voters and learners of an etcd cluster.
 *
 * The `members` bucket is unreliable: before 3.5.20 a promoted learner stayed a learner there, and before 3.5.26
 * removed members could reappear. Raft itself used the log: the configuration at the latest snapshot marker plus the
 * changes after it. If the log is not enough, `confState` in the `meta` bucket is used. It is only the fallback,
 * because a restore leaves the old cluster's value there.
 */
import type { Member } from '../../generated/etcdserverpb/cluster.ts'
import { WalConfChange, type WalEntry, type WalSnapshot } from '../../generated/keelson/etcd_files.ts'

export interface Configuration {
  readonly voters: ReadonlySet<bigint>
  readonly learners: ReadonlySet<bigint>
}

const changes = { addVoter: 0, remove: 1, addLearner: 3 } as const
const changeEntry = 1

/** Tracks the configuration while a WAL is read from start to finish. */
export class ConfigurationReader {
  #base: { readonly index: number; readonly configuration: Configuration } | undefined
  #changes: { readonly index: number; readonly type: number; readonly id: bigint }[] = []

  onSnapshot({ index, confState }: WalSnapshot): void {
    if (confState === undefined || index < (this.#base?.index ?? 0)) return
    const { voters, votersOutgoing, learners, learnersNext } = confState
    this.#base = {
      index,
      configuration: {
        voters: new Set([...voters, ...votersOutgoing]),
        learners: new Set([...learners, ...learnersNext]),
      },
    }
  }

  onEntry({ index, type, data }: WalEntry): void {
    // A log that starts at index 1 starts with an empty configuration.
    if (index === 1) this.#base ??= { index: 0, configuration: { voters: new Set(), learners: new Set() } }
    // A new leader may have overwritten the tail of the log.
    while ((this.#changes.at(-1)?.index ?? 0) >= index) this.#changes.pop()
    if (type !== changeEntry) return
    const change = WalConfChange.decode(data)
    this.#changes.push({ index, type: change.type, id: change.nodeId })
  }

  /** Returns undefined if the log does not go back far enough. */
  result(): Configuration | undefined {
    if (this.#base === undefined) return undefined
    const { index: from, configuration } = this.#base
    const voters = new Set(configuration.voters)
    const learners = new Set(configuration.learners)
    for (const { index, type, id } of this.#changes) {
      if (index <= from || (type !== changes.addVoter && type !== changes.addLearner && type !== changes.remove))
        continue
      voters.delete(id)
      learners.delete(id)
      if (type !== changes.remove) (type === changes.addVoter ? voters : learners).add(id)
    }
    return voters.size === 0 ? undefined : { voters, learners }
  }
}

/**
 * Parses `confState` from the `meta` bucket. The ids do not fit in a JavaScript number, so they are extracted as
 * strings.
 */
export function parseConfState(json: string): Configuration {
  const ids = (name: string): bigint[] =>
    [...(new RegExp(`"${name}"\\s*:\\s*\\[([^\\]]*)\\]`).exec(json)?.[1] ?? '').matchAll(/\d+/g)].map(([id]) =>
      BigInt(id),
    )
  return {
    voters: new Set([...ids('voters'), ...ids('voters_outgoing')]),
    learners: new Set([...ids('learners'), ...ids('learners_next')]),
  }
}

/**
 * Returns the members that are both in `listed` and in the configuration. An id that is only in the configuration is
 * dropped, because the configuration comes from the log, which also contains changes that etcd rejected, such as a new
 * member with another member's URLs.
 */
export function filterConfiguredMembers(
  { voters, learners }: Configuration,
  listed: readonly Member[],
): readonly Member[] {
  return listed
    .filter(({ id }) => voters.has(id) || learners.has(id))
    .map((member) => ({ ...member, isLearner: !voters.has(member.id) }))
}
