import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseCommandLine } from './command-line.ts'
import type { Config } from './config.ts'
import { checkInitialCluster } from './initial-cluster.ts'

function parse(argv: readonly string[]) {
  return parseCommandLine(argv, {}, () => '')
}

function run(argv: readonly string[]): Config {
  const result = parse(argv)
  assert.ok(result.kind === 'run', JSON.stringify(result))
  return result.config
}

const listen = (urls: string): string[] => [`--listen-client-urls=${urls}`, `--advertise-client-urls=${urls}`]
const peers = (urls: string): string[] => [`--listen-peer-urls=${urls}`]

// Settings that prevent startup, with etcd's error text and the log message that precedes it.
const verify = 'failed to verify flags'
const invalidAuth =
  'auth: invalid auth options\nUse --auth-token=simple, or --auth-token=jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=10m.'
const atStart = 'failed to start'
const refused: [argv: string[], want: string, msg?: string][] = [
  [
    ['--initial-cluster=a=http://a:1', '--discovery-srv=example.com'],
    'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"',
  ],
  [
    ['--memory-limit-bytes=512'],
    '--memory-limit-bytes=512 is too small: no member can run in less than 64 MiB; use a value such as 512MiB',
  ],
  [['--restore-identity-file=key'], '--restore-identity-file needs --restore-from, the encrypted backup'],
  [['--restore-from=a.db', '--restore-archive=a'], '--restore-archive needs --restore-from=latest'],
  [
    ['--restore-from=latest', '--restore-snapshots=a.db'],
    "--restore-snapshots is a.db: the file name must contain {time}, as for 'snapshot save'",
  ],
  [
    ['--restore-from=latest', '--restore-snapshots={time}', '--restore-to-time=2026-12-17T14:05:00Z'],
    '--restore-to-time with --restore-from=latest needs --restore-archive',
  ],
  [['--discovery-token=x'], 'both --discovery-token and --discovery-endpoints must be set'],
  [
    ['--discovery-token=x', '--discovery-endpoints=http://a:1,'],
    '--discovery-endpoints must not contain empty endpoints',
  ],
  [['--discovery-fallback=proxy'], 'v2 proxy is deprecated, and --discovery-fallback can\'t be configured as "proxy"'],
  [
    ['--listen-client-urls=http://127.0.0.1:1'],
    '--advertise-client-urls is required when --listen-client-urls is set explicitly',
  ],
  [listen('http://foo.bar:1'), 'expected IP in URL for binding (http://foo.bar:1)'],
  [peers('http://foo.bar:1'), 'expected IP in URL for binding (http://foo.bar:1)'],
  [['--listen-peer-urls='], '--listen-peer-urls must name at least one URL'],
  [
    ['--advertise-client-urls=http://:23'],
    '--advertise-client-urls "http://:23" must be in the format "host:port", "unix:/path/to/socket" or "unixs:/path/to/socket" (unexpected empty host (http://:23))',
  ],
  [
    ['--initial-advertise-peer-urls=http://:23'],
    '--initial-advertise-peer-urls "http://:23" must be "host:port" (unexpected empty host (http://:23))',
  ],
  [
    listen('https://127.0.0.1:1'),
    'TLS key/cert (--cert-file, --key-file) must be provided for client url https://127.0.0.1:1 with HTTPS scheme',
    atStart,
  ],
  [
    peers('https://127.0.0.1:1'),
    'TLS key/cert (--peer-cert-file, --peer-key-file) must be provided for peer url https://127.0.0.1:1 with HTTPS scheme',
    atStart,
  ],
  [
    ['--listen-metrics-urls=https://127.0.0.1:1'],
    'client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url https://127.0.0.1:1',
    atStart,
  ],
  [['--cert-file=c'], '--key-file= and --cert-file=c must both be given, or neither'],
  [
    ['--listen-client-http-urls=http://localhost:2379'],
    'cannot bind both --listen-client-urls and --listen-client-http-urls on the same url http://localhost:2379',
  ],
  [
    peers('http://localhost:2379'),
    'cannot bind both --listen-client-urls and --listen-peer-urls on the same url http://localhost:2379',
  ],
  [['--heartbeat-interval=0'], '--heartbeat-interval must be >0 (set to 0ms)'],
  [['--election-timeout=0'], '--election-timeout must be >0 (set to 0ms)'],
  [
    ['--election-timeout=400'],
    '--election-timeout[400ms] should be at least as 5 times as --heartbeat-interval[100ms]',
  ],
  [['--election-timeout=60000'], '--election-timeout[60000ms] is too long, and should be set less than 50000ms'],
  [['--max-request-bytes=134217729'], '--max-request-bytes=134217729 is too large: the maximum is 134217728 bytes'],
  [['--auto-compaction-mode=foo'], 'unknown auto-compaction-mode "foo"\nUse one of: periodic, revision.'],
  [['--auto-compaction-mode='], 'undefined auto-compaction-mode'],
  [
    ['--auto-compaction-retention=abc'],
    'error parsing CompactionRetention: time: invalid duration "abc"\nUse a number with one of the units ns, us, ms, s, m and h, such as 30s or 1h30m.',
  ],
  [
    ['--auto-compaction-retention=5x'],
    'error parsing CompactionRetention: time: unknown unit "x" in duration "5x"\nUse a number with one of the units ns, us, ms, s, m and h, such as 30s or 1h30m.',
  ],
  [['--compact-hash-check-time=0'], '--compact-hash-check-time must be >0 (set to 0s)'],
  [
    ['--tls-min-version=TLS1.3', '--tls-max-version=TLS1.2'],
    'min version (TLS1.3) is greater than max version (TLS1.2)',
  ],
  [['--tls-min-version=foo'], 'unexpected TLS version "foo" (must be one of: TLS1.2, TLS1.3)'],
  [
    ['--tls-min-version=TLS1.3', '--cipher-suites=TLS_AES_128_GCM_SHA256'],
    'cipher suites cannot be configured when only TLS1.3 is enabled',
  ],
  [['--cipher-suites=foo'], 'unexpected TLS cipher suite "foo"'],
  [
    ['--peer-cert-allowed-cn=a', '--peer-cert-allowed-hostname=b'],
    '--peer-cert-allowed-cn and --peer-cert-allowed-hostname are mutually exclusive: set only one of them',
  ],
  [['--auth-token=foo'], invalidAuth],
  [['--auth-token=jwt'], invalidAuth],
  [['--auth-token=jwt,sign-method=RS256'], 'auth: missing key data'],
  [['--auth-token=jwt,sign-method=none,pub-key=a'], invalidAuth],
  [
    ['--auth-token=jwt,sign-method=RS256,pub-key=a,ttl=5d'],
    'auth: invalid auth options\nThe largest unit is h: use 120h.',
  ],
  [['--auth-token=jwt,sign-method=RS256,pub-key=a,pub-key=b'], invalidAuth],
  [
    ['--feature-gates=LeaseCheckpointPersist=true'],
    'enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint',
  ],
  [['--log-format=foo'], 'unknown log format: foo, supported values json, console, text'],
  [['--logger=capnslog'], '--logger=capnslog is removed in v3.5'],
  [['--logger=x'], 'unknown logger option "x"'],
  [['--log-outputs=default,stdout'], 'multi logoutput for "default" is not supported yet'],
  [['--enable-log-rotation'], '--log-outputs requires a single file path when --log-rotate-config-json is defined'],
]
const managed = ['--membership=managed', '--name=keelson-0']
const refusedManaged: [argv: string[], want: string][] = [
  [['--controller-url=http://c:1'], '--controller-url needs --membership=managed'],
  [
    ['--membership=managed', '--name=keelson'],
    '--membership=managed takes --name from the pod: --name=keelson is not a StatefulSet pod name (such as keelson-0)',
  ],
  [
    [...managed, '--wal-dir=/w'],
    '--wal-dir cannot be used with --membership=managed: the WAL of a removed member is moved aside with its data',
  ],
  [
    [...managed, '--force-new-cluster'],
    '--force-new-cluster cannot be used with --membership=managed: annotate the StatefulSet with keelson/recover-quorum',
  ],
  [[...managed, '--controller-url=c:1/x'], '--controller-url=c:1/x must have the form http://host:port'],
]
refused.push(...refusedManaged)

for (const [argv, want, msg = verify] of refused) {
  test(`refused: ${argv.join(' ')}`, () => {
    const result = parse(argv)
    assert.ok(result.kind === 'exit', 'this should not have been accepted')
    assert.deepEqual(result.log.at(-1), {
      level: msg === atStart ? 'fatal' : 'warn',
      msg,
      fields: { error: want },
    })
    assert.equal(result.code, 1)
    assert.equal(result.stderr, '')
  })
}

test('certificate authentication is rejected on a port that has no TLS and is reachable beyond loopback', () => {
  const files = ['--cert-file=c', '--key-file=k']
  const problemOf = (...argv: string[]): string => {
    const result = parse(argv)
    return result.kind === 'run' ? '' : String(result.log.at(-1)?.fields['error'])
  }
  for (const argv of [
    listen('http://0.0.0.0:2379'),
    [...listen('http://127.0.0.1:2379,http://[fd00::1]:2379'), ...files],
    ['--listen-client-http-urls=http://10.0.0.1:2382'],
    [...listen('http://10.0.0.1:2379'), ...files, '--listen-metrics-urls=https://10.0.0.1:2381'],
  ]) {
    assert.match(problemOf('--client-cert-auth', ...argv), /has no effect.*use https:.*remove --client-cert-auth$/)
    assert.equal(problemOf(...argv), '')
  }
  for (const urls of ['http://localhost:2379,http://[::1]:2379', 'unix:socket', 'http://0.0.0.0:1,https://0.0.0.0:1'])
    assert.equal(problemOf('--client-cert-auth', ...files, ...listen(urls)), '')
  assert.match(
    problemOf('--peer-client-cert-auth', ...peers('http://10.0.0.1:2380')),
    /remove --peer-client-cert-auth$/,
  )
  assert.equal(problemOf('--peer-client-cert-auth'), '')

  const withCa = [...listen('http://10.0.0.1:2379'), ...files, '--trusted-ca-file=ca']
  assert.match(problemOf(...withCa), /--trusted-ca-file has no effect.*remove --trusted-ca-file$/)
  assert.match(problemOf(...withCa, '--client-cert-auth'), /remove --client-cert-auth and --trusted-ca-file$/)
  for (const flag of ['--listen-metrics-urls', '--advertise-client-urls'])
    assert.equal(problemOf(...withCa, `${flag}=https://10.0.0.1:2381`), '')
  assert.equal(problemOf('--peer-trusted-ca-file=ca', ...peers('http://10.0.0.1:2380')), '')
})

const warned: [argv: string[], want: RegExp][] = [
  [['--enable-distributed-tracing', '--distributed-tracing-sampling-rate=1000001'], /sampling rate must be/],
  [[], /--name was not given/],
  [['--max-request-bytes=10485761'], /exceeded recommended request limit/],
  [['--cert-file=c', '--key-file=k'], /scheme is HTTP while key and cert files are present/],
  [['--client-cert-auth'], /scheme is HTTP while --client-cert-auth is enabled/],
  [['--auto-tls', '--cert-file=c', '--key-file=k'], /ignoring client auto TLS since certs given/],
  [['--bcrypt-cost=3'], /invalid bcrypt-cost, using default/],
  [['--unsafe-no-fsync'], /fsync is off/],
  [['--auto-compaction-mode=revision', '--auto-compaction-retention=5m'], /disagree: nothing is compacted/],
]
for (const [argv, want] of warned) {
  test(`warned: ${argv.join(' ')}`, () => {
    const result = parse(argv)
    assert.ok(result.kind === 'run')
    assert.ok(
      result.log.some(({ level, msg }) => level === 'warn' && want.test(msg)),
      JSON.stringify(result.log),
    )
  })
}

test('compaction, token, TLS, feature gate and tracing flags are parsed into structured settings', () => {
  const retention = (text: string, mode = 'periodic') =>
    run([`--auto-compaction-retention=${text}`, `--auto-compaction-mode=${mode}`]).autoCompaction
  assert.deepEqual(retention('2'), { mode: 'periodic', periodMs: 7_200_000 })
  assert.deepEqual(retention('90s'), { mode: 'periodic', periodMs: 90_000 })
  assert.deepEqual(retention('1000', 'revision'), { mode: 'revision', revisions: 1000 })
  assert.deepEqual(retention('0', 'revision'), { mode: 'off' })
  assert.deepEqual(run(['--auth-token-ttl=7']).authToken, { type: 'simple', ttlSeconds: 7 })
  assert.deepEqual(run(['--auth-token=jwt,sign-method=ES256,priv-key=k,ttl=90s']).authToken, {
    type: 'jwt',
    signMethod: 'ES256',
    pubKey: '',
    privKey: 'k',
    ttlSeconds: 90,
  })
  const { tls } = run(['--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256', '--tls-max-version=TLS1.2'])
  assert.deepEqual(tls.cipherSuites, ['ECDHE-RSA-AES128-GCM-SHA256'])
  assert.equal(tls.maxVersion, 'TLSv1.2')
  const { featureGates } = run(['--feature-gates=AllAlpha=true,PriorityRequest=false,FastLeaseKeepAlive=false'])
  assert.deepEqual(
    [featureGates.LeaseCheckpoint, featureGates.PriorityRequest, featureGates.FastLeaseKeepAlive],
    [true, false, false],
  )
  assert.equal(featureGates.TxnModeWriteWithSharedBuffer, true)
  assert.equal(run([]).tracing, undefined)
  assert.equal(run(['--enable-distributed-tracing']).tracing?.endpoint, 'localhost:4317')
  assert.equal(run(['--auto-tls', ...listen('https://127.0.0.1:1')]).clientTls.autoTls, true)
})

// Checks that run before a cluster is bootstrapped.
const bootstrapRows: { name: string; own?: string; cluster: string; advertise: string; want: string | undefined }[] = [
  { name: 'agreement', cluster: 'x=http://a:1,y=http://b:1', advertise: 'http://a:1', want: undefined },
  {
    name: 'two URLs, any order',
    cluster: 'x=http://b:1,x=http://a:1',
    advertise: 'http://a:1,http://b:1',
    want: undefined,
  },
  { name: 'localhost is 127.0.0.1', cluster: 'x=http://127.0.0.1:1', advertise: 'http://localhost:1', want: undefined },
  { name: 'an uppercase host', cluster: 'x=http://a.b:1', advertise: 'http://A.B:1', want: undefined },
  {
    name: 'an uncompressed IPv6 address',
    cluster: 'x=http://[::1]:1',
    advertise: 'http://[0:0:0:0:0:0:0:1]:1',
    want: undefined,
  },
  {
    name: 'a shared URL',
    cluster: 'x=http://a:1,y=http://a:1',
    advertise: 'http://a:1',
    want: 'initial cluster x=http://a:1,y=http://a:1 has duplicate url',
  },
  {
    name: 'own name absent',
    cluster: 'y=http://a:1',
    advertise: 'http://a:1',
    want: 'couldn\'t find local name "x" in the initial cluster configuration',
  },
  {
    name: 'own entry not advertised',
    cluster: 'x=http://a:2',
    advertise: 'http://a:1',
    want: '--initial-cluster has x=http://a:2 but missing from --initial-advertise-peer-urls=http://a:1 (resolved urls: "http://a:1" != "http://a:2")',
  },
  {
    name: 'one of two not advertised',
    cluster: 'x=http://a:1,x=http://a:2',
    advertise: 'http://a:1',
    want: '--initial-cluster has x=http://a:2 but missing from --initial-advertise-peer-urls=http://a:1 (len(["http://a:1"]) != len(["http://a:1" "http://a:2"]))',
  },
  {
    name: 'advertised, not in own entry',
    cluster: 'x=http://a:1',
    advertise: 'http://a:1,http://a:2',
    want: '--initial-advertise-peer-urls has http://a:2 but missing from --initial-cluster=x=http://a:1,x=http://a:2',
  },
  {
    name: 'an entry without a URL',
    cluster: 'x',
    advertise: 'http://a:1',
    want: 'error setting up initial cluster: URL scheme must be http, https, unix, or unixs: ',
  },
]
for (const { name, cluster, advertise, want } of bootstrapRows) {
  test(`initial cluster: ${name}`, () => {
    const config = run(['--name=x', `--initial-cluster=${cluster}`, `--initial-advertise-peer-urls=${advertise}`])
    assert.equal(checkInitialCluster(config), want)
  })
}

test("the quota of the manual's sizing example causes no warning", () => {
  const result = parse(['--name=m', '--data-dir=d', '--quota-backend-bytes=17179869184'])
  assert.ok(result.kind === 'run')
  const warnings = result.log.filter(({ level }) => level === 'warn')
  assert.deepEqual(warnings, [])
})

test("etcd 3.8's feature gate is accepted", () => {
  assert.equal(run(['--feature-gates=NonBlockingDefrag=false']).featureGates.NonBlockingDefrag, false)
})
