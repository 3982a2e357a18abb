/**
 * Decides what a starting member does about its peers' responses. Pure.
 *
 * `survey.ts` gathers the facts from member lists, and `history/start-check.ts` those about the log. The questions are in the
 * order in which a start asks them. For each question, the first row that applies is the verdict. `startup-error.ts` has the exit codes.
 *
 * A member is *outvoted* if a majority of the voters shares another history. It records that on disk, and its next start
 * *appeals*: it compares again. An *opponent* is a voter whose history differs from this member's.
 */
import { defined } from '../../../base/assert.ts'
import { hexId } from '../../../base/bytes.ts'
import { majoritySize } from '../../../consensus/raft/quorum.ts'
import type { MemberInfo } from '../../../protocols/api/calls/member-port.ts'
import type { startupExitCodes } from '../../../rules/exit-codes.ts'

/** The default of `--initial-advertise-peer-urls`. Configuration templates also spell it out. */
export const unsetUrl = 'http://localhost:2380'

interface Exit {
  readonly exit: keyof typeof startupExitCodes
}

/**
 * The actions that the caller of each question handles.
 *
 * - `wait`: ask again.
 * - `abstain`: ask again, and do not vote meanwhile.
 * - `outvoted`: keep the data, and exit with `HistoryDiverged`, whose code is `dataLost`. A pod waits in quarantine instead.
 */
interface StartActions {
  readonly isClusterDown: 'proceed' | Exit
  readonly mayRejoin: 'proceed' | 'wait' | 'outvoted'
  readonly isJoinFlagStale: 'proceed'
  readonly hasLostData: 'proceed' | Exit
  readonly hasSameSkip: 'proceed' | 'wait' | Exit
  readonly isNew: 'proceed' | 'wait'
  readonly isHistoryInDoubt: 'proceed' | 'wait'
  readonly hasSameHistory: 'proceed' | 'wait' | 'abstain' | 'outvoted'
  readonly isSameCluster: 'proceed' | 'wait' | Exit
}

export interface StartVerdict<Question extends keyof StartFacts = keyof StartFacts> {
  readonly action: StartActions[Question]
  /** The error of an exit, or a warning. */
  readonly message: string | undefined
}

/** The facts that decide each question. */
export interface StartFacts {
  readonly isClusterDown: {
    /** The former peer that has responded, if possible one with a quorum. */
    readonly url: string | undefined
    readonly hasQuorum: boolean
    readonly listsMember: boolean
    /** This member's own state or log contains its removal. */
    readonly knowsOwnRemoval: boolean
    /** This process has peer URLs of its own, so the running cluster never contacts it. */
    readonly isCopy: boolean
  }
  readonly mayRejoin: {
    readonly isMajoritySame: boolean
    /** The verdict needs a comparison of all revisions, and that has found no majority. */
    readonly lacksFullHash: boolean
    /** The voters that are down, behind or empty could still complete a majority. */
    readonly mayGainMajority: boolean
  }
  readonly isJoinFlagStale: {
    /** The URLs in `--join`, other than this member's. */
    readonly urls: readonly string[]
    readonly storedUrls: readonly string[]
    readonly reachesOwnCluster: boolean
  }
  readonly hasLostData: {
    /** This member, which has an empty log, in a peer's list. */
    readonly listed: Pick<MemberInfo, 'id' | 'clientUrls'> | undefined
  }
  readonly hasSameSkip: {
    readonly voterCount: number
    /** The voters that were restored with another skip of revisions than this member. */
    readonly differing: readonly bigint[]
    readonly skippedRevisions: number
  }
  readonly isNew: {
    readonly voterCount: number
    /** The number of other voters that have responded so far. */
    readonly responded: number
    readonly hasLinearizableList: boolean
  }
  readonly isHistoryInDoubt: {
    readonly isMajoritySame: boolean
    /** A majority lacks an entry that this member has committed. */
    readonly isMajorityBehind: boolean
    readonly hasOpponent: boolean
  }
  readonly hasSameHistory: {
    readonly isMajoritySame: boolean
    /** A majority differs from this member, and its members agree with each other. */
    readonly hasOtherMajority: boolean
    /** A voter that differs has never held a key. */
    readonly hasEmptyOpponent: boolean
    readonly isAbstaining: boolean
  }
  readonly isSameCluster: {
    readonly clusterId: bigint
    readonly responses: readonly { readonly url: string; readonly clusterId: bigint }[]
    /** This start has bootstrapped the cluster. */
    readonly bootstrapping: boolean
  }
}

type Row<Question extends keyof StartFacts> = readonly [
  applies: (facts: StartFacts[Question]) => boolean,
  action: StartActions[Question],
  message?: (facts: StartFacts[Question]) => string,
]

const otherwise = (): boolean => true

// biome-ignore format: one row per verdict
const table: { readonly [Question in keyof StartFacts]: readonly Row<Question>[] } = {
  // `--force-new-cluster` must not start a second cluster with the ID of one that is still running.
  isClusterDown: [
    [(f) => f.url === undefined,           'proceed'],
    [(f) => f.knowsOwnRemoval,             { exit: 'removed' },  describeRemoval],
    [(f) => !f.listsMember && f.hasQuorum, { exit: 'removed' },  describeRemoval],
    // The peer may have missed this member's addition. This data directory may then be the most recent copy.
    [(f) => !f.listsMember,                { exit: 'badFlags' }, describeUnlisted],
    [(f) => !f.hasQuorum,                  'proceed'],
    [(f) => f.isCopy,                      'proceed',            describeCopy],
    [otherwise,                            { exit: 'badFlags' }, describeQuorum],
  ],

  // The appeal of a member that an earlier run found outvoted. A pod waits for at most 30 seconds, any other member indefinitely.
  mayRejoin: [
    [(f) => f.lacksFullHash,   'outvoted'],
    [(f) => f.isMajoritySame,  'proceed'],
    [(f) => f.mayGainMajority, 'wait'],
    [otherwise,                'outvoted'],
  ],

  // `--join` applies only to a first start, so a member that once ran alone would serve a second store without a word.
  isJoinFlagStale: [
    [(f) => f.urls.length === 0,                              'proceed'],
    [(f) => f.urls.some((url) => f.storedUrls.includes(url)), 'proceed'],
    // The URL may be another name for a peer, or that of a load balancer.
    [(f) => f.reachesOwnCluster,                              'proceed'],
    [otherwise,                                               'proceed', describeIgnoredJoin],
  ],

  // A member that has lost its data directory looks new: with the same flags it gets the same ID and an empty log. It could
  // vote twice in a term, or form a majority with a lagging member and lose acknowledged writes. If it has ever served
  // clients, its client URLs were published through the log, so a majority knows them.
  hasLostData: [
    [(f) => f.listed !== undefined && f.listed.clientUrls.length > 0, { exit: 'dataLost' }, describeLostData],
    [otherwise,                                                       'proceed'],
  ],

  // A peer with another skip never confirms that this member is new, so only a majority with one skip starts Raft.
  hasSameSkip: [
    [(f) => f.differing.length >= majoritySize(f.voterCount), { exit: 'wrongCluster' }, describeOtherSkip],
    [(f) => f.differing.length > 0,                           'wait',                   describeOtherSkip],
    [otherwise,                                               'proceed'],
  ],

  // Have enough peers passed `hasLostData`? The check misses lost data if no responding peer has applied the published URLs, but
  // waiting for more peers would prevent a cluster from starting with only a majority of its initial members.
  isNew: [
    [(f) => f.responded + 1 >= majoritySize(f.voterCount), 'proceed'],
    // Most initial members may have been replaced since.
    [(f) => f.hasLinearizableList,                         'proceed'],
    [otherwise,                                            'wait'],
  ],

  // A member with a log asks briefly at first, so that absent peers do not delay it. A `wait` leads to the next question.
  isHistoryInDoubt: [
    [(f) => f.isMajoritySame,   'proceed'],
    [(f) => f.hasOpponent,      'wait'],
    // That majority can elect a leader, which then shows whether it has lost the entry.
    [(f) => f.isMajorityBehind, 'wait'],
    [otherwise,                 'proceed'],
  ],

  hasSameHistory: [
    [(f) => f.isMajoritySame,   'proceed'],
    [(f) => f.hasOtherMajority, 'outvoted'],
    [(f) => f.hasEmptyOpponent, 'abstain'],
    [(f) => f.isAbstaining,     'wait'],
    // Without a majority, the members run and show their dispute.
    [otherwise,                 'proceed'],
  ],

  // Peers of another cluster reject this member's streams, so no harm is done, but it would wait forever without explanation.
  isSameCluster: [
    [(f) => f.responses.some(({ clusterId }) => clusterId === f.clusterId), 'proceed'],
    [(f) => f.responses.length === 0,                                       'wait'],
    // A new cluster may be taking over an old cluster's addresses one member at a time.
    [(f) => f.bootstrapping,                                                'wait',                   describeOtherCluster],
    [otherwise,                                                             { exit: 'wrongCluster' }, describeOtherCluster],
  ],
}

export function judgeStart<Question extends keyof StartFacts>(
  question: Question,
  facts: StartFacts[Question],
): StartVerdict<Question> {
  const row = table[question].find(([applies]) => applies(facts))
  const [, action, describe] = defined(row, 'the last row of a question always applies', question)
  return { action, message: describe?.(facts) }
}

function describeRemoval({ url }: StartFacts['isClusterDown']): string {
  const advice = 'move its data aside and add it as a new member; --force-new-cluster needs all others stopped'
  return `this member was removed, and its cluster still runs at ${url}: ${advice}`
}

function describeUnlisted({ url }: StartFacts['isClusterDown']): string {
  const problem = `the peer at ${url} has no quorum and does not list this member, which was removed or added recently`
  const advice = 'keep this data directory, stop all other members, and use the flag on the one with the newest data'
  return `--force-new-cluster: ${problem}: ${advice}`
}

function describeCopy(): string {
  return 'the original cluster is still running: this copy will have the same cluster ID'
}

function describeQuorum({ url }: StartFacts['isClusterDown']): string {
  const advice =
    'start this member without the flag, or stop all other members first. To run a copy next to that cluster, give it ' +
    `--listen-peer-urls and --initial-advertise-peer-urls of its own, other than the default ${unsetUrl}`
  return `--force-new-cluster: the cluster still has a quorum at ${url}: ${advice}`
}

function describeIgnoredJoin(): string {
  return 'ignoring --join, which leads to no other member of the cluster in the data directory'
}

function describeLostData({ listed }: StartFacts['hasLostData']): string {
  const { id } = defined(listed, 'only a listed member has lost its data')
  const advice = 'check --data-dir, and mount its volume. If the data is lost, replace the member'
  return `member ${hexId(id)} has already been bootstrapped, and its data is not here: ${advice}`
}

function describeOtherSkip({ differing, skippedRevisions }: StartFacts['hasSameSkip']): string {
  const peers = differing.map((id) => `member ${hexId(id)}`).join(' and ')
  const advice =
    'restore every member from the same file, with the same --bump-revision. Without that flag, keelsonctl skips ' +
    'revisions, but etcdutl does not. Keep the directories of members that have served clients'
  return `this member's restore skipped ${skippedRevisions} revisions, and that of ${peers} skipped another number: ${advice}`
}

function describeOtherCluster({ clusterId, responses, bootstrapping }: StartFacts['isSameCluster']): string {
  const other = defined(responses[0], 'a member of the other cluster has responded')
  const problem = `the member at ${other.url} belongs to cluster ${hexId(other.clusterId)}, this one to ${hexId(clusterId)}`
  const waiting = bootstrapping ? 'waiting for that member to be replaced; if no replacement is planned, ' : ''
  return `${problem}: ${waiting}check --data-dir, --initial-cluster and its token`
}
