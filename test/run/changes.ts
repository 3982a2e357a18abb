/**
 * What a change needs, for `.ci/run changed`. Imports alone cannot decide that, because process tests start the whole server.
 *
 * A changed file selects every row that lists the start of its path. A file without a row selects all stages of every change.
 * `selection.ts` adds the tests near the file.
 */
export interface Row {
  readonly paths: readonly string[]
  /** Directories of `test/e2e`. */
  readonly features?: readonly string[]
  /** The starts of other paths. A nightly file runs only if its whole path is given. */
  readonly tests?: readonly string[]
  /** Like `tests`, but in the full form. */
  readonly full?: readonly string[]
  /** The starts of paths in `test/k8s`, which run in the full form. */
  readonly kubernetes?: readonly string[]
  /** All stages of every change. */
  readonly everything?: true
  /** The tests in the file's own directory run in their short form too. */
  readonly isShort?: true
}

const below = (directory: string, ...names: string[]): string[] => names.map((name) => `${directory}/${name}`)
const commands = (...names: string[]) => below('src/tools/keelsonctl', ...names)
const guides = (...names: string[]) => below('docs/guides', ...names)
const templates = (...names: string[]) => below('helm/keelson/templates', ...names)
const member = (...names: string[]) => below('src/server/member', ...names)
const controller = (...names: string[]) => below('src/kubernetes/controller', ...names)

/** These files check the whole tree, so any change can break them. */
export const always = [
  'test/docs.test.ts',
  'test/imports.test.ts',
  'test/mutants/mutants.test.ts',
  'test/run/selection.test.ts',
]

export const rows: readonly Row[] = [
  // The core. Ordinary CI runs the process tests, and the nightly stages the long simulations.
  {
    paths: below('src', 'consensus/', 'state/', 'storage/', 'server/member/', 'server/regions/'),
    tests: ['test/sim/cluster/simulation.test.ts'],
    isShort: true,
  },
  {
    paths: ['src/consensus/raft/'],
    tests: [
      ...below('test', 'raft/', 'sim/raft/', 'sim/disks/', 'sim/starts/proposal-ids'),
      'src/server/member/placement/',
    ],
  },
  { paths: ['src/consensus/raft/', 'src/server/regions/'], tests: ['test/sim/regions/'] },
  { paths: ['src/consensus/peer/'], tests: ['test/peer/'] },
  { paths: ['src/state/'], tests: ['src/protocols/api/', 'src/server/member/state/', 'src/server/member/leases/'] },
  { paths: below('src/state', 'mvcc/', 'auth/', 'lease/'), tests: below('test/conformance', 'kv.', 'txn.', 'watch.') },
  {
    paths: ['src/storage/', ...member('directory/', 'start/', 'transfer/')],
    tests: ['test/sim/starts/', 'test/e2e/upgrade/stored-data'],
  },
  {
    paths: [
      'src/storage/',
      ...member('truncation/', 'condition/', 'loop/', 'repair/', 'scrub/', 'supervisor/', 'transfer/'),
    ],
    tests: ['test/sim/cluster/repair/'],
  },
  { paths: member('history/', 'identity/'), tests: below('test/sim/cluster', 'rollback/', 'volumes/') },
  {
    paths: ['src/state/cluster/replica-', 'src/state/mvcc/types/revision-pins', ...member('state/replica-')],
    tests: ['test/sim/replica/'],
  },
  { paths: member('availability/'), tests: ['test/sim/cluster/sick/'] },
  {
    paths: below('src/protocols/api/calls', 'outage', 'watch-failover'),
    full: ['test/bench/sick-member/clients/brief-fault'],
  },
  { paths: below('src/protocols/api/locks', 'lock-queue', 'queue-'), full: ['test/sim/cluster/sick/'] },
  // The tests of a layer also cover the layers below it.
  { paths: ['src/protocols/api/'], everything: true, full: ['src/protocols/api/'] },
  { paths: ['src/kubernetes/controller/'], full: ['src/kubernetes/controller/'] },

  // Features of the server
  {
    paths: ['src/platform/tls/', 'src/server/tls-policy/'],
    features: ['security'],
    tests: ['src/server/tls-policy/', 'test/peer/'],
    full: ['test/tls/'],
  },
  { paths: ['src/protocols/console/', 'src/operations/key-files/'], features: ['console'], full: ['test/console/'] },
  { paths: ['src/protocols/console/'], tests: below('test/e2e/security', 'http-credentials', 'security-table') },
  {
    paths: ['src/protocols/activity/'],
    features: ['monitoring', 'console'],
    tests: ['test/e2e/security/security-table'],
  },
  {
    paths: ['src/protocols/stores/'],
    tests: below(
      'test/e2e',
      'api/plain-http',
      'api/stores',
      'security/http-',
      'security/plain-http',
      'security/security-table',
    ),
  },
  {
    paths: ['src/server/replica/', 'src/operations/follower/'],
    features: ['replica', 'backup'],
    full: ['test/sim/replica/'],
  },
  { paths: ['src/server/salvage/'], tests: below('test/e2e', 'recovery/salvage', 'upgrade/upgrade-salvage') },
  {
    paths: below('src/operations', 'archive/', 'backup/', 'latest/', 'lineage/', 'retention/'),
    features: ['backup'],
    tests: ['src/operations/', 'test/sim/backups/'],
  },
  {
    paths: ['src/operations/access/', 'src/operations/key-files/'],
    features: ['cli'],
    tests: ['src/kubernetes/controller/access/', 'test/e2e/security/access', 'test/e2e/api/explorer'],
  },
  { paths: ['src/operations/backup/s3-'], tests: ['test/e2e/backup/snapshot-seaweedfs.consumers.test.ts'] },
  {
    paths: ['src/operations/edits/'],
    features: ['console', 'backup'],
    tests: ['test/e2e/api/explorer', 'test/sim/cluster/simulation.test.ts'],
  },
  { paths: ['src/operations/doctor/'], features: ['cli', 'console', 'recovery'] },
  { paths: ['src/tools/proxy'], features: ['proxy'], tests: ['test/e2e/security/certificate-renewal'] },
  {
    paths: ['src/client/'],
    features: ['client', 'cli', 'backup', 'proxy', 'replica'],
    tests: ['src/operations/', 'src/tools/', 'test/conformance/typescript-client'],
  },
  { paths: ['src/testing/'], tests: ['test/e2e/client/test-server'] },
  { paths: ['examples/recipes/'], tests: ['test/e2e/client/client-guide'] },
  { paths: ['examples/work-queue/'], tests: ['test/e2e/client/work-queue'] },

  // keelsonctl
  { paths: ['src/tools/keelsonctl/'], features: ['cli'] },
  { paths: commands('access/', 'auth/', 'shared/'), features: ['security'] },
  { paths: commands('archive/', 'revert/', 'snapshot/', 'shared/encryption-'), features: ['backup'] },
  {
    paths: commands('doctor/', 'snapshot/', 'shared/cluster-observer'),
    tests: below('test/e2e/recovery', 'halted-member', 'kept-data', 'lost-directory', 'salvage', 'scrub'),
  },
  { paths: commands('replica/', 'doctor/'), tests: ['test/e2e/replica/keelsonctl-replica'] },
  { paths: commands('cluster/downgrade', 'cluster/member', 'cluster/move-leader'), features: ['membership'] },
  { paths: commands('cluster/clients', 'top/', 'shared/clients'), tests: ['test/e2e/monitoring/activity'] },
  { paths: commands('cluster/quota'), tests: ['test/e2e/limits/quotas'] },
  { paths: commands('cluster/region', 'shared/regions'), tests: ['test/e2e/replication/regions.test.ts'] },
  {
    paths: commands('explore/', 'transfer/', 'revert/', 'shared/'),
    tests: below('test/e2e/api', 'encodings', 'explorer'),
  },
  { paths: commands('console/', 'kubernetes/status', 'shared/deployment'), kubernetes: ['cli/'] },
  {
    paths: commands('kubernetes/'),
    tests: ['test/k8s/backup/restore.test.ts', 'test/k8s/cli/'],
  },
  {
    paths: commands('kubernetes/restore/reader-pod', 'kubernetes/restore/source'),
    kubernetes: ['backup/restore-unshared'],
  },

  // Kubernetes
  { paths: ['helm/', 'deploy/manifests/'], tests: ['test/helm/'], kubernetes: ['packaging/chart.test.ts'] },
  { paths: templates('lifecycle-secret', 'backup/'), kubernetes: ['packaging/chart-gitops'] },
  {
    paths: [
      'helm/keelson/examples/recommended',
      ...templates('_check-missing'),
      ...commands('kubernetes/restore/leftover-'),
    ],
    kubernetes: ['packaging/recommended'],
  },
  { paths: ['helm/keelson/files/'], full: ['test/e2e/membership/chart-scripts'] },
  {
    paths: ['src/kubernetes/', 'src/server/managed/'],
    tests: ['src/kubernetes/', 'test/helm/', 'test/e2e/monitoring/scale-trace'],
    full: ['test/e2e/membership/managed'],
    kubernetes: ['membership/scaling.test.ts', 'security/role'],
  },
  { paths: ['src/kubernetes/api/'], kubernetes: ['cli/'] },
  { paths: [...controller('access/'), ...templates('_access', 'access/')], kubernetes: ['security/'] },
  {
    paths: [
      ...controller('keepers/backup-', 'plan/bootstrap', 'plan/restore'),
      ...templates('_backup', 'backup/'),
      'src/server/managed/',
    ],
    kubernetes: ['backup/'],
  },
  {
    paths: [
      ...controller('act', 'model/actions', 'plan/damage', 'plan/plan', 'plan/quorum-', 'plan/recover'),
      'src/server/managed/',
    ],
    kubernetes: ['membership/', 'recovery/'],
  },
  {
    paths: [
      ...controller('api/recreate-set', 'plan/peer-schemes', 'plan/rolling-update', 'plan/volume'),
      ...templates('_check-upgrade', '_live', '_volumes', 'tls/', 'statefulset'),
    ],
    kubernetes: ['upgrade/'],
  },
  {
    paths: [
      ...controller('api/claim-protection', 'api/count-source', 'plan/replica-count', 'report/health'),
      'deploy/argocd/',
    ],
    kubernetes: ['packaging/argo-cd', 'packaging/chart-gitops'],
  },
  {
    paths: [...controller('keepers/authority-'), ...templates('tls/'), 'test/k8s/cert-manager/'],
    kubernetes: ['security/cert-manager'],
  },
  {
    paths: [...controller('keepers/backup-', 'keepers/certificate-monitor'), ...commands('doctor/con')],
    kubernetes: ['monitoring/conditions'],
  },
  { paths: templates('_bitnami', 'parent/'), kubernetes: ['replica/move-from-bitnami'] },
  { paths: templates('_flags'), kubernetes: ['packaging/chart-features', 'replica/chart-', 'replication/'] },
  { paths: [...templates('monitoring/'), 'deploy/prometheus/kubernetes.'], kubernetes: ['monitoring/'] },
  {
    paths: [...templates('networkpolicy'), 'test/k8s/addons/'],
    kubernetes: ['monitoring/', 'security/network-policy'],
  },
  { paths: ['deploy/grafana/', 'deploy/prometheus/', 'scripts/grafana/'], tests: ['test/deploy/', 'test/helm/'] },

  // Pages, with the tests that run their commands or check their tables
  { paths: ['docs/', 'changelog/', 'CHANGELOG.md', 'CONTRIBUTING.md', 'NOTICE', 'README.md', 'SECURITY.md'] },
  { paths: ['README.md', 'docs/status.md'], tests: ['test/deploy/supported-versions'] },
  { paths: ['docs/tutorial.md'], tests: ['test/e2e/cli/tutorial'] },
  {
    paths: ['docs/runbooks.md'],
    tests: ['src/server/member/condition/way-out', 'test/e2e/recovery/lost-disk'],
    kubernetes: ['backup/chart-latest'],
  },
  { paths: guides('monitoring.md'), kubernetes: ['monitoring/', 'packaging/guide'] },
  { paths: guides('client.md'), tests: below('test/e2e/client', 'client-guide', 'test-server') },
  { paths: guides('capacity.'), tests: ['src/server/member/space/fit-plan'] },
  { paths: guides('install.md'), tests: ['test/deploy/image', 'test/e2e/packaging/package-systemd.long.test.ts'] },
  {
    paths: guides('backup.md', 'restore.md', 'undo.md'),
    tests: ['test/e2e/backup/archive.test.ts'],
    kubernetes: ['backup/guides'],
  },
  { paths: guides('undo.md'), kubernetes: ['api/deleted-namespace'] },
  { paths: guides('kubernetes'), tests: ['test/helm/gitops'], kubernetes: ['packaging/guide'] },
  { paths: guides('backup.md'), kubernetes: ['packaging/guide'] },
  { paths: guides('access.md', 'kubernetes-production.md'), kubernetes: ['security/access-guide'] },
  { paths: guides('access.md'), kubernetes: ['packaging/guide'] },
  { paths: guides('kubernetes-production.md', 'kubernetes-certificates.md'), kubernetes: ['security/cert-manager'] },
  {
    paths: guides('kubernetes.md'),
    kubernetes: ['packaging/argo-cd', 'packaging/chart-gitops', 'packaging/chart-installs', 'security/cert-manager'],
  },
  {
    paths: guides('migration.md'),
    tests: ['test/e2e/backup/etcd-files'],
    kubernetes: ['api/kubeadm', 'replica/chart-replica'],
  },
  { paths: guides('migration-bitnami.md'), kubernetes: ['replica/move-from-bitnami'] },
  { paths: ['docs/reference/access-by-endpoint.md'], tests: ['test/e2e/security/security-table'] },
  { paths: ['docs/reference/benchmark-results.md'], tests: ['test/bench/release/sections.test.ts'] },
  { paths: ['docs/reference/configuration.md'], tests: ['src/server/config/flags'] },
  { paths: ['docs/reference/errors.md'], tests: ['test/e2e/cli/keelsonctl.test.ts'] },
  { paths: ['docs/reference/keelsonctl-reference.md'], tests: ['src/tools/keelsonctl/program'] },
  { paths: ['docs/reference/metrics.md'], tests: ['src/platform/telemetry/'] },
  { paths: guides('experimental.md'), tests: ['test/sim/regions/failure-table.test.ts'] },

  // Test code that only its own directory uses
  {
    paths: below(
      'test',
      'bench/',
      'chaos/',
      'console/',
      'e2e/',
      'helm/',
      'k8s/',
      'mutants/',
      'peer/',
      'raft/',
      'rpc/',
      'sim/',
      'tls/',
    ),
  },
]
