/**
 * The table of all settings: flag name, kind, default, description, and path in the config file. The command line,
 * environment and config file parsers, the help text and `docs/reference/configuration.md` are all derived from it.
 *
 * Names and defaults are etcd's, so Keelson accepts etcd's flags unchanged. Flags marked `ignored` are accepted but
 * have no effect.
 */
import { fastPathLimits } from '../../consensus/raft/fast/options.ts'
import { defaultLeaderPriority } from '../../consensus/raft/successors.ts'
import {
  bool,
  bytes,
  choice,
  duration,
  type FlagKind,
  gates,
  int,
  intBytes,
  list,
  multiChoice,
  nonNegativeDuration,
  restoreTime,
  text,
  uint,
  uint32,
  uintBytes,
  urls,
  withMax,
} from './flag-kinds.ts'
import { priorityRules } from './leader-priority.ts'
import { parseUrls } from './urls.ts'

export type Section =
  'Member' | 'Clustering' | 'Security' | 'Auth' | 'Logging' | 'Maintenance' | 'Profiling' | 'Keelson'

export interface Flag<T> {
  readonly section: Section
  readonly kind: FlagKind<T>
  readonly default: T
  /** One or two sentences. */
  readonly doc: string
  /** Path in the config file, if it differs from the flag's name. Null if the flag cannot be set there. */
  readonly file: string | null | undefined
  /** True if the flag is accepted but has no effect. */
  readonly ignored: boolean
  /** Logged if the flag is given. */
  readonly warn: string | undefined
}

interface FlagOptions {
  readonly file?: string | null
  readonly ignored?: true
  readonly warn?: string
}

type FlagFactory = <T>(kind: FlagKind<T>, fallback: T, doc: string, extra?: FlagOptions) => Flag<T>

function fastPathLimit(name: keyof typeof fastPathLimits, kind: FlagKind<number>, doc: string): Flag<number> {
  const limit = fastPathLimits[name]
  return keelson(withMax(kind, limit.max), limit.default, `${doc} From 1 to ${kind.show(limit.max)}.`)
}

function section(name: Section): FlagFactory {
  return (kind, fallback, doc, extra = {}) => ({
    section: name,
    kind,
    default: fallback,
    doc,
    file: extra.file,
    ignored: extra.ignored ?? false,
    warn: extra.warn,
  })
}

const noEffect = { ignored: true } as const
const second = 1000
const minute = 60 * second
const MiB = 1024 * 1024

const member = section('Member')
const clustering = section('Clustering')
const security = section('Security')
const auth = section('Auth')
const logging = section('Logging')
const maintenance = section('Maintenance')
const profiling = section('Profiling')
const keelson = section('Keelson')

const client = (key: string): FlagOptions => ({ file: `client-transport-security.${key}` })
const peer = (key: string): FlagOptions => ({ file: `peer-transport-security.${key}` })

// biome-ignore format: a table
export const flags = {
  'name': member(text, 'default', 'Name of this member, as listed in --initial-cluster.'),
  'data-dir': member(text, '', 'Path to the data directory. Default: <name>.etcd.'),
  'wal-dir': member(text, '', 'Path to the WAL directory, ideally on a dedicated disk. Default: inside the data directory.'),
  'listen-peer-urls': member(urls('listen'), parseUrls('http://localhost:2380'), 'URLs at which this member accepts connections from its peers.'),
  'listen-client-urls': member(urls('listen'), parseUrls('http://localhost:2379'), 'URLs to listen on for client traffic, with gRPC and HTTP on one port.'),
  'listen-client-http-urls': member(urls('listen'), [], 'URLs to listen on for HTTP only. If set, --listen-client-urls serve only gRPC.'),
  'listen-metrics-urls': member(urls('listen'), [], 'Additional URLs that serve health checks and metrics, and the web console if --console allows it.'),
  'heartbeat-interval': member(uint, 100, 'Heartbeat interval in milliseconds.'),
  'election-timeout': member(uint, 1000, 'Milliseconds without a leader before a member starts an election.'),
  'initial-election-tick-advance': member(bool, true, 'Skip part of the first election timeout, so that a newly started cluster elects a leader sooner.'),
  'snapshot-count': member(uint, 10_000, 'Number of applied entries between snapshots of the Raft log. Large entries cause earlier snapshots. 0 means the default.'),
  'snapshot-catchup-entries': member(uint, 5000, 'Number of entries kept before a snapshot, so that slow followers can catch up. They take up to about 32 MiB, or 1/64 of the memory limit. Below the default, a store under 256 MiB keeps no older entries on disk.'),
  'max-snapshots': member(uint, 5, 'Snapshot files to keep.', { ignored: true, warn: '--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8' }),
  'max-wals': member(uint, 5, 'WAL files to keep. Keelson deletes segments as soon as they are no longer needed.', noEffect),
  'quota-backend-bytes': member(intBytes, 0, 'Size in bytes of all keys and their history at which writes are rejected. 0 means 2 GiB, and a negative value disables the quota.'),
  'backend-batch-interval': member(duration, 0, 'Maximum time between backend commits.', noEffect),
  'backend-batch-limit': member(int, 0, 'Maximum number of operations between backend commits.', noEffect),
  'backend-bbolt-freelist-type': member(text, '', 'Type of the bbolt freelist.', noEffect),
  'max-txn-ops': member(uint, 128, 'Maximum number of operations in a transaction.'),
  'max-request-bytes': member(uintBytes, 1.5 * MiB, 'Maximum client request size in bytes, up to 134217728 (128 MiB).'),
  'max-concurrent-streams': member(uint32, 0xffff_ffff, 'Maximum number of concurrent streams per client connection. 0 means the default. The native gRPC host allows at most 50000.'),
  'grpc-keepalive-min-time': member(duration, 5 * second, 'Minimum interval between client pings.'),
  'grpc-keepalive-interval': member(duration, 2 * 60 * minute, 'Idle time after which the server pings a client. 0 disables these pings. With --grpc-host=grpc-js, a client that is silent for a minute or two is always pinged, and has a minute to respond.'),
  'grpc-keepalive-timeout': member(duration, 20 * second, 'How long the server waits for a ping response. 0 disables the timeout.'),
  'socket-reuse-port': member(bool, false, 'Listen for clients with SO_REUSEPORT.', { file: 'socket-options.reuse-port' }),
  'socket-reuse-address': member(bool, false, 'Listen with SO_REUSEADDR, which Node.js always does.', { file: 'socket-options.reuse-address' }),
  'raft-read-timeout': member(duration, 5 * second, 'Read timeout of connections between members.', { ignored: true, file: null }),
  'raft-write-timeout': member(duration, 5 * second, 'Write timeout of connections between members.', { ignored: true, file: null }),
  'memory-mlock': member(bool, false, 'Lock the data in memory.', noEffect),

  'initial-advertise-peer-urls': clustering(urls('advertise'), parseUrls('http://localhost:2380'), 'Peer URLs to advertise to other members.'),
  'advertise-client-urls': clustering(urls('advertise'), parseUrls('http://localhost:2379'), 'URLs to advertise to clients.'),
  'initial-cluster': clustering(text, '', 'Members of a new cluster: n1=url,n1=url2,n2=url. Default: this member alone.'),
  'initial-cluster-token': clustering(text, 'etcd-cluster', 'Distinguishes clusters that have the same members. Cluster and member ids are derived from it.'),
  'initial-cluster-state': clustering(choice(['new', 'existing']), 'new', 'Whether this member bootstraps a new cluster or joins an existing one.'),
  'strict-reconfig-check': clustering(bool, true, 'Reject membership changes that would cause a loss of quorum. With --membership=managed, the quorum guard decides instead, even if this flag is false.'),
  'pre-vote': clustering(bool, true, 'Run a pre-vote before increasing the term, so that a partitioned member does not disrupt the cluster.'),
  'force-new-cluster': clustering(bool, false, 'Restart as a single-member cluster from the existing data. For disaster recovery. If other voters may have had newer writes, saves the history to a file and skips at least one billion revisions.'),
  'max-learners': clustering(int, 1, 'Maximum number of learners in the cluster.'),
  'discovery-srv': clustering(text, '', 'Domain whose SRV records name the members of a new cluster.'),
  'discovery-srv-name': clustering(text, '', 'Suffix of the SRV service name.'),
  'discovery-token': clustering(text, '', 'Token that identifies the new cluster in the discovery service.', { file: 'discovery-config.token' }),
  'discovery-endpoints': clustering(text, '', 'Endpoints of the discovery service: another cluster through which the members of a new cluster find each other.', { file: 'discovery-config.client.endpoints' }),
  'discovery-dial-timeout': clustering(duration, 2 * second, 'Timeout for connecting to the discovery service.', { file: 'discovery-config.client.dial-timeout' }),
  'discovery-request-timeout': clustering(duration, 5 * second, 'Timeout for requests to the discovery service.', { file: 'discovery-config.client.request-timeout' }),
  'discovery-keepalive-time': clustering(duration, 2 * second, 'Idle time after which the discovery service is pinged. Values below 10s are raised to 10s.', { file: 'discovery-config.client.keepalive-time' }),
  'discovery-keepalive-timeout': clustering(duration, 6 * second, 'How long to wait for a ping response from the discovery service.', { file: 'discovery-config.client.keepalive-timeout' }),
  'discovery-insecure-transport': clustering(bool, true, 'Connect to the discovery service without TLS, unless its URLs use https.', { file: null }),
  'discovery-insecure-skip-tls-verify': clustering(bool, false, "Do not verify the discovery service's certificate. Needs --discovery-insecure-transport=false. For testing only.", { file: null }),
  'discovery-cert': clustering(text, '', 'Client certificate (PEM) to present to the discovery service.', { file: null }),
  'discovery-key': clustering(text, '', 'Private key (PEM) for --discovery-cert.', { file: null }),
  'discovery-cacert': clustering(text, '', 'CA certificates (PEM) for verifying the discovery service.', { file: null }),
  'discovery-user': clustering(text, '', 'User for the discovery service, as name or name:password.', { file: null }),
  'discovery-password': clustering(text, '', 'Password for --discovery-user.', { file: null }),
  'discovery-fallback': clustering(choice(['exit', 'proxy']), 'exit', 'What to do when discovery fails.', { ...noEffect, file: null }),
  'v2-deprecation': clustering(choice(['write-only', 'write-only-skip-check', 'write-only-drop-data', 'gone'], (given) => `invalid value ${JSON.stringify(given)}`), 'write-only', 'With write-only-drop-data or write-only-skip-check, a move from etcd continues although it leaves keys of the v2 API behind. Other values have no effect.', { warn: '--v2-deprecation is deprecated and scheduled for removal in v3.8. The default value is enforced, ignoring user input' }),

  'cert-file': security(text, '', 'Server certificate (PEM) for client connections.', client('cert-file')),
  'key-file': security(text, '', 'Private key (PEM) for --cert-file.', client('key-file')),
  'client-cert-auth': security(bool, false, 'Require and verify client certificates. Beyond loopback, it needs a client URL with TLS.', client('client-cert-auth')),
  'trusted-ca-file': security(text, '', 'CA certificates (PEM) for verifying clients.', client('trusted-ca-file')),
  'auto-tls': security(bool, false, 'Serve clients with a certificate generated at startup.', client('auto-tls')),
  'client-cert-file': security(text, '', 'Client certificate to present at the client ports of peers while the peer links are down. Default: --cert-file.', client('client-cert-file')),
  'client-key-file': security(text, '', 'Private key (PEM) for --client-cert-file.', client('client-key-file')),
  'client-crl-file': security(text, '', 'Certificate revocation list for clients.', { file: null }),
  'client-cert-allowed-hostname': security(list, [], 'Allowed host names. A client certificate must match one of them.', client('allowed-hostname')),
  'client-cert-allowed-cn': security(list, [], 'Allowed common names. A client certificate must match one of them.', client('allowed-cn')),
  'client-skip-client-san-verification': security(bool, false, "Do not verify a client's address against its certificate on https:// metrics URLs.", client('skip-client-san-verification')),
  'peer-cert-file': security(text, '', 'Certificate (PEM) for peer connections.', peer('cert-file')),
  'peer-key-file': security(text, '', 'Private key (PEM) for --peer-cert-file.', peer('key-file')),
  'peer-client-cert-auth': security(bool, false, 'Require and verify certificates from peers. Beyond loopback, it needs a peer URL with TLS.', peer('client-cert-auth')),
  'peer-trusted-ca-file': security(text, '', 'CA certificates (PEM) for verifying peers.', peer('trusted-ca-file')),
  'peer-auto-tls': security(bool, false, 'Serve peers with a certificate generated at startup.', peer('auto-tls')),
  'peer-client-cert-file': security(text, '', 'Client certificate to present to peers. Default: --peer-cert-file.', peer('client-cert-file')),
  'peer-client-key-file': security(text, '', 'Private key (PEM) for --peer-client-cert-file.', peer('client-key-file')),
  'peer-cert-allowed-cn': security(list, [], 'Allowed common names. A peer certificate must match one of them.', peer('allowed-cn')),
  'peer-cert-allowed-hostname': security(list, [], 'Allowed host names. A peer certificate must match one of them.', peer('allowed-hostname')),
  'peer-require-same-key': security(bool, false, "Accept only peers that have the key of this member's own peer certificate. For members that share one certificate from a CA that also signs for others."),
  'peer-crl-file': security(text, '', 'Certificate revocation list for peers.', { file: null }),
  'peer-skip-client-san-verification': security(bool, false, "Do not verify a peer's address against its certificate.", peer('skip-client-san-verification')),
  'self-signed-cert-validity': security(uint, 1, 'Validity in years of the certificates generated by --auto-tls and --peer-auto-tls.'),
  'cipher-suites': security(list, [], "TLS 1.2 cipher suites, by their Go names. If empty, the runtime's defaults are used."),
  'tls-min-version': security(text, 'TLS1.2', 'Minimum TLS version: TLS1.2 or TLS1.3.'),
  'tls-max-version': security(text, '', 'Maximum TLS version: TLS1.2, TLS1.3, or empty for no limit.'),
  'cors': security(list, [], 'Allowed CORS origins, or `*` for all. If unset, any origin is allowed, except for access to keys while authentication is disabled.'),
  'host-whitelist': security(list, ['*'], 'Allowed values of the HTTP Host header when TLS is disabled.'),

  'auth-token': auth(text, 'simple', 'Token type: simple, or jwt,pub-key=..,priv-key=..,sign-method=..,ttl=..'),
  'bcrypt-cost': auth(uint, 10, 'bcrypt cost for password hashing, from 4 to 31.'),
  'auth-token-ttl': auth(uint, 300, 'Seconds after which an unused simple token expires.'),

  'logger': logging(text, 'zap', "Only zap is supported. Keelson's log lines use its format.", noEffect),
  'log-level': logging(choice(['debug', 'info', 'warn', 'error', 'panic', 'fatal'], (given) => `unrecognized level: ${JSON.stringify(given)}`, { warning: 'warn', dpanic: 'panic' }), 'info', 'Minimum log level.'),
  'log-format': logging(text, 'json', 'Log format: json or console as in etcd, or text for human-readable output.'),
  'log-outputs': logging(list, ['default'], 'Log destinations: default (stderr), stderr, stdout, or file paths.'),
  'audit-log': logging(text, '', 'Write an audit log of JSON lines to this file, or to stdout. Off by default.'),
  'audit-log-level': logging(choice(['admin', 'writes', 'all']), 'writes', 'What the audit log records: logins and administration, also writes, or also reads. Every level records denied requests.'),
  'audit-log-max-bytes': logging(withMax(bytes, 2 ** 40, { min: 0 }), 100 * 2 ** 20, 'Rotate the audit log file at this size. 0 leaves rotation to another program, such as logrotate.'),
  'audit-log-max-files': logging(withMax(int, 1000), 5, 'Number of rotated audit log files to keep, from 1 to 1000.'),
  'audit-log-on-failure': logging(choice(['drop', 'reject']), 'drop', 'If the audit log is too slow or cannot be written: drop and count lines, or reject the requests that it must record.'),
  'enable-log-rotation': logging(bool, false, 'Rotate the one file in --log-outputs. Rotated files are named NAME-TIME.EXT, as in etcd.'),
  'log-rotation-config-json': logging(text, '{"maxsize":100,"maxage":0,"maxbackups":0,"localtime":false,"compress":false}', 'Rotate at maxsize MiB, and keep at most maxbackups files for maxage days (0 means no limit). localtime names files in local time instead of UTC, and compress uses gzip.'),

  'auto-compaction-mode': maintenance(text, 'periodic', 'How --auto-compaction-retention is interpreted: periodic for a duration, revision for a number of revisions.'),
  'auto-compaction-retention': maintenance(text, '0', 'History to keep: hours, a duration, or a number of revisions. 0 disables auto-compaction.'),
  'compaction-batch-limit': maintenance(int, 0, 'Maximum number of revisions deleted in one compaction batch. 0 means 1000.'),
  'compaction-sleep-interval': maintenance(duration, 0, 'Pause between compaction batches. 0 means no pause, or 10ms if --compaction-batch-limit is set.'),
  'bootstrap-defrag-threshold-megabytes': maintenance(uint, 0, 'Defragment at startup if that frees at least this many megabytes. 0 disables it.'),
  'corrupt-check-time': maintenance(duration, 0, 'Interval at which members compare their data. 0 disables the check.'),
  'compact-hash-check-time': maintenance(duration, minute, 'Interval at which members compare compaction hashes. Requires the feature gate CompactHashCheck.'),
  'watch-progress-notify-interval': maintenance(duration, 0, 'Interval between progress notifications, for watches that request them. 0 means 10m. The minimum is 100ms.'),
  'warning-apply-duration': maintenance(duration, 100, 'Log a warning if applying a request takes longer than this.'),
  'warning-unary-request-duration': maintenance(duration, 300, 'Log a warning if a unary request takes longer than this. 0 means the default.'),
  'downgrade-check-time': maintenance(duration, 5 * second, 'Interval at which the leader checks whether a downgrade has finished. 0 disables the check.'),
  'feature-gates': maintenance(gates, '', 'Feature gates to enable or disable: A=true,B=false.'),
  'unsafe-no-fsync': maintenance(bool, false, 'Disable fsync of the WAL. A power failure then loses acknowledged writes.'),

  'enable-grpc-gateway': profiling(bool, true, 'Serve the JSON gateway under /v3/.'),
  'enable-pprof': profiling(bool, false, 'Serve profiles of this process under /debug/pprof/, in Node.js formats.'),
  'metrics': profiling(choice(['basic', 'extensive']), 'basic', 'Level of detail for metrics. extensive adds latency histograms for all RPCs.'),
  'enable-distributed-tracing': profiling(bool, false, 'Export spans over OTLP.'),
  'distributed-tracing-address': profiling(text, 'localhost:4317', 'host:port of the collector.'),
  'distributed-tracing-service-name': profiling(text, 'etcd', 'service.name of the spans.'),
  'distributed-tracing-instance-id': profiling(text, '', 'service.instance.id of the spans, unique for each member. Default: the member name.'),
  'distributed-tracing-sampling-rate': profiling(int, 0, 'Number of requests traced per million.'),
  'trace-keys': profiling(choice(['off', 'hash', 'plain']), 'off', 'How keys appear in request spans: omitted, as the first 16 digits of their SHA-256, or in plain text. Values are never included.'),

  'storage-engine': keelson(choice(['rocksdb', 'memory']), 'rocksdb', 'Storage engine: rocksdb, or memory with the WAL and snapshots on disk. Can be changed between restarts.'),
  'value-cache-bytes': keelson(bytes, 64 * MiB, 'Fixed size of the value cache, at most half of the memory limit. If the flag is not set, the cache also borrows free memory, up to a quarter of the memory limit or a sixteenth of a machine without one.'),
  'write-behind-bytes': keelson(bytes, 64 * MiB, 'Size of the write-behind buffer, at most 1/64 of the memory limit. When it is full, applying waits for the storage engine.'),
  'memory-limit-bytes': keelson(bytes, 0, "Memory that this member may use, if that is less than its cgroup's limit and the machine's memory. 0 uses the lower of those two."),
  'memory-request-bytes': keelson(bytes, 0, "If set, the value cache borrows more memory only while the member uses less than three quarters of this, so an explicit 0 disables borrowing. The chart sets it to the container's memory request."),
  'auto-repair': keelson(bool, true, 'Replace a damaged state with that of the leader. If false, the member keeps the damaged files for examination, and serves what it can verify.'),
  'compact-to-fit': keelson(choice(['never', 'if-new', 'always'], undefined, { true: 'always', false: 'never' }), 'never', 'Compact the oldest history before it fills the quota or the memory budget. if-new does so only in a store that was founded empty by a version that has this flag, and in one that was restored, forced or promoted from a store in which if-new was active.'),
  'auto-disarm-nospace': keelson(bool, true, 'Clear a NOSPACE alarm five seconds after a compaction leaves a tenth of both the quota and the memory budget free. If false, only `alarm disarm` clears it, as in etcd.'),
  'avoid-slow-members': keelson(bool, true, 'A member that is much slower than a healthy majority transfers leadership, fails readiness and asks its clients to reconnect. If false, it only reports that it is slow.'),
  'leader-priority': keelson(uint32, defaultLeaderPriority, 'Leadership moves to the healthy member with the highest priority. A member with 0 leads only if no other healthy member can.'),
  'leader-priority-rules': keelson(priorityRules, [], 'Priorities for members that share a configuration, such as name:m3=0,zone:east=2. The first rule that matches --name or --zone replaces --leader-priority.'),
  zone: keelson(text, '', "This member's zone, for --leader-priority-rules."),
  'early-commit': keelson(bool, true, 'A follower commits a write once it knows that a majority has stored it, which saves a round trip with three voters, and a hop with more. Default: false if --enable-fast-path=false is given without --enable-c-raft.'),
  'enable-fast-path': keelson(bool, false, 'Experimental: with more than three voters, a follower proposes a write to all voters at once, into a slot of the log. Takes effect once all members enable it.'),
  'fast-path-window': fastPathLimit('window', int, 'Number of log indexes above the commit index that fast proposals may use.'),
  'fast-path-max-entry-bytes': fastPathLimit('maxEntryBytes', bytes, 'Maximum size of a write on the fast path. Larger writes take the classic path.'),
  'fast-path-max-inflight': fastPathLimit('maxInflight', int, 'Maximum number of fast proposals in flight from this member. Further writes take the classic path.'),
  'fast-path-max-pending': fastPathLimit('maxPending', int, 'The leader closes the fast path if it has more uncommitted entries than this.'),
  'fast-path-min-round-trip': keelson(nonNegativeDuration, 1, 'The leader closes the fast path if its round trip to a majority is shorter than this, because the fast path would be slower. 0 disables the limit. Has no effect with --enable-c-raft.'),
  join: keelson(urls('dial'), [], 'Peer URLs of a cluster to join. The member joins as a learner, catches up, then becomes a voter. Used only on the first start. With authentication, and neither peer certificates nor a secret, run member add --learner first.'),
  follow: keelson(urls('dial'), [], 'Client URLs of an etcd or Keelson cluster to follow as its replica. The first start loads a snapshot of it. Ignored after a promotion.'),
  'follow-cacert': keelson(text, '', 'CA certificates for verifying the cluster that this one follows or feeds.'),
  'follow-cert': keelson(text, '', 'Client certificate for the cluster that this one follows or feeds.'),
  'follow-key': keelson(text, '', 'Private key for --follow-cert.'),
  'follow-allow-anonymous': keelson(bool, false, 'Let clients beyond loopback use a replica without a certificate, although it presents --follow-cert to a source without authentication. They can then read and write the source.'),
  'follow-user': keelson(text, '', 'User with the root role in the cluster that this one follows or feeds, as name or name:password.'),
  'follow-password': keelson(text, '', 'Password for --follow-user.'),
  'membership': keelson(choice(['static', 'managed']), 'static', 'With managed, keelson-controller adds and removes this member as a pod of a StatefulSet, and --name must be the pod name.'),
  'controller-url': keelson(list, [], 'HTTP URLs of the controller, which tells a terminating pod whether it is restarting or leaving. Requires --membership=managed.'),
  'lifecycle-secret-file': keelson(text, '', 'File with the secret by which members and the controller authenticate each other. Without it, only peer TLS certificates restrict access.'),
  'initial-root-password-file': keelson(text, '', 'File with the password of the user root. A new cluster creates that user and enables authentication before it serves any client. Has no effect on a cluster that has been written to.'),
  'restore-from': keelson(text, '', 'Snapshot to restore if this member bootstraps a new cluster under --membership=managed: a file, s3://BUCKET/KEY, or latest. Has no effect otherwise.'),
  'restore-snapshots': keelson(text, '', 'The snapshots that --restore-from=latest searches, as a name with {time}. The cluster starts empty if there is no backup.'),
  'restore-archive': keelson(text, '', 'The archive that --restore-from=latest searches.'),
  'restore-required': keelson(bool, false, 'Fail instead of starting empty if --restore-from=latest finds no backup.'),
  'restore-to-time': keelson(restoreTime, '', 'The time to restore, such as 2026-12-17T14:05:00Z, or latest. If set, --restore-from or --restore-archive must name an archive.'),
  'restore-identity-file': keelson(text, '', 'File with the age private key for --restore-from. Needed only while an encrypted snapshot or archive is restored.'),
  'replaced-ids': keelson(list, [], 'IDs of the clusters and volumes that a restore in place has replaced. A managed pod sets their data aside instead of starting it.'),
  'termination-grace-period': keelson(duration, 10 * minute, "The pod's terminationGracePeriodSeconds."),
  'leave-timeout': keelson(duration, minute, 'How long a member waits for permission to restart.'),
  'enable-c-raft': keelson(bool, false, 'Run as a member of a multi-region cluster, in which each region has one vote. Must be the same on all members from the first start.'),
  'c-raft-cluster': keelson(text, '', "Name of this member's region. Default: its region in --c-raft-initial-topology, or the name 'default'."),
  'c-raft-initial-topology': keelson(text, '', 'The members of --initial-cluster by region, such as east=m1,m2,m3;west=m4,m5,m6. Must be the same on all initial members. Members that join later do not need it. Default: all initial members form one region.'),
  'c-raft-fast-path': keelson(bool, false, 'Use the fast path between regions. Default: the value of --enable-fast-path.'),
  'c-raft-heartbeat-interval': keelson(uint, 0, 'Milliseconds between heartbeats of the leading region. 0 means 3 times --heartbeat-interval.'),
  'c-raft-election-timeout': keelson(uint, 0, 'Milliseconds without a leading region before another region campaigns. 0 means 5 times --election-timeout.'),
  'c-raft-batch-max-entries': keelson(uint, 1024, 'Maximum number of writes in a batch that a region proposes.'),
  'c-raft-batch-max-bytes': keelson(bytes, MiB, 'Maximum size of the writes in one message between regions. A larger write is sent alone.'),
  'c-raft-batch-interval': keelson(duration, 2, "Minimum interval between a region's batches, unless they are full."),
  'c-raft-compression': keelson(bool, true, 'Compress the batches that this member sends to other regions.'),
  'c-raft-max-inflight-batches': keelson(uint, 256, 'Maximum number of unacknowledged batches from the leading region to another region.'),
  'http-api': keelson(multiChoice(['vault', 'meta']), [], 'Serve keys over plain HTTP with the API of VaultDB (vault), metaStore (meta), or both.'),
  'http-api-prefix': keelson(text, '', 'Prefix added to every key accessed through --http-api.'),
  'listen-http-urls': keelson(urls('listen'), [], 'URLs that serve only --http-api. Default: it is served on --listen-client-urls.'),
  console: keelson(choice(['auto', 'on', 'off', 'read-only']), 'auto', 'Serve the web console at /ui. With auto, it is enabled if clients are served on loopback only.'),
  'grpc-host': keelson(choice(['native', 'grpc-js']), 'native', 'The gRPC server implementation.'),
}

export type FlagName = keyof typeof flags

export const flagNames = Object.keys(flags) as readonly FlagName[]

/** The parsed values of all flags. */
export type Values = { readonly [Name in FlagName]: (typeof flags)[Name] extends Flag<infer T> ? T : never }

/** Alternative flag names. An alias sets the flag `for`, and the flag `also` unless the user has set that flag. */
export const aliases = {
  'client-listen': { for: 'listen-client-urls', also: 'advertise-client-urls' },
  'peer-listen': { for: 'listen-peer-urls', also: 'initial-advertise-peer-urls' },
  'raft-snapshot-every': { for: 'snapshot-count', also: undefined },
  'raft-compact-keep': { for: 'snapshot-catchup-entries', also: undefined },
} as const satisfies { readonly [alias: string]: { for: FlagName; also: FlagName | undefined } }

export type Alias = keyof typeof aliases

/**
 * Flags of older releases that still appear on command lines. They have no effect and are parsed as booleans, so
 * `-force` takes no value.
 */
export const obsoleteFlags: readonly string[] = [
  'cluster-active-size',
  'cluster-remove-delay',
  'cluster-sync-interval',
  'config',
  'force',
  'max-result-buffer',
  'max-retry-attempts',
  'peer-heartbeat-interval',
  'peer-election-timeout',
  'retry-interval',
  'snapshot',
  'v',
  'vv',
]

/** Flags that are not settings. */
export const controlFlags = {
  version: { kind: bool, doc: 'Print the versions and exit.' },
  'config-file': {
    kind: text,
    doc: 'Read all settings from this YAML or JSON file; other flags and variables are then ignored.',
  },
  'test.coverprofile': { kind: text, doc: 'Accepted for test harnesses; has no effect.' },
  'test.outputdir': { kind: text, doc: 'Accepted for test harnesses; has no effect.' },
} as const

export function isFlagName(name: string): name is FlagName {
  return Object.hasOwn(flags, name)
}

export function aliasesOf(name: string): Alias[] {
  return (Object.keys(aliases) as Alias[]).filter((alias) => aliases[alias].for === name)
}

export function isAlias(name: string): name is Alias {
  return Object.hasOwn(aliases, name)
}
