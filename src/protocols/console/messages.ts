/**
 * The console's API: the routes and JSON messages shared by the server and the page. This file has no imports, so a
 * browser can load it. A route's comment has the form "METHOD request: response".
 *
 * Routes are relative to the page at `/ui/`. Every POST carries `Session.pageToken` in `pageTokenHeader`. Errors are an
 * `ApiError` with an HTTP status. On code 16 (status 401), the page must reload the session and log in if necessary. A
 * stream has one JSON `StreamLine` per line, and closing the request cancels it.
 */

export const pageTokenHeader = 'x-keelson-console'
/** `PAGE-NUMBER`: a random ID of the page, and the number of its request. A stream with this header also has empty lines. */
export const requestIdHeader = 'x-keelson-request'
export const heartbeatMs = 2_000

export const routes = {
  /** GET: `Session`. With the query `?peek`: `Heartbeat`, which does not use the session's token, so an idle session still expires. */
  session: 'api/session',
  /** POST `{ name, password }`: `Session`, with a new page token. */
  login: 'api/login',
  /** POST: `Session`, with a new page token. */
  logout: 'api/logout',
  /** POST: a stream of `ClusterUpdate`, one immediately and then one every two seconds. */
  cluster: 'api/cluster',
  /** POST: one `ClusterUpdate` without samples, from a poll that began after the request. */
  clusterNow: 'api/cluster-now',
  /** POST: `ReadableLeases`. */
  readableLeases: 'api/readable-leases',
  /** POST: `Timeline`. */
  timeline: 'api/timeline',
  /** POST: `Logins`. */
  logins: 'api/logins',
  /** POST: `QuotaRejections`. */
  quotaRejections: 'api/quota-rejections',
  /** POST `{ memberId }`: `{}`. Unlike etcd's RPCs, this route and `defragment` can be sent to any member. */
  moveLeader: 'api/move-leader',
  defragment: 'api/defragment',
  /** POST: `ReplicaHashes`. Compares the data with that of the replication source or target cluster. */
  compareHashes: 'api/compare-hashes',
  /** POST: `SnapshotCheck`. */
  snapshotCheck: 'api/snapshot-check',
  /** GET: downloads a snapshot. Usable as a link. */
  snapshot: 'api/snapshot',
  /** POST: the JSON gateway, called as the session's user. Example: `api/v3/kv/range`. */
  gateway: 'api/v3/',
  /** POST `WatchRequest`: a stream of `WatchResponse`. */
  watch: 'api/v3/watch',
  // The requests of the following routes are defined in proto/keelson/explorer.proto.
  /** POST `TreeRequest`: `TreeResponse`. */
  tree: 'api/v3/explorer/tree',
  /** POST `SearchRequest`: a stream of `SearchResponse`. */
  search: 'api/v3/explorer/search',
  /** POST `WeighRequest`: `WeighResponse`. */
  weigh: 'api/v3/explorer/weigh',
  /** POST `HistoryRequest`: `HistoryResponse`. */
  history: 'api/v3/explorer/history',
  /** POST `ChangesRequest`: `ChangesResponse`. */
  changes: 'api/v3/explorer/changes',
  /** POST `LocksRequest`: `LocksResponse`. */
  locks: 'api/v3/explorer/locks',
  /** POST `EditRequest`: `EditResponse`. Changes nothing. */
  preview: 'api/v3/explorer/preview',
  /** POST `EditRequest` with the preview's `digest`: `EditResponse`. Fails with code 10 if the preview is stale. */
  apply: 'api/v3/explorer/apply',
  // The following routes need the root role. Their messages are defined in proto/keelson/clients.proto.
  clientList: 'api/v3/clients/list',
  clientDisconnect: 'api/v3/clients/disconnect',
  authors: 'api/v3/clients/authors',
} as const

/** `code` is a gRPC status code. */
export interface ApiError {
  readonly code: number
  readonly message: string
}

export type StreamLine<T> = { readonly result: T } | { readonly error: ApiError }

// --- session ---

export interface Session {
  readonly pageToken: string
  readonly authEnabled: boolean
  /** If this is absent while authentication is on, the user must log in. */
  readonly user?: string
  /** True if the user has the root role or authentication is off. */
  readonly admin: boolean
  readonly readOnly: boolean
  /** The member that serves the page. IDs are hexadecimal, except in gateway messages. */
  readonly memberId: string
  readonly memberName: string
  readonly maxRequestBytes: number
  readonly maxTxnOps: number
}

export interface Heartbeat extends Session {
  /** The numbers of the page's requests that the member is still working on. */
  readonly pending?: readonly number[] | undefined
  /** Set while the member may lack acknowledged writes. */
  readonly outage?: 'noLeader' | 'diskStalled' | undefined
  /** The revision of the users and roles. Absent until the user has logged in. */
  readonly authRevision?: number | undefined
}

/** How each user can log in, which etcd's API does not reveal. */
export interface Logins {
  readonly users: readonly {
    readonly name: string
    readonly hasPassword: boolean
    readonly isAdmin: boolean
    readonly roles?: readonly string[]
  }[]
  /** True if this member identifies users by their client certificates. */
  readonly acceptsCertificates: boolean
}

// --- quotas ---

export interface QuotaRejections {
  /** Each member's latest rejection under each quota in the last minute, newest first. `limit` is bytes, keys or rate. */
  readonly rejections: readonly { readonly prefix: Base64; readonly limit: string; readonly agoMs: number }[]
  /** The members that did not respond. */
  readonly silentMembers: readonly string[]
}

// --- cluster ---

/** The start of the error that ends the cluster stream of a member that is no longer part of its cluster. */
export const memberRemovedText = 'keelson: this member has been removed from the cluster'

export const sampleMs = 5_000

/** One member's statistics over five seconds. A latency is null if there were no observations. */
export interface Sample {
  /** Unix milliseconds on that member's clock. */
  readonly atMs: number
  /**
   * `puts`, `reads` and `watchEvents` are per second. `puts` covers the whole cluster, because every member applies
   * every put. The other two cover only this member.
   */
  readonly puts: number
  readonly reads: number
  readonly watchEvents: number
  /** Latency of the KV calls that this member served. */
  readonly p99Ms: number | null
  readonly diskP99Ms: number | null
  readonly peerP99Ms: number | null
  /** CPU time of all threads, as a percentage of one core. */
  readonly cpuPercent?: number | undefined
  readonly residentBytes?: number | undefined
  /**
   * Committed entries that this member has not applied. The member itself counts only the entries that it has received.
   * In a `ClusterUpdate`, the number also includes the entries that have not reached the member.
   */
  readonly lag: number
  /** The commit index that this member knew. */
  readonly commit?: number | undefined
  /** On a leader: the committed entries that each follower has not stored, by member ID. */
  readonly followerLag?: Readonly<Record<string, number>> | undefined
}

/** A leader's view of one follower. */
export interface Replication {
  /** Committed entries that the follower has not stored. Null if it has not responded to this leader. */
  readonly lag: number | null
  /** probe, replicate or snapshot. A later release may report other states. */
  readonly state: string
  readonly connected: boolean
  /** Unacknowledged entries. If the window is full, the leader sends no more until the follower responds. */
  readonly inflightBytes: number
  readonly inflightFull: boolean
  /** Set while a snapshot is being sent. */
  readonly snapshot?: { readonly sentBytes: number; readonly estimatedBytes: number } | undefined
}

export type EventKind = 'start' | 'election' | 'alarm' | 'membership' | 'network' | 'snapshot' | 'disk'

export interface MemberEvent {
  /** When the member noticed the event, which is at most one sample interval after it happened. */
  readonly atMs: number
  /** An `EventKind`, or a kind of a later release. */
  readonly kind: string
  readonly text: string
  /** The other member of a network or snapshot event. */
  readonly peerId?: string | undefined
}

/** One member's statistics over about the last minute. A latency is null if there were no observations. */
export interface RecentStatistics {
  /** Latency of the KV calls that this member served. */
  readonly p99Ms: number | null
  readonly diskP99Ms: number | null
  readonly diskSyncs: number
  readonly peerP99Ms: number | null
  /** CPU time of all threads, as a percentage of one core. */
  readonly cpuPercent: number
  /** The share of the time in which the main thread was busy. */
  readonly eventLoopPercent: number
}

export interface MemberStatus {
  /** The version of the etcd API. */
  readonly version: string
  /** Keelson's release. */
  readonly release?: string | undefined
  readonly recent?: RecentStatistics | undefined
  readonly memory?: { readonly residentBytes: number; readonly limitBytes: number } | undefined
  readonly term: number
  readonly revision: number
  /** The cluster's commit index minus this member's applied index. Unknown without a leader. */
  readonly lag: number | undefined
  readonly dbSize: number
  readonly dbSizeInUse: number
  readonly dbSizeQuota: number
  readonly startedMs: number
  /** `leaderChanges`, `diskP99Ms` and `peerP99Ms` cover the time since the member started. */
  readonly leaderChanges: number
  readonly diskP99Ms: number | null
  readonly peerP99Ms: number | null
  /** Committed entries that the member has received but not applied. */
  readonly applyBacklog: number
  /** `p99Ms` covers the last minute. */
  readonly peers: readonly { readonly id: string; readonly connected: boolean; readonly p99Ms: number | null }[]
  readonly certificates: readonly {
    readonly file: string
    readonly notBeforeMs?: number | undefined
    readonly notAfterMs: number
  }[]
  /** Absent with the default flags. */
  readonly earlyCommit?: { readonly enabled: boolean } | undefined
  /** Absent without `--enable-fast-path`. `reason` explains why the fast path is closed. */
  readonly fastPath?: { readonly open: boolean; readonly reason: string } | undefined
}

export interface ClusterMember {
  readonly id: string
  readonly name: string
  readonly role: 'leader' | 'follower' | 'learner'
  readonly peerUrls: readonly string[]
  readonly clientUrls: readonly string[]
  /** Absent if the member reported no status. `trouble` gives the reason. */
  readonly status?: MemberStatus
  readonly trouble: string
  /** True if the member has run before, and the leader confirms that no member reaches it. */
  readonly isReplaceable?: boolean
  /** Absent for a leader, while no leader responds, and under C-Raft. */
  readonly replication?: Replication | undefined
  /**
   * The most recent events, oldest first. For a member that does not respond, these are the events that it last
   * reported.
   */
  readonly events: readonly MemberEvent[]
  /** Samples not yet sent on this stream, oldest first. The first update has up to an hour of them. */
  readonly samples: readonly Sample[]
}

export interface ClusterRegion {
  readonly name: string
  /** leader, voter, learner or leaving. */
  readonly role: string
  /** The region leader. Absent if no region leader has been in contact within the global election timeout. */
  readonly speakerId?: string
  /** The last reported commit index in the global log. */
  readonly commit: number
  readonly memberIds: readonly string[]
}

export interface ClusterReplica {
  /** following, fencing, primary, feeding, demoting or diverged. */
  readonly phase: string
  /** The role and client URLs of the remote cluster. */
  readonly role: 'source' | 'target' | 'former source'
  readonly endpoints: readonly string[]
  readonly reachable: boolean
  /** `contactTimeMs` and `remoteRevision` are 0 if unknown. */
  readonly contactTimeMs: number
  readonly remoteRevision: number
  readonly promotedRevision: number
  /** Absent unless revisions are being copied. */
  readonly lag?: { readonly ms: number; readonly revisions: number } | undefined
  /** Describes the source cluster's clients other than this replica. Absent until they have been counted. */
  readonly clients?: string | undefined
}

export interface ReplicaHashes {
  /** Absent if the cluster is not copying revisions. */
  readonly hashes?: { readonly revision: number; readonly hash: number; readonly remoteHash: number } | undefined
}

export interface ClusterFinding {
  readonly check: string
  readonly severity: 'ok' | 'note' | 'warning' | 'critical'
  /** If set, `finding` is a sentence about this member without its subject, such as "is not responding". */
  readonly member?: string
  readonly finding: string
  readonly advice?: string
}

/** A member that was removed while it was down, and whose place is still empty. */
export interface Replacement extends Pick<ClusterMember, 'id' | 'name' | 'peerUrls' | 'clientUrls'> {
  readonly region?: string | undefined
  /** The number of members once this replacement and all earlier ones have joined. */
  readonly fullSize: number
}

export interface SnapshotCheck {
  /** A clause that says why a snapshot of this member may lack acknowledged writes. */
  readonly doubt?: string | undefined
}

export interface ReadableLeases {
  /** The leases of the keys that the user may read. */
  readonly ids: readonly Int64[]
}

export interface ClusterUpdate {
  readonly atMs: number
  readonly clusterId: string
  readonly revision: number
  /** The oldest readable revision, or 0 if the store was never compacted. */
  readonly compactRevision: number
  readonly keys: number
  /** The follower that is best fit to lead. */
  readonly successorId?: string | undefined
  readonly members: readonly ClusterMember[]
  readonly replacements?: readonly Replacement[]
  /** Empty without `--enable-c-raft`. */
  readonly regions: readonly ClusterRegion[]
  /** Absent unless the cluster has a replication source, a target or a former source. */
  readonly replica?: ClusterReplica | undefined
  readonly alarms: readonly { readonly memberId: string; readonly alarm: 'NOSPACE' | 'CORRUPT' }[]
  readonly findings: readonly ClusterFinding[]
}

/** The readable revisions and their approximate times on the member's clock. */
export interface Timeline {
  readonly atMs: number
  readonly revision: number
  readonly oldestRevision: number
  /** Samples of the revision since the member started, oldest first. A revision is up to `errorMs` older than its mark. */
  readonly marks: readonly { readonly revision: number; readonly atMs: number; readonly errorMs: number }[]
}

// --- keys: the gateway's JSON form of proto/keelson/explorer.proto, which omits 0, false and empty values ---

export type Base64 = string
/** A decimal string. */
export type Int64 = string

interface ResponseWithHeader {
  readonly header: { readonly revision: Int64 }
}

export interface TreeEntry {
  /** The full key or, for a folder, its full prefix ending in `/`. */
  readonly key: Base64
  readonly folder?: boolean
  /** The number of keys in a folder. Not computed for past revisions. */
  readonly keys?: Int64
  /** The stored size of a key: its name, its value and a few bytes of overhead. */
  readonly bytes?: Int64
  readonly mod_revision?: Int64
  readonly deleted?: boolean
  readonly lease?: Int64
}

export interface TreeResponse extends ResponseWithHeader {
  readonly entries?: readonly TreeEntry[]
  readonly next?: Base64
}

export interface SearchMatch {
  readonly key: Base64
  readonly mod_revision: Int64
  readonly deleted?: boolean
  readonly in_key?: boolean
  readonly in_value?: boolean
  /** The first match in the value, with its surrounding text. */
  readonly before?: string
  readonly match?: string
  readonly after?: string
}

export interface SearchResponse extends ResponseWithHeader {
  readonly matches?: readonly SearchMatch[]
  readonly scanned?: Int64
  readonly total?: Int64
  /** Set in the last message if there are more than `limit` matches. */
  readonly more?: boolean
}

/** The space and writes that the keys under one prefix account for. */
export interface Weight {
  /** If equal to the request's prefix, this row covers the keys directly under it. */
  readonly prefix?: Base64
  readonly keys?: Int64
  readonly bytes?: Int64
  /** The size of old revisions and deleted keys, which compaction would free. */
  readonly history_bytes?: Int64
  readonly writes?: Int64
}

export interface WeighResponse extends ResponseWithHeader {
  readonly weights?: readonly Weight[]
  readonly total: Weight
  readonly more?: boolean
  /** Writes are counted after this revision. After a compaction or restart it may be later than requested. */
  readonly since_revision?: Int64
  readonly since_ms?: Int64
  /** With `with_sample`: writes chosen by size, with the bytes that each stands for. */
  readonly sample?: readonly { readonly revision: Int64; readonly bytes?: Int64 }[]
}

export interface KeyRevision {
  readonly mod_revision: Int64
  readonly create_revision?: Int64
  readonly version?: Int64
  readonly value?: Base64
  readonly lease?: Int64
  readonly deleted?: boolean
  /** The approximate time in Unix milliseconds. Absent if the revision predates this member's start. */
  readonly time_ms?: Int64
  readonly time_error_ms?: Int64
}

export interface HistoryResponse extends ResponseWithHeader {
  /** Newest first. */
  readonly revisions?: readonly KeyRevision[]
  readonly more?: boolean
  readonly compact_revision?: Int64
}

export interface ChangedRevision {
  readonly revision: Int64
  /** The approximate time in Unix milliseconds. Absent if the revision predates this member's start. */
  readonly time_ms?: Int64
  readonly time_error_ms?: Int64
  /** The first ten of the `count` changed keys. A deletion has no version. */
  readonly keys: readonly { readonly key: Base64; readonly version?: Int64 }[]
  readonly count: Int64
  readonly deleted_count?: Int64
  readonly bytes?: Int64
  /** The longest prefix that all changed keys share. */
  readonly common_prefix?: Base64
  /** True if the revision also changed keys that the filters or the user's permissions leave out. */
  readonly partial?: boolean
}

export interface ChangesResponse extends ResponseWithHeader {
  /** Newest first. */
  readonly revisions?: readonly ChangedRevision[]
  readonly more?: boolean
  /** Set if a compaction has removed part of the requested period. */
  readonly compact_revision?: Int64
}

export interface LockClaim {
  readonly key: Base64
  readonly lease: Int64
  readonly create_revision: Int64
  /** The approximate time of that revision. Absent if it predates this member's start. */
  readonly time_ms?: Int64
  readonly time_error_ms?: Int64
  /** The start of an election candidate's proclaimed value. Absent for locks. */
  readonly value?: Base64
}

export interface LockQueue {
  readonly name?: Base64
  /** One claim per contender. The first is the lock holder or leader, and the others wait in this order. */
  readonly claims: readonly LockClaim[]
  /** An older key below the lock's name, such as a claim of a nested lock. While it exists, the first claim waits too. */
  readonly blocked_by?: Base64
  /** When the first claim acquired the lock. */
  readonly acquired_revision: Int64
  readonly acquired_ms?: Int64
  readonly acquired_error_ms?: Int64
}

export interface LocksResponse extends ResponseWithHeader {
  readonly locks?: readonly LockQueue[]
  readonly more?: boolean
}

export interface KeyChange {
  readonly key: Base64
  readonly action: 'CREATE' | 'UPDATE' | 'DELETE' | 'SKIP'
  readonly has_live_lease?: boolean
  readonly is_released_lock?: boolean
  readonly is_later_write?: boolean
  readonly is_moved?: boolean
  readonly before_lease?: Int64
  readonly after_lease?: Int64
  /**
   * The excerpts of both values start at `offset`, shortly before the first difference, and have up to 256 bytes. The
   * sizes are those of the full values.
   */
  readonly offset?: number
  readonly before?: Base64
  readonly after?: Base64
  readonly before_bytes?: number
  readonly after_bytes?: number
}

/** An edit is one transaction. An edit that would exceed `Session.maxRequestBytes` is rejected, unless it is batched. */
export interface EditResponse extends ResponseWithHeader {
  readonly changes?: readonly KeyChange[]
  readonly unchanged?: Int64
  readonly digest: string
  /** The first key of a batched edit's next batch. Absent in the last batch. */
  readonly next?: Base64
  /** What a revert adds to the store, up to this batch. */
  readonly growth?: object
  /** In a revert's last batch: why its writes could compact the revision that it reads. No batch may be applied then. */
  readonly hazard?: string
  readonly knows_released_locks?: boolean
}
