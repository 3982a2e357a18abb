/** The stages of `.ci/run`: what each runs, and what it needs. */
import assert from 'node:assert/strict'
import { sep } from 'node:path'

export interface Stage {
  readonly summary: string
  /** Runs with `.ci/run nightly`, and not for every change. */
  readonly nightly?: true
  /** Runs on the image's RocksDB, and needs the tools of the stage `engine`. Only a nightly stage has the work tree to itself. */
  readonly usesImageEngine?: true
  /** The starts of the paths of the stage's test files. */
  readonly tests?: readonly string[]
  /** Arguments of `npm run`, one string for each command. They run before the test files. */
  readonly commands?: readonly string[]
  /** Arguments of `npm run tools`, one string for each call. */
  readonly tools?: readonly string[]
  /** Other stages whose tools and packages this stage needs. */
  readonly toolsOf?: readonly string[]
  /** Programs that must be on the PATH, or absolute paths of files, each with its Debian package. */
  readonly packages?: Readonly<Record<string, string>>
}

/** The stage whose tests plain `npm test` runs. It needs only Node.js, and no root. */
export const firstStage = 'quick'

const controlPlane = { tools: ['etcd', 'helm', 'kubernetes'], packages: { ip: 'iproute2', curl: 'curl' } }

export const stages: Readonly<Record<string, Stage>> = {
  quick: {
    summary: 'lint, types and `npm test`',
    commands: ['lint'],
    // In addition to every file that no other stage names.
    tests: [
      'src/storage/engine/rocksdb/read-batcher.test.ts',
      'src/storage/engine/rocksdb/rocksdb.test.ts',
      'test/e2e/packaging/npm-start.test.ts',
    ],
  },
  integration: {
    summary: 'slower tests that need only Node.js: whole members, sockets, RocksDB and models',
    tests: [
      'scripts/commands.test.ts',
      'scripts/proto/codecs.test.ts',
      'scripts/proto/generate.test.ts',
      'src/client/diagnose-connection.test.ts',
      'src/kubernetes/api/kubeconfig.test.ts',
      'src/kubernetes/api/library-limits.test.ts',
      'src/kubernetes/controller/access/access-keeper.test.ts',
      'src/kubernetes/controller/api/api-connection.test.ts',
      'src/kubernetes/controller/keepers/certificate-keeper.test.ts',
      'src/kubernetes/controller/controller.test.ts',
      'src/kubernetes/controller/api/kube-client.test.ts',
      'src/kubernetes/controller/plan/plan.sim.test.ts',
      'src/kubernetes/controller/plan/restore.sim.test.ts',
      'src/operations/access/plan.test.ts',
      'src/operations/archive/',
      'src/operations/backup/s3-store.test.ts',
      'src/operations/follower/follower.test.ts',
      'src/operations/retention/full-store.test.ts',
      'src/operations/retention/kept-files.test.ts',
      'src/operations/retention/retention.test.ts',
      'src/platform/io/dns/stub-resolver.test.ts',
      'src/platform/telemetry/tracing.test.ts',
      'src/platform/tls/handshake.test.ts',
      'src/protocols/activity/audit-log.test.ts',
      'src/protocols/api/responses/event-transfer.test.ts',
      'src/protocols/api/explorer/matcher.test.ts',
      'src/protocols/api/responses/large-responses.test.ts',
      'src/protocols/console/page/formats/formats.test.ts',
      'src/protocols/http/gateway.test.ts',
      'src/protocols/http/profiles.test.ts',
      'src/protocols/rpc/grpc-host.test.ts',
      'src/protocols/rpc/http1-bridge.test.ts',
      'src/protocols/rpc/native-host.test.ts',
      'src/server/app/runtime-profile.test.ts',
      'src/server/managed/quarantine.test.ts',
      'src/server/member/bulk/',
      'src/server/member/history/comparison.test.ts',
      'src/server/member/history/history-check.test.ts',
      'src/server/member/history/start-check.test.ts',
      'src/server/member/host.test.ts',
      'src/server/member/log-cleanup.test.ts',
      'src/server/member/members/voting-members.test.ts',
      'src/server/member/open-state.test.ts',
      'src/server/member/placement/',
      'src/server/member/prefix-quota/write-rate-limiter.test.ts',
      'src/server/member/repair/promises.test.ts',
      'src/server/member/repair/read-error.test.ts',
      'src/server/member/repair/running-target.test.ts',
      'src/server/member/repair/source.test.ts',
      'src/server/member/repair/stateless-target.test.ts',
      'src/server/member/scrub/',
      'src/server/member/start/force-record.test.ts',
      'src/server/member/start/restore-backup.test.ts',
      'src/server/member/start/restore-procedures.test.ts',
      'src/server/member/directory/startup-error.test.ts',
      'src/server/member/state/every-command.test.ts',
      'src/server/member/state/state-machine-restart.test.ts',
      'src/server/member/supervisor/',
      'src/server/member/transfer/file-snapshot.test.ts',
      'src/server/member/transfer/state-stream.test.ts',
      'src/server/salvage/',
      'src/state/mvcc/explore/keyspace-reader.test.ts',
      'src/state/mvcc/checkpoint/index-checkpoint.test.ts',
      'src/state/mvcc/index/key-history.test.ts',
      'src/state/mvcc/index/key-index.test.ts',
      'src/state/mvcc/write/result-lists.test.ts',
      'src/state/mvcc/store.test.ts',
      'src/state/mvcc/prefix-quota/usage-tracker.test.ts',
      'src/state/mvcc/watch/watch-hub.model.test.ts',
      'src/state/mvcc/watch/watch-rounds.test.ts',
      'src/storage/engine/checkpoint-file.test.ts',
      'src/storage/engine/damage.test.ts',
      'src/storage/engine/rocksdb/',
      'src/storage/etcd-files/bolt/bolt.test.ts',
      'src/storage/wal/crash.test.ts',
      'src/storage/wal/damage.test.ts',
      'src/storage/wal/history.test.ts',
      'src/testing/',
      'src/tools/keelsonctl/kubernetes/status.test.ts',
      'src/tools/keelsonctl/kubernetes/restore/checks.test.ts',
      'src/tools/keelsonctl/kubernetes/restore/source.test.ts',
      'test/chaos/rehearsal/',
      'test/deploy/monitoring.test.ts',
      'test/peer/',
      'test/run/',
    ],
  },
  e2e: {
    summary: 'real processes, faults, memory limits, packaging, and unit tests that need other programs',
    tests: [
      'src/operations/archive/encryption.test.ts',
      'src/operations/backup/age-file.test.ts',
      'src/platform/io/systemd-notify.test.ts',
      'src/storage/engine/rocksdb/faults.test.ts',
      'src/tools/keelsonctl/help/completion.test.ts',
      'test/bench/',
      'test/chaos/damage/',
      'test/e2e/',
      'test/rpc/',
    ],
    tools: ['etcd', 'generators', 'consumers moto'],
    packages: {
      age: 'age',
      cc: 'build-essential',
      curl: 'curl',
      etcdctl: 'etcd-client',
      fish: 'fish',
      ip: 'iproute2',
      'mkfs.ext4': 'e2fsprogs',
      'systemd-notify': 'systemd',
      tini: 'tini',
      zsh: 'zsh',
    },
  },
  conformance: {
    summary: 'the API, TLS, live moves and Raft, compared with etcd',
    tests: [
      'test/conformance/',
      'test/e2e/replica/compacted.test.ts',
      'test/e2e/replica/fragments.test.ts',
      'test/raft/etcd-scenarios.test.ts',
      'test/tls/',
    ],
    tools: ['etcd', 'older-etcd', 'raft-scenarios'],
  },
  simulation: { summary: 'the simulations, with fixed seeds', tests: ['test/sim/'] },
  console: {
    summary: 'the web console in a browser',
    tests: ['test/console/'],
    tools: ['etcd'],
    packages: { 'chromium-headless-shell': 'chromium-headless-shell' },
  },
  chart: {
    summary: 'the chart, the alert rules and the Compose file',
    tests: [
      'test/helm/',
      'test/deploy/dashboard-states.test.ts',
      'test/deploy/image.test.ts',
      'test/deploy/prometheus.test.ts',
    ],
    tools: ['helm', 'consumers compose'],
    packages: { promtool: 'prometheus' },
  },
  kubernetes: { summary: 'the short form of the Kubernetes tests', tests: ['test/k8s/'], ...controlPlane },
  engine: {
    summary: "the storage engine's tests, on the image's RocksDB",
    commands: ['suite -- image-engine'],
    tools: ['image-engine'],
    packages: { 'g++': 'build-essential', 'mkfs.ext4': 'e2fsprogs' },
  },
  upgrade: {
    summary: 'the upgrade from the previous release, and the return to it',
    tests: ['test/e2e/upgrade/', 'test/sim/differential/'],
    tools: [
      'release',
      'release 0.8.0',
      'release 0.7.0',
      'release 0.6.0',
      'release 0.5.0',
      'release 0.4.0',
      'release 0.3.0',
      'release 0.2.0',
    ],
    toolsOf: ['engine'],
  },

  variants: {
    summary: 'the full form of the files whose repeated variants the other stages skip',
    nightly: true,
    usesImageEngine: true,
    commands: ['test -- --full'],
    toolsOf: ['e2e', 'conformance', 'console', 'chart', 'kubernetes', 'upgrade'],
  },
  consumers: {
    summary: 'grpcurl, Patroni, Prometheus, SeaweedFS, tooz and Vault',
    nightly: true,
    tests: ['test/consumers/', 'test/e2e/backup/snapshot-seaweedfs.test.ts', 'test/e2e/api/reflection.test.ts'],
    tools: ['etcd', 'consumers grpcurl patroni prometheus seaweedfs tooz vault'],
  },
  clients: {
    summary: 'the Go, Python and Rust clients',
    nightly: true,
    tests: ['test/clients/'],
    tools: ['clients'],
    packages: {
      cc: 'build-essential',
      protoc: 'protobuf-compiler',
      '/usr/include/google/protobuf/descriptor.proto': 'libprotobuf-dev',
    },
  },
  'client-faults': {
    summary: 'what each client loses in a fault, compared with etcd and the last release',
    nightly: true,
    commands: ['bench -- clients'],
    tools: ['etcd', 'release', 'generators', 'consumers patroni', 'client-drivers'],
  },
  interop: {
    summary: 'h2spec and gRPC interoperability',
    nightly: true,
    tests: ['test/rpc/h2spec.test.ts', 'test/rpc/interop.test.ts'],
    tools: ['rpc-suites'],
  },
  mutants: {
    summary: 'injected bugs that the tests and simulations must find',
    nightly: true,
    commands: ['suite -- mutants', 'sim -- mutants', 'sim -- replica --mutants'],
  },
  long: {
    summary: 'chaos, power loss, fuzzing, ways to install, and the longest runs against etcd',
    nightly: true,
    usesImageEngine: true,
    tests: [
      'test/bench/compare/run-situation.test.ts',
      'test/bench/go-client/',
      'test/chaos/',
      'test/e2e/client/failover/etcd.test.ts',
      'test/deploy/rocksdb.test.ts',
      'test/e2e/replication/data-transfers.test.ts',
      'test/e2e/limits/large-values.test.ts',
      'test/e2e/replication/log-catch-up.test.ts',
      'test/e2e/packaging/package-',
      'test/e2e/replica/replica-uncopied-quotas.test.ts',
      'test/fuzz/',
      'test/e2e/replica/histories.test.ts',
      'test/sim/cluster/rollback/sweep.test.ts',
      'test/sim/regions/availability.test.ts',
      'test/tls/fuzz/',
    ],
    tools: ['etcd', 'older-etcd', 'release', 'release 0.8.0'],
    packages: {
      cc: 'build-essential',
      curl: 'curl',
      etcdctl: 'etcd-client',
      'mkfs.ext4': 'e2fsprogs',
      'systemd-notify': 'systemd',
    },
  },
  damage: {
    summary: 'the long forms of the repair tests, and the damage sweep with new seeds',
    nightly: true,
    usesImageEngine: true,
    tests: [
      'test/chaos/damage/sweep.test.ts',
      'test/e2e/recovery/damaged-state.test.ts',
      'test/e2e/recovery/repair.test.ts',
      'test/sim/cluster/recovery/mutants.test.ts',
      'test/sim/cluster/recovery/sweep.test.ts',
      'test/sim/cluster/repair/mutants.test.ts',
      'test/sim/cluster/repair/sweep.test.ts',
    ],
    commands: [
      'chaos -- damage',
      'chaos -- damage --trials 36 --keys 10000 --jobs 2',
      'chaos -- damage --trials 36 --absent --jobs 2',
      'chaos -- damage --combined --trials 20',
    ],
  },
  'kubernetes-full': {
    summary: 'the full form of the Kubernetes tests',
    nightly: true,
    usesImageEngine: true,
    commands: ['suite -- kubernetes'],
    ...controlPlane,
    tools: [
      ...controlPlane.tools,
      'kubernetes-addons',
      'cert-manager',
      'consumers argocd helm4 kubeadm moto',
      'release',
      'release 0.8.0',
      'release 0.6.0',
    ],
    packages: { ...controlPlane.packages, 'age-keygen': 'age', ipset: 'ipset', iptables: 'iptables' },
  },
  containers: {
    summary: 'the image on Docker and under a real kubelet',
    nightly: true,
    commands: ['suite -- containers'],
    // None of these has a service. The suite unpacks the daemons into the tool cache.
    packages: {
      buildah: 'buildah', // also installs the libraries that dockerd and runc load
      conntrack: 'conntrack',
      curl: 'curl',
      debootstrap: 'debootstrap',
      ip: 'iproute2',
      iptables: 'iptables',
      pgrep: 'procps',
      tini: 'tini',
    },
  },
  rehearsal: {
    summary: 'the production rehearsal, with an aged start and a new seed',
    nightly: true,
    usesImageEngine: true,
    commands: ['chaos -- rehearsal --aged'],
    tools: ['release', 'kubernetes'],
  },
}

export function stageNamed(name: string): Stage {
  return stages[name] ?? assert.fail(`there is no stage ${name}`)
}

const longestFirst = Object.entries(stages)
  .flatMap(([name, { tests = [] }]) => tests.map((start) => ({ name, start })))
  .sort((a, b) => b.start.length - a.start.length)

/** The one stage of a test file, given its path from the repository root. The longest match decides. */
export function stageOf(file: string): string {
  const path = file.replaceAll(sep, '/')
  return longestFirst.find(({ start }) => path.startsWith(start))?.name ?? firstStage
}
