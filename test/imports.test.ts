/**
 * Enforces the dependency rules between modules. A module is a directory such as `src/base` or `src/consensus/raft`.
 * A group is a directory directly in `src`. To add a dependency, change the table below and give the reason.
 */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { findImports } from './support/find-imports.ts'

const root = fileURLToPath(new URL('..', import.meta.url))

/** Every module may import these. */
const common = ['base', 'generated', 'rules', 'resources']

const io = 'platform/io'
const tls = 'platform/tls'
const telemetry = 'platform/telemetry'
const commandLine = 'platform/command-line'
const podConventions = 'platform/kubernetes'
const processSetup = 'platform/process'
const raft = 'consensus/raft'
const peer = 'consensus/peer'
const wal = 'storage/wal'
const engine = 'storage/engine'
const etcdFiles = 'storage/etcd-files'
const mvcc = 'state/mvcc'
const cluster = 'state/cluster'
const etcdDatabase = 'state/etcd-database'
const scraping = 'operations/metrics'
const doctor = 'operations/doctor'
const keyFiles = 'operations/key-files'
const access = 'operations/access'
const backup = 'operations/backup'
const lineage = 'operations/lineage'
const retention = 'operations/retention'
const follower = 'operations/follower'
const archive = 'operations/archive'
const latest = 'operations/latest'
const edits = 'operations/edits'
const api = 'protocols/api'
const rpc = 'protocols/rpc'
const http = 'protocols/http'
const controller = 'kubernetes/controller'
const config = 'server/config'
const member = 'server/member'

/**
 * What each module may import, ordered from the lowest layer to the highest. A module imports only modules listed above
 * it, and the modules of a group are listed together.
 */
const allowed: Readonly<Record<string, readonly string[]>> = {
  generated: [],
  base: [],
  rules: [],
  resources: [],
  [io]: [],
  [tls]: [io],
  [telemetry]: [io, tls],
  [commandLine]: [],
  [podConventions]: [],
  [processSetup]: [io, telemetry, podConventions],
  client: [io, tls],
  [raft]: [],
  [peer]: [io, telemetry, tls],
  [wal]: [io],
  [engine]: [io],
  [etcdFiles]: [engine, io],
  [mvcc]: [engine],
  'state/lease': [engine],
  'state/auth': [mvcc, engine],
  // The store counts the usage of each quota, and enforces its size limits.
  'state/prefix-quota': [mvcc, engine],
  // Raft provides the quorum arithmetic here, in the controller and in doctor.
  [cluster]: [raft, engine],
  [etcdDatabase]: [mvcc, 'state/lease', cluster, engine, etcdFiles, io],
  [scraping]: ['client', io, tls],
  [keyFiles]: [],
  // `doctor` escapes a prefix as the console does.
  [doctor]: [scraping, cluster, raft, keyFiles],
  // A declaration is validated by the rules that the members apply.
  [access]: [keyFiles, 'state/auth', 'state/prefix-quota', commandLine],
  // TLS is for the tunnel through a proxy.
  [backup]: [commandLine, io, tls],
  [lineage]: [cluster, mvcc],
  // A save tells a full file system from a full bucket by the error's code.
  [retention]: ['client', backup, lineage, etcdDatabase, mvcc, engine, commandLine, io],
  [follower]: ['client', backup, scraping, etcdDatabase, mvcc, io],
  // The archive reads and writes etcd's snapshot files, whose rows are MVCC's.
  [archive]: ['client', backup, lineage, follower, etcdDatabase, mvcc, etcdFiles, engine, commandLine, io, telemetry],
  [latest]: [archive, backup, lineage, retention, mvcc, io, telemetry],
  // A member plans from its store, and a client from a copy of the old keys that is tied to the cluster's history.
  [edits]: ['client', keyFiles, lineage, mvcc, commandLine, io],
  // The interface to the member uses the state's result and event types.
  [api]: [edits, mvcc, 'state/prefix-quota', telemetry],
  // `GODEBUG=http2debug=2` prints header fields in Go's format.
  [rpc]: [api, commandLine, io, telemetry, tls],
  [http]: [api, io],
  // The Clients service asks the other members on their peer port. A block exempts the root user's login.
  'protocols/activity': [api, peer, 'state/auth', io, telemetry],
  'protocols/stores': [api, http, commandLine, io, telemetry],
  'protocols/console': [api, http, doctor, edits, keyFiles, scraping, cluster, peer, io, telemetry],
  // Raft defines the defaults and maximums of the fast path's limits. The config file is bounded by the rules for imports.
  [config]: [raft, keyFiles, commandLine, io, podConventions, telemetry],
  // The member implements the API's `MemberPort`.
  [member]: [
    ...[api, raft, peer, wal, engine, etcdFiles, io, podConventions, telemetry],
    ...[mvcc, 'state/lease', 'state/auth', 'state/prefix-quota', cluster, etcdDatabase],
  ],
  // C-Raft plugs a consensus core into the member, which does not depend on it.
  'server/regions': [member, raft, wal, cluster, api, config, io, telemetry],
  // The offline recovery applies a member's log, and its region's, to the rows that it can read.
  'server/salvage': [member, 'server/regions', config, raft, wal, engine, mvcc, cluster, etcdDatabase, io],
  // A replica plugs into the member, which does not depend on it, and calls the other cluster as a client.
  'server/replica': [
    ...[member, config, mvcc, 'state/auth', cluster, etcdDatabase, engine, api, io, telemetry],
    ...['client', follower, tls],
  ],
  // The errors of the log and the engine decide whether a pod's member is replaced.
  // A restore in place bootstraps from a snapshot file on the volume.
  'server/managed': [member, api, peer, wal, engine, cluster, etcdDatabase, io, podConventions, telemetry],
  // The member names the directory of the self-signed certificates.
  'server/tls-policy': [config, member, peer, rpc, io, tls, telemetry],
  // The member names the files that show whether a volume holds data.
  'server/image': [config, member, etcdFiles, io, podConventions, telemetry],
  // The server's composition root.
  'server/app': [
    // The initial authentication recognizes a restored cluster by its revision.
    mvcc,
    ...[config, member, 'server/regions', 'server/replica', 'server/managed', 'server/tls-policy'],
    ...[api, rpc, http, 'protocols/activity', 'protocols/console', 'protocols/stores'],
    ...['client', archive, backup, latest, lineage, follower, peer, 'state/auth', cluster, etcdDatabase],
    // The keys of JWTs are PEM files.
    tls,
    // The first log lines name the version of RocksDB.
    engine,
    ...[commandLine, io, podConventions, telemetry, processSetup],
  ],
  // The API server's certificate is verified by Go's rules.
  'kubernetes/api': [io, tls],
  // The controller calls members on their peer port, renews their certificates, and reads the retention reports of backup Jobs.
  [controller]: ['kubernetes/api', access, retention, raft, peer, io, tls, podConventions, telemetry],
  'kubernetes/app': [controller, config, peer, io, tls, telemetry, processSetup],
  // A proxy serves the API like a member and calls the cluster like a client. It has no state of its own.
  'tools/proxy': [api, http, 'client', io],
  // The offline snapshot commands read and write data directories through the member's code.
  'tools/keelsonctl': [
    ...[
      'client',
      access,
      archive,
      backup,
      retention,
      doctor,
      edits,
      follower,
      keyFiles,
      scraping,
      controller,
      'server/salvage',
    ],
    ...[config, member, mvcc, cluster, etcdDatabase, etcdFiles, commandLine, io, tls, telemetry],
    // `kubectl keelson` finds a release by the chart's conventions, and `console` logs in through the console's routes.
    ...['kubernetes/api', podConventions, 'protocols/console'],
    // `cleanup` searches a target, and decides from the recorded origins.
    ...[latest, lineage],
  ],
  'tools/proxy-programs': [
    ...['tools/proxy', 'tools/keelsonctl', 'client', scraping, api, rpc, http],
    ...[config, 'server/tls-policy', commandLine, io, tls, telemetry, processSetup],
  ],
  // Runs the composition root inside a test, and controls its members and their connections.
  testing: ['server/app', config, member, peer, 'client', commandLine, io, telemetry],
  cli: [
    ...['server/app', 'kubernetes/app', 'tools/keelsonctl', 'tools/proxy-programs', 'protocols/stores'],
    ...[config, 'server/image', io, telemetry, processSetup],
  ],
}

/**
 * The order within `server/member`. A directory imports only those before it. The files of `assembly` put the components
 * together, and the other files at the top define the names, settings and ports that all directories share.
 */
const assembly = [
  'dispatch-event',
  'maintenance',
  'member',
  'open-loop',
  'open-member',
  'open-state',
  'raft-config',
  'services',
]
const memberOrder = [
  ...['condition', 'bulk', 'tracing', 'loop', 'state', 'peers', 'transfer', 'identity', 'directory', 'start'],
  ...['history', 'scrub', 'truncation', 'space', 'background'],
  ...['access', 'availability', 'members', 'placement', 'leases', 'prefix-quota', 'requests'],
  ...['assembly', 'repair', 'supervisor', 'host'],
]

/**
 * The layers of the other large modules, from the bottom up. A layer is a directory or a file, and `.` stands for the remaining files
 * at the top of the module. Each module's README describes its layers.
 */
const layerOrders: Readonly<Record<string, readonly string[]>> = {
  [engine]: ['.', 'memory', 'rocksdb/files', 'salvage', 'rocksdb', 'open.ts'],
  [mvcc]: [
    'types',
    'index',
    'prefix-quota',
    'state',
    'checkpoint',
    'read',
    'write',
    'hash',
    'explore',
    'store.ts',
    'watch',
  ],
  [api]: ['calls', 'responses', 'services', 'locks', 'explorer', 'services.ts'],
  // `api` is last, so that only the interfaces of `model` lead to Kubernetes.
  [controller]: ['model', 'plan', 'keepers', 'access', 'report', '.', 'api'],
}

/** No other module imports these directories. */
const internal = ['index', 'state', 'checkpoint'].map((layer) => `${mvcc}/${layer}`)

/** These modules perform no I/O and read no clock, so the simulator can run them deterministically. */
const deterministic = [
  'base',
  'rules',
  'resources',
  raft,
  mvcc,
  'state/lease',
  'state/auth',
  cluster,
  'state/prefix-quota',
  lineage,
]

function listFiles(directory: string): string[] {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : listFiles(path)
    return /\.tsx?$/.test(entry.name) ? [path] : []
  })
}

const read = (file: string): string => readFileSync(join(root, file), 'utf8')

const isTestCode = (file: string): boolean => file.startsWith('test/') || /\.(test|contract|fixture)\.ts$/.test(file)

/** The module of a file in `src`, or the area (`test/NAME`) of a file in `test`. */
function findOwner(file: string): string {
  const [top, first = '', second = ''] = file.split('/')
  if (top !== 'src') return `${top}/${first.replace(/\.ts$/, '')}`
  return first in allowed ? first : `${first}/${second}`
}

/** Returns at least one cycle of each set of `files` that import each other. */
function findCycles(files: readonly string[]): string[] {
  const unvisited = new Set(files)
  const visit = (file: string, path: readonly string[]): string[] => {
    if (path.includes(file)) return [[...path.slice(path.indexOf(file)), file].join(' -> ')]
    return unvisited.delete(file) ? findImports(file).flatMap((target) => visit(target, [...path, file])) : []
  }
  return files.flatMap((file) => visit(file, []))
}

/** The relative imports of `files` that leave their module or area. */
function findCrossings(files: readonly string[]): { file: string; target: string; from: string; to: string }[] {
  return files
    .flatMap((file) =>
      findImports(file).map((target) => ({ file, target, from: findOwner(file), to: findOwner(target) })),
    )
    .filter(({ from, to }) => from !== to)
}

const sourceFiles = listFiles('src').filter((file) => !isTestCode(file))
const testFiles = [...listFiles('src'), ...listFiles('test')].filter(isTestCode)

test('the table lists exactly the modules in src', () => {
  assert.deepEqual([...new Set(sourceFiles.map(findOwner))].sort(), Object.keys(allowed).sort())
})

test('the table has no cycles', () => {
  const order = Object.keys(allowed)
  const upward = Object.entries(allowed).flatMap(([name, dependencies]) =>
    dependencies.filter((other) => order.indexOf(other) >= order.indexOf(name)).map((other) => `${name} -> ${other}`),
  )
  assert.deepEqual(upward, [])
})

test('the groups do not import each other in a cycle', () => {
  const groupOf = (name: string): string => name.replace(/\/.*/, '')
  const order = [...new Set(Object.keys(allowed).map(groupOf))]
  const upward = findCrossings(sourceFiles)
    .filter(({ from, to }) => order.indexOf(groupOf(to)) > order.indexOf(groupOf(from)))
    .map(({ file, target }) => `${file} -> ${target}`)
  assert.deepEqual(upward, [])
})

for (const name of [backup, member]) {
  test(`the files of ${name} do not import each other in a cycle`, () => {
    assert.deepEqual(findCycles(sourceFiles.filter((file) => findOwner(file) === name)), [])
  })
}

test("the member's directories import only those before them", () => {
  const findLayer = (file: string): string | undefined => {
    if (findOwner(file) !== member) return undefined
    const [name = '', isFile] = file.split('/')[3]?.split('.') ?? []
    if (assembly.includes(name)) return 'assembly'
    return isFile && name !== 'host' ? undefined : name
  }
  assert.deepEqual(new Set(sourceFiles.flatMap((file) => findLayer(file) ?? [])), new Set(memberOrder))
  const upward = sourceFiles
    .filter((file) => findOwner(file) === member)
    .flatMap((file) => {
      // A shared file may name the type of any component.
      const rank = memberOrder.indexOf(findLayer(file) ?? 'requests')
      const later = findImports(file).filter((target) => memberOrder.indexOf(findLayer(target) ?? '') > rank)
      return later.map((target) => `${file} -> ${target}`)
    })
  assert.deepEqual(upward, [])
})

for (const [name, order] of Object.entries(layerOrders)) {
  const files = sourceFiles.filter((file) => findOwner(file) === name)
  const findLayer = (file: string): string => {
    const path = posix.relative(`src/${name}`, file)
    return order.includes(path) ? path : posix.dirname(path)
  }

  test(`each layer of ${name} imports only those below it`, () => {
    assert.deepEqual(new Set(files.map(findLayer)), new Set(order))
    const rank = (file: string): number => order.indexOf(findLayer(file))
    const upward = files.flatMap((file) =>
      findImports(file)
        .filter((target) => rank(target) > rank(file))
        .map((target) => `${file} -> ${target}`),
    )
    assert.deepEqual(upward, [])
  })

  test(`the README of ${name} lists its layers in order`, () => {
    const rows = read(`src/${name}/README.md`).matchAll(/^\| (?:`([^`]+)`|The top) \|/gm)
    assert.deepEqual(
      [...rows].map(([, layer = '.']) => layer),
      order,
    )
  })
}

test('no module imports the internal directories of another', () => {
  const isInternal = (file: string): boolean => internal.some((directory) => file.startsWith(`src/${directory}/`))
  assert.deepEqual(
    findCrossings(sourceFiles).filter(({ target }) => isInternal(target)),
    [],
  )
})

test('modules import only what the table allows', () => {
  const forbidden = findCrossings(sourceFiles).filter(
    ({ from, to }) => !common.includes(to) && !allowed[from]?.includes(to),
  )
  assert.deepEqual(forbidden, [])
})

test('the table allows no dependency that is unused', () => {
  const used = new Set(findCrossings(sourceFiles).map(({ from, to }) => `${from} -> ${to}`))
  const listed = Object.entries(allowed).flatMap(([name, others]) => others.map((other) => `${name} -> ${other}`))
  assert.deepEqual(
    listed.filter((dependency) => !used.has(dependency)),
    [],
  )
})

test('tests share code only through test/support', () => {
  // The selection is checked against the mutants of every area.
  const files = testFiles.filter((file) => file !== 'test/run/selection.test.ts')
  const forbidden = findCrossings(files).filter(({ target, to }) => isTestCode(target) && to !== 'test/support')
  assert.deepEqual(forbidden, [])
})

test('deterministic modules use no clock, randomness or Node.js module except node:crypto', () => {
  const impure =
    /from 'node:(?!crypto')[^']+'|\b(?:Date\.now|Math\.random|performance\.now|set(?:Timeout|Interval|Immediate))\b/g
  const uses = sourceFiles
    .filter((file) => deterministic.includes(findOwner(file)))
    .flatMap((file) => (read(file).match(impure) ?? []).map((use) => `${file}: ${use}`))
  assert.deepEqual(uses, [])
})
