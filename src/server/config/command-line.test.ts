import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type CommandLine, parseCommandLine } from './command-line.ts'
import type { Config } from './config.ts'
import { type Environment, readEnvironment, variableSuffix } from './environment.ts'
import { formatUrlList } from './urls.ts'

type Files = { readonly [path: string]: string }

function parse(argv: readonly string[], env: Environment = {}, files: Files = {}): CommandLine {
  return parseCommandLine(argv, env, (path) => {
    const content = files[path]
    if (content === undefined) throw Object.assign(new Error(`ENOENT: ${path}`), { code: 'ENOENT' })
    return content
  })
}

function run(argv: readonly string[], env: Environment = {}, files: Files = {}): Config & { lines: string[] } {
  const result = parse(argv, env, files)
  assert.ok(result.kind === 'run', JSON.stringify(result))
  return {
    ...result.config,
    lines: result.log.map(({ level, msg, fields }) => `${level} ${msg} ${JSON.stringify(fields)}`),
  }
}

/** Returns the exit code and the last message of a failed start. */
function end(argv: readonly string[], env: Environment = {}, files: Files = {}): string {
  const result = parse(argv, env, files)
  assert.ok(result.kind === 'exit', 'this should not have been accepted')
  const last = result.log.at(-1)
  const said = result.stderr === '' && last !== undefined ? `${last.msg}: ${last.fields['error']}` : result.stderr
  return `${result.code} ${said.replace('\nRun keelson --help for all flags.\n', '')}`
}

const withoutRemedy = (message: string): string => message.replace(/\nUse .*$/, '')

test("the defaults match etcd's", () => {
  const config = run([])
  assert.equal(config.name, 'default')
  assert.equal(config.dataDir, 'default.etcd')
  assert.deepEqual(config.initialCluster, [{ name: 'default', peerUrls: ['http://localhost:2380'] }])
  assert.deepEqual(config.listenClientUrls[0], {
    scheme: 'http',
    host: 'localhost',
    port: 2379,
    path: '',
    text: 'http://localhost:2379',
  })
  assert.equal(config.quotaBackendBytes, 2147483648)
  assert.equal(config.maxRequestBytes, 1572864)
  assert.equal(config.watchProgressNotifyMs, 600_000)
  assert.deepEqual(config.autoCompaction, { mode: 'off' })
  assert.deepEqual(config.log, { level: 'info', format: 'json', outputs: ['stderr'] })
})

// Go's flag syntax.
const syntaxRows: { argv: string[]; want: (config: Config) => unknown; is: unknown }[] = [
  { argv: ['-name', 'a'], want: (c) => c.name, is: 'a' },
  { argv: ['--name', 'a'], want: (c) => c.name, is: 'a' },
  { argv: ['--name=a=b'], want: (c) => c.name, is: 'a=b' },
  { argv: ['--name', '1e3'], want: (c) => c.name, is: '1e3' },
  { argv: ['--name', '--pre-vote'], want: (c) => c.name, is: '--pre-vote' },
  { argv: ['--name=a', '--name=b'], want: (c) => c.name, is: 'b' },
  { argv: ['--name', 'x y'], want: (c) => c.dataDir, is: 'x y.etcd' },
  { argv: ['--force-new-cluster'], want: (c) => c.forceNewCluster, is: true },
  { argv: ['--pre-vote=false'], want: (c) => c.preVote, is: false },
  { argv: ['-pre-vote=F'], want: (c) => c.preVote, is: false },
  { argv: ['--max-txn-ops=0x10'], want: (c) => c.maxTxnOps, is: 16 },
  { argv: ['--max-txn-ops=010'], want: (c) => c.maxTxnOps, is: 8 },
  { argv: ['--max-txn-ops=1_000'], want: (c) => c.maxTxnOps, is: 1000 },
  { argv: ['--quota-backend-bytes=-1'], want: (c) => c.quotaBackendBytes, is: -1 },
  { argv: ['--quota-backend-bytes', '5120'], want: (c) => c.quotaBackendBytes, is: 5120 },
  { argv: ['--warning-apply-duration=1µs'], want: (c) => c.warningApplyMs, is: 0.001 },
  { argv: ['--grpc-keepalive-interval=1h2m3.5s'], want: (c) => c.grpcKeepalive.intervalMs, is: 3_723_500 },
  { argv: ['--watch-progress-notify-interval=1ms'], want: (c) => c.watchProgressNotifyMs, is: 100 },
  { argv: ['--max-concurrent-streams=0'], want: (c) => c.maxConcurrentStreams, is: 0xffff_ffff },
  { argv: ['--snapshot-count=0'], want: (c) => c.snapshotCount, is: 10_000 },
  { argv: ['--warning-unary-request-duration=0'], want: (c) => c.warningUnaryRequestMs, is: 300 },
  { argv: ['--watch-progress-notify-interval=-1s'], want: (c) => c.watchProgressNotifyMs, is: 600_000 },
  { argv: ['--compaction-batch-limit=-1'], want: (c) => c.compactionBatchLimit, is: 1000 },
  { argv: ['--value-cache-bytes=64MiB'], want: (c) => c.valueCacheBytes, is: 67108864 },
  { argv: ['--value-cache-bytes=64MiB'], want: (c) => c.isValueCacheFixed, is: true },
  { argv: ['--memory-request-bytes=0'], want: (c) => [c.memoryRequestBytes, c.isValueCacheFixed], is: [0, false] },
  { argv: ['--memory-limit-bytes=1GiB'], want: (c) => c.memoryRequestBytes, is: Number.POSITIVE_INFINITY },
  { argv: ['--storage-engine=memory'], want: (c) => c.storageEngine, is: 'memory' },
  { argv: ['--log-outputs=stdout,/tmp/a.log'], want: (c) => c.log.outputs, is: ['stdout', '/tmp/a.log'] },
  { argv: ['--name', 'a', '--', '--name'].slice(0, 3), want: (c) => c.name, is: 'a' },
  { argv: ['--force', '-snapshot', '--v', '--name=a'], want: (c) => c.name, is: 'a' },
  { argv: ['--test.coverprofile', 'x', '--name=a'], want: (c) => c.name, is: 'a' },
  { argv: ['--max-snapshots=3', '--enable-pprof'], want: (c) => c.enablePprof, is: true },
]
for (const { argv, want, is } of syntaxRows) {
  test(`flags: ${argv.join(' ')}`, () => assert.deepEqual(want(run(argv)), is))
}

const usageRows: [argv: string[], want: string][] = [
  [['--nmae=a'], '2 flag provided but not defined: -nmae\nDid you mean --name?'],
  [['--xyzzyxyzzy'], '2 flag provided but not defined: -xyzzyxyzzy'],
  [
    ['--listen-client-url=x'],
    '2 flag provided but not defined: -listen-client-url\nDid you mean --listen-client-urls?',
  ],
  [['--enable-v2'], '2 flag provided but not defined: -enable-v2'],
  [['--experimental-nothing'], '2 flag provided but not defined: -experimental-nothing'],
  [
    ['--experimental-initial-corrupt-check=perhaps'],
    '2 invalid boolean value "perhaps" for -experimental-initial-corrupt-check: parse error',
  ],
  [['---name'], '2 bad flag syntax: ---name'],
  [['--name'], '2 flag needs an argument: -name'],
  [['--pre-vote=maybe'], '2 invalid boolean value "maybe" for -pre-vote: parse error'],
  [['--pre-vote=yes'], '2 invalid boolean value "yes" for -pre-vote: parse error'],
  [['--max-txn-ops=x'], '2 invalid value "x" for flag -max-txn-ops: parse error'],
  [['--max-txn-ops=-1'], '2 invalid value "-1" for flag -max-txn-ops: parse error'],
  [
    ['--max-concurrent-streams=4294967296'],
    '2 invalid value "4294967296" for flag -max-concurrent-streams: value out of range',
  ],
  [['--corrupt-check-time=5'], '2 invalid value "5" for flag -corrupt-check-time: parse error'],
  [['--v2-deprecation=not-yet'], '2 invalid value "not-yet" for flag -v2-deprecation: invalid value "not-yet"'],
  [['--initial-cluster-state=bogus'], '2 invalid value "bogus" for flag -initial-cluster-state: invalid value'],
  [['--log-level=loud'], '2 invalid value "loud" for flag -log-level: unrecognized level: "loud"'],
  [['--feature-gates=Foo=true'], '2 invalid value "Foo=true" for flag -feature-gates: unrecognized feature gate: Foo'],
  [
    ['--feature-gates=PriorityRequest'],
    '2 invalid value "PriorityRequest" for flag -feature-gates: missing bool value for PriorityRequest',
  ],
  [
    ['--listen-peer-urls=http://a'],
    '2 invalid value "http://a" for flag -listen-peer-urls: URL address does not have the form "host:port": http://a',
  ],
  [
    ['--listen-peer-urls=http://a:1/b'],
    '2 invalid value "http://a:1/b" for flag -listen-peer-urls: URL must not contain a path: http://a:1/b',
  ],
  [
    ['--listen-peer-urls=ftp://a:1'],
    '2 invalid value "ftp://a:1" for flag -listen-peer-urls: URL scheme must be http, https, unix, or unixs: ftp://a:1',
  ],
  [['--storage-engine=bbolt'], '2 invalid value "bbolt" for flag -storage-engine: invalid value'],
  [['start'], '1 "start" is not a valid flag. To start a member, run keelson with only flags, or with none.'],
  [['help'], '1 "help" is not a valid flag. Did you mean keelson --help?'],
  [['version'], '1 "version" is not a valid flag. Did you mean keelson --version?'],
  [['put', 'a', 'b'], '1 "put" is not a valid flag. keelson is the server. To use a running one, try keelsonctl put.'],
  [['set', 'a', 'b'], '1 "set" is not a valid flag. keelson is the server. To use a running one, try keelsonctl put.'],
  [['delete', 'a'], '1 "delete" is not a valid flag. keelson is the server. To use a running one, try keelsonctl del.'],
  [['--pre-vote', 'false'], '1 failed to verify flags: "false" is not a valid flag'],
  [['--', 'x'], '1 failed to verify flags: "x" is not a valid flag'],
]
for (const [argv, want] of usageRows)
  test(`usage: ${argv.join(' ')}`, () => assert.equal(withoutRemedy(end(argv)), want))

for (const [flag, remedy] of [
  ['--console=yes', 'Use one of: auto, on, off, read-only.'],
  ['--log-level=loud', 'Use one of: debug, info, warn, error, panic, fatal.'],
  ['--pre-vote=yes', 'Use true or false.'],
  ['--quota-backend-bytes=8GB', 'Use a number of bytes without a unit, such as 8589934592 for 8 GiB.'],
  ['--max-request-bytes=1.5Mi', 'Use a number of bytes without a unit, such as 1572864 for 1.5 MiB.'],
  ['--heartbeat-interval=100ms', 'Use a whole number, 0 or more, without a unit.'],
  ['--auto-compaction-retention=1d', 'The largest unit is h: use 24h.'],
  ['--corrupt-check-time=2w', 'The largest unit is h: use 336h.'],
  ['--corrupt-check-time=5', 'Use a number with one of the units ns, us, ms, s, m and h, such as 30s or 1h30m.'],
] as const) {
  test(`the error for ${flag} has a remedy on its second line`, () => assert.equal(end([flag]).split('\n')[1], remedy))
}

test('--version starts with the line that tools parse, and --help lists every flag that has an effect', () => {
  const version = parse(['--version'])
  assert.ok(version.kind === 'exit' && version.code === 0)
  assert.match(
    version.stdout,
    /^etcd Version: 3\.7\.1\nKeelson Version: \d+\.\d+\.\d+\nNode Version: v\d+.*\nOS\/Arch: /,
  )
  for (const word of ['-h', '--help']) {
    const help = parse([word])
    assert.ok(help.kind === 'exit' && help.code === 0)
    for (const flag of ['listen-client-urls', 'client-listen', 'value-cache-bytes', 'max-wals']) {
      assert.ok(help.stdout.includes(`--${flag}`), flag)
    }
  }
})

test('--help explains the exit codes', () => {
  const help = parse(['--help'])
  assert.ok(help.kind === 'exit')
  const [, section = ''] = help.stdout.split('\nExit codes:\n')
  assert.deepEqual(section.match(/(?<=^ {2})\d+/gm)?.map(Number), [0, 1, 2, 3, 4, 5, 6, 7, 130, 143])
  assert.match(section, /^ {2}7 .*\n.*Do not delete the data directory/m)
})

// Precedence, and conflicts between sources.
test('an environment variable applies if its flag is absent, unless it is empty', () => {
  const config = run([], { ETCD_NAME: 'a', KEELSON_MAX_TXN_OPS: '5', ETCD_DATA_DIR: '' })
  assert.equal(config.name, 'a')
  assert.equal(config.maxTxnOps, 5)
  assert.equal(config.dataDir, 'a.etcd')
  const used = 'debug recognized and used environment variable'
  assert.ok(config.lines.includes(`${used} {"variable-name":"ETCD_NAME","variable-value":"a"}`))
})

const shadow =
  'conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))'
const environmentRows: { name: string; argv?: string[]; env: Environment; want: string }[] = [
  {
    name: 'flag and variable, even when equal',
    argv: ['--name=a'],
    env: { ETCD_NAME: 'a' },
    want: `1 ${shadow}: undefined`,
  },
  {
    name: 'alias as flag, its flag as variable',
    argv: ['--raft-snapshot-every=5'],
    env: { KEELSON_SNAPSHOT_COUNT: '5' },
    want: `1 ${shadow}: undefined`,
  },
  {
    name: 'two variables that differ',
    env: { ETCD_NAME: 'a', KEELSON_NAME: 'b' },
    want: '1 failed to verify flags: ETCD_NAME=a and KEELSON_NAME=b disagree: set one of them',
  },
  {
    name: 'two variables, one through an alias',
    env: { ETCD_SNAPSHOT_COUNT: '1', KEELSON_RAFT_SNAPSHOT_EVERY: '2' },
    want: '1 failed to verify flags: ETCD_SNAPSHOT_COUNT=1 and KEELSON_RAFT_SNAPSHOT_EVERY=2 disagree: give one of them',
  },
  {
    name: 'a value that cannot be parsed',
    env: { ETCD_MAX_TXN_OPS: 'x' },
    want: '1 failed to verify flags: invalid value "x" for ETCD_MAX_TXN_OPS: parse error',
  },
  {
    name: 'no boolean',
    env: { ETCD_AUTO_TLS: 'maybe' },
    want: '1 failed to verify flags: invalid value "maybe" for ETCD_AUTO_TLS: parse error',
  },
]
for (const { name, argv = [], env, want } of environmentRows) {
  test(`environment: ${name}`, () => assert.equal(withoutRemedy(end(argv, env)), want))
}

test('two variables with the same value are accepted, and 0 parses as false', () => {
  const config = run([], { ETCD_NAME: 'a', KEELSON_NAME: 'a', ETCD_PRE_VOTE: '0' })
  assert.equal(config.name, 'a')
  assert.equal(config.preVote, false)
})

test('an unknown variable gets a warning with a suggestion, unless Kubernetes injected it', () => {
  const { lines } = run([], {
    KEELSON_DATA_DRI: 'x',
    ETCD_VERSION: 'v3',
    ETCDCTL_API: '3',
    KEELSON_PORT: 'tcp://10.0.0.1:2379',
    KEELSON_CLIENT_PORT_2379_TCP_ADDR: '10.0.0.1',
    KEELSON_SERVICE_HOST: '10.0.0.1',
    ETCD_UNSUPPORTED_ARCH: 'arm64',
  })
  const unrecognized = lines.filter((line) => line.includes('unrecognized environment variable'))
  assert.deepEqual(unrecognized, [
    'warn unrecognized environment variable {"environment-variable":"ETCD_VERSION=[redacted]"}',
    'warn unrecognized environment variable {"environment-variable":"KEELSON_DATA_DRI=[redacted]","nearest":"KEELSON_DATA_DIR"}',
  ])
})

test('a config file replaces flags and environment', () => {
  const files = {
    '/etc/keelson.yml': [
      'name: 0123',
      'heartbeat-interval: 50',
      'corrupt-check-time: 3600000000000',
      'warning-apply-duration: 2s',
      'log-outputs: [stdout, stderr]',
      'wal-dir:',
      'pre-vote: false',
      'client-transport-security:',
      '  cert-file: /c.pem',
      '  key-file: /k.pem',
      '  allowed-cn: [a, b]',
      'socket-options: {reuse-port: true}',
      'auto-compaction-retention: 5',
      'snapshot-cuont: 5',
      'raft-read-timeout: 5s',
    ].join('\n'),
  }
  for (const [argv, env] of [
    [['--config-file=/etc/keelson.yml', '--max-txn-ops=5'], { ETCD_MAX_TXN_OPS: '6' }],
    [[], { ETCD_CONFIG_FILE: '/etc/keelson.yml' }],
  ] as const) {
    const config = run(argv, env, files)
    assert.equal(config.name, '0123')
    assert.equal(config.maxTxnOps, 128)
    assert.equal(config.heartbeatIntervalMs, 50)
    assert.equal(config.corruptCheckMs, 3_600_000)
    assert.equal(config.warningApplyMs, 2000)
    assert.deepEqual(config.log.outputs, ['stdout', 'stderr'])
    assert.equal(config.walDir, '')
    assert.equal(config.preVote, false)
    assert.equal(config.clientTls.certFile, '/c.pem')
    assert.deepEqual(config.clientTls.allowedCns, ['a', 'b'])
    assert.equal(config.socketReusePort, true)
    assert.deepEqual(config.autoCompaction, { mode: 'periodic', periodMs: 5 * 3_600_000 })
    const unknown = config.lines.filter((line) => line.includes('unknown key'))
    assert.deepEqual(unknown, [
      'warn ignoring unknown key in config file {"path":"/etc/keelson.yml","key":"snapshot-cuont","nearest":"snapshot-count"}',
      'warn ignoring unknown key in config file {"path":"/etc/keelson.yml","key":"raft-read-timeout"}',
    ])
  }
})

test('a config file accepts the common YAML spellings of values', () => {
  const lines = [
    'wal-dir: null',
    'initial-cluster-token: ~',
    "name: 'null'",
    'pre-vote: no',
    'auto-tls: Yes',
    'max-txn-ops: 1e2',
  ]
  const config = run(['--config-file', 'f'], {}, { f: lines.join('\n') })
  assert.deepEqual([config.walDir, config.initialClusterToken, config.name], ['', 'etcd-cluster', 'null'])
  assert.deepEqual([config.preVote, config.maxTxnOps], [false, 100])
})

test('etcd 3.5 flag names also work as variables and as config file keys', () => {
  const want = { LeaseCheckpoint: true, InitialCorruptCheck: false, learners: 3, txnOps: 128 }
  const seen = (config: ReturnType<typeof run>) => {
    const { LeaseCheckpoint, InitialCorruptCheck } = config.featureGates
    return { LeaseCheckpoint, InitialCorruptCheck, learners: config.maxLearners, txnOps: config.maxTxnOps }
  }
  const env = {
    ETCD_EXPERIMENTAL_MAX_LEARNERS: '3',
    ETCD_EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT: 'True',
    ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK: 'true',
    ETCD_FEATURE_GATES: 'InitialCorruptCheck=false',
  }
  const lines = [
    'experimental-max-learners: 3',
    'experimental-enable-lease-checkpoint: yes',
    'experimental-initial-corrupt-check: true',
    'feature-gates: InitialCorruptCheck=false',
  ]
  const flags = ['--experimental-max-learners=3', '--experimental-enable-lease-checkpoint']
  for (const config of [
    run([], env),
    run(['--config-file=f'], {}, { f: lines.join('\n') }),
    run(['--config-file=f'], {}, { f: lines.toReversed().join('\r\n') }),
    run(flags, { ETCD_EXPERIMENTAL_MAX_LEARNERS: '9' }),
  ]) {
    assert.deepEqual(seen(config), want)
    const told = config.lines.filter((line) => line.includes('is a deprecated etcd 3.5 name'))
    assert.equal(told.length, 3, config.lines.join('\n'))
  }
  const both = run(['--config-file=f'], {}, { f: 'max-learners: 2\nexperimental-max-learners: 3' })
  assert.equal(both.maxLearners, 2)
  for (const now of ['ETCD_MAX_LEARNERS', 'KEELSON_MAX_LEARNERS']) {
    assert.equal(run([], { ETCD_EXPERIMENTAL_MAX_LEARNERS: '3', [now]: '2' }).maxLearners, 2)
  }
})

test('enum values and config file keys are case-insensitive, as in etcd', () => {
  assert.equal(run(['--log-level=WARNING']).log.level, 'warn')
  assert.equal(run(['--initial-cluster-state=NEW']).initialClusterState, 'new')
  assert.equal(run(['--config-file=f'], {}, { f: 'Name: m1\nMetrics: Extensive' }).name, 'm1')
})

test('quotes that an env file left in a value cause a warning that names the variable', () => {
  const warned = (text: string) =>
    readEnvironment({ ETCD_NAME: text }, new Set()).log.filter(({ level }) => level === 'warn').length
  assert.deepEqual(['"a"', "'a'", 'a\r', 'a', 'a"b'].map(warned), [1, 1, 1, 0, 0])
})

test('a config file may be JSON', () => {
  const config = run(
    ['--config-file', 'f'],
    {},
    { f: '{"name": "a", "max-txn-ops": 7, "auto-tls": null, "cors": ["x"]}' },
  )
  assert.equal(config.name, 'a')
  assert.equal(config.maxTxnOps, 7)
  assert.deepEqual(config.cors, ['x'])
})

const fileRows: { content: string | undefined; want: RegExp }[] = [
  { content: undefined, want: /^1 failed to verify flags: open f: no such file or directory$/ },
  { content: 'a: [', want: /^1 failed to verify flags: cannot read config file f: / },
  { content: '- a', want: /want keys and values/ },
  { content: 'pre-vote: maybe', want: /: invalid value "maybe" for pre-vote in f: parse error\nUse true or false.$/ },
  { content: 'election-timeout: 10', want: /: --election-timeout\[10ms\] should be at least as 5 times/ },
]
for (const { content, want } of fileRows) {
  test(`config file: ${content}`, () => {
    assert.match(end(['--config-file=f'], {}, content === undefined ? {} : { f: content }), want)
  })
}

// Aliases.
test("Keelson's aliases set etcd's flags and the advertised URLs", () => {
  const config = run([
    '--client-listen=http://127.0.0.1:1',
    '--peer-listen=http://127.0.0.1:2',
    '--raft-snapshot-every=3',
    '--raft-compact-keep=4',
  ])
  const texts = [config.listenClientUrls, config.advertiseClientUrls, config.listenPeerUrls, config.advertisePeerUrls]
  assert.deepEqual(
    texts.map((urls) => urls[0]?.text),
    ['http://127.0.0.1:1', 'http://127.0.0.1:1', 'http://127.0.0.1:2', 'http://127.0.0.1:2'],
  )
  assert.deepEqual([config.snapshotCount, config.snapshotCatchupEntries], [3, 4])
  assert.deepEqual(config.initialCluster, [{ name: 'default', peerUrls: ['http://127.0.0.1:2'] }])
})

test('an alias keeps explicitly advertised URLs and never advertises a wildcard', () => {
  const own = run(['--client-listen=http://0.0.0.0:1', '--advertise-client-urls=http://a:1'])
  assert.equal(own.advertiseClientUrls[0]?.text, 'http://a:1')
  const guessed = run(['--client-listen=http://[::]:1'])
  assert.equal(guessed.advertiseClientUrls[0]?.text, 'http://localhost:1')
  assert.ok(guessed.lines.some((line) => line.includes('--advertise-client-urls is not set')))
})

test('an address without a host means all interfaces for a listener, and localhost otherwise', () => {
  const config = run([
    '--listen-client-urls=:1,127.0.0.1:2',
    '--listen-metrics-urls=http://:3',
    '--advertise-client-urls=:1',
    '--initial-advertise-peer-urls=[::1]:4',
    '--initial-cluster=default=[::1]:4,b=:5',
    '--join=:6',
  ])
  const lists = [config.listenClientUrls, config.listenMetricsUrls, config.advertiseClientUrls, config.join]
  assert.deepEqual(lists.map(formatUrlList), [
    'http://0.0.0.0:1,http://127.0.0.1:2',
    'http://0.0.0.0:3',
    'http://localhost:1',
    'http://localhost:6',
  ])
  assert.deepEqual(
    config.initialCluster.map(({ peerUrls }) => peerUrls),
    [['http://[::1]:4'], ['http://localhost:5']],
  )
})

test('listen aliases without a host advertise the host in --initial-cluster: flags, variables and file', () => {
  const settings = Object.entries({
    name: 'n2',
    'client-listen': ':3379',
    'peer-listen': ':3380',
    'initial-cluster': 'n1=http://10.0.0.1:2380,n2=10.0.0.2:3380',
  })
  const variables = Object.fromEntries(settings.map(([name, text]) => [`KEELSON_${variableSuffix(name)}`, text]))
  const file = settings.map(([name, text]) => `${name}: ${text}`).join('\n')
  const asFlags = settings.map(([name, text]) => `--${name}=${text}`)
  for (const [argv, env] of [
    [asFlags, {}],
    [[], variables],
    [['--config-file=f'], {}],
  ] as const) {
    const parsed = parseCommandLine(argv, env, () => file)
    assert.ok(parsed.kind === 'run')
    const { listenPeerUrls, advertisePeerUrls, advertiseClientUrls } = parsed.config
    assert.deepEqual([listenPeerUrls, advertisePeerUrls, advertiseClientUrls].map(formatUrlList), [
      'http://0.0.0.0:3380',
      'http://10.0.0.2:3380',
      'http://10.0.0.2:3379',
    ])
  }
})

test('an alias and its flag must not conflict', () => {
  assert.equal(
    end(['--snapshot-count=1', '--raft-snapshot-every=2']),
    '1 failed to verify flags: --snapshot-count=1 and --raft-snapshot-every=2 disagree: give one of them',
  )
  assert.equal(run(['--snapshot-count=2', '--raft-snapshot-every=2']).snapshotCount, 2)
})

test("warnings about deprecated flags match etcd's", () => {
  const { lines } = run(['--max-snapshots=1', '--v2-deprecation=write-only', '--force'])
  assert.ok(lines.includes('warn --max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8 {}'))
  const v2 =
    '--v2-deprecation is deprecated and scheduled for removal in v3.8. The default value is enforced, ignoring user input'
  assert.ok(lines.includes(`warn ${v2} {}`))
  assert.ok(lines.includes('warn flag is no longer supported - ignoring {"flag-name":"force"}'))
  assert.deepEqual(run(['--name=a', '--data-dir=b']).lines, [])
})

test('early commit is on unless its flag, or else an explicit --enable-fast-path=false, turns it off', () => {
  const cases = {
    '': true,
    '--enable-fast-path': true,
    '--enable-fast-path --fast-path-max-entry-bytes=1': true,
    '--enable-fast-path=false': false,
    '--early-commit=false': false,
    '--early-commit=false --enable-fast-path': false,
    '--early-commit --enable-fast-path=false': true,
  }
  for (const [line, isOn] of Object.entries(cases)) {
    assert.equal(run(line.split(' ').filter(Boolean)).earlyCommit, isOn, line)
  }
  assert.equal(run([], { ETCD_ENABLE_FAST_PATH: 'false' }).earlyCommit, false)
  assert.equal(run(['--config-file=c.yaml'], {}, { 'c.yaml': 'enable-fast-path: false' }).earlyCommit, false)
})

test('the fast path is off by default, and an out-of-range limit is rejected by name', () => {
  assert.equal(run(['--fast-path-window=8']).fastPath, undefined)
  const given = ['--fast-path-window=256', '--fast-path-max-entry-bytes=1KiB', '--fast-path-max-pending=1']
  assert.deepEqual(run(['--enable-fast-path', ...given]).fastPath, {
    window: 256,
    maxEntryBytes: 1024,
    maxInflight: 16,
    maxPending: 1,
    minRoundTripMs: 1,
  })
  assert.equal(run(['--enable-fast-path', '--fast-path-min-round-trip=500us']).fastPath?.minRoundTripMs, 0.5)
  assert.match(end(['--fast-path-min-round-trip=-1ms']), /"-1ms".*min-round-trip: want 0 or more/)
  const tooHigh = { window: 257, 'max-entry-bytes': 65_537, 'max-inflight': 257, 'max-pending': 257 }
  for (const [limit, high] of Object.entries(tooHigh)) {
    for (const value of [0, high]) {
      assert.match(end([`--fast-path-${limit}=${value}`]), new RegExp(`"${value}".*fast-path-${limit}: want 1 to `))
    }
  }
  assert.match(end([], { ETCD_FAST_PATH_WINDOW: '0' }), /ETCD_FAST_PATH_WINDOW.*want 1 to 256/)
  assert.match(
    end(['--config-file=c.yaml'], {}, { 'c.yaml': 'fast-path-window: 0' }),
    /fast-path-window.*want 1 to 256/,
  )
})
