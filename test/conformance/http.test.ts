/** HTTP/1.1 on the client port: health, version, metrics, and the rejection of unknown requests. */
import assert from 'node:assert/strict'
import { AlarmAction, AlarmType } from '../../src/generated/etcdserverpb/maintenance.ts'
import { eventually } from '../support/eventually.ts'
import { isLeaderEndpoint, methods, type Subject, section } from './harness.ts'

async function withAlarm(subject: Subject, alarm: AlarmType, run: () => Promise<void>): Promise<void> {
  const { client } = subject
  const { header } = await client.call(methods.status, {})
  const row = { memberId: header?.memberId, alarm }
  await client.call(methods.alarm, { action: AlarmAction.ACTIVATE, ...row })
  try {
    await run()
  } finally {
    await client.call(methods.alarm, { action: AlarmAction.DEACTIVATE, ...row })
  }
}

/** Splits the output into the `[+]name ok` lines, which come in any order, and the rest. */
function checks(text: string): { checks: string[]; rest: string } {
  const lines = text.split('\n')
  const marked = lines.filter((line) => line.startsWith('['))
  return { checks: marked.toSorted(), rest: lines.filter((line) => !line.startsWith('[')).join('\n') }
}

section('5.2 /health', {}, (behaviour) => {
  for (const path of ['/health', '/health?serializable=true', '/health?exclude=NOSPACE']) {
    behaviour(`${path} of a healthy member`, async ({ http }) => {
      const { status, text } = await http(path)
      assert.deepEqual([status, text], [200, '{"health":"true","reason":""}'])
    })
  }

  behaviour('only GET is allowed', async ({ http }) => {
    for (const method of ['POST', 'PUT', 'DELETE']) {
      const { status, text, headers } = await http('/health', { method })
      assert.deepEqual([status, text.trim(), headers.get('allow')], [405, 'Method Not Allowed', 'GET'])
    }
  })

  behaviour('an alarm makes it unhealthy, unless it is excluded', async (subject) => {
    await withAlarm(subject, AlarmType.NOSPACE, async () => {
      const failed = await subject.http('/health')
      assert.deepEqual([failed.status, failed.text], [503, '{"health":"false","reason":"ALARM NOSPACE"}\n'])
      assert.equal((await subject.http('/health?exclude=NOSPACE')).status, 200)
      assert.equal((await subject.http('/health?exclude=CORRUPT')).status, 503)
      assert.equal((await subject.http('/health?exclude=nospace')).status, 503, 'names are written in capitals')
      assert.equal((await subject.http('/health?exclude=CORRUPT&exclude=NOSPACE')).status, 200)
    })
    await withAlarm(subject, AlarmType.CORRUPT, async () => {
      const { status, text } = await subject.http('/health')
      assert.deepEqual([status, text], [503, '{"health":"false","reason":"ALARM CORRUPT"}\n'])
    })
  })
})

section('5.2 /livez and /readyz', {}, (behaviour) => {
  behaviour('a healthy member responds with a plain-text ok', async ({ http }) => {
    for (const path of ['/livez', '/readyz', '/livez/serializable_read', '/readyz/linearizable_read']) {
      const { status, text, headers } = await http(path)
      assert.deepEqual([path, status, text], [path, 200, 'ok\n'])
      assert.equal(headers.get('content-type'), 'text/plain; charset=utf-8')
      assert.equal(headers.get('x-content-type-options'), 'nosniff')
    }
  })

  behaviour('verbose names each check', async ({ http }) => {
    const live = checks((await http('/livez?verbose')).text)
    assert.deepEqual(live, { checks: ['[+]serializable_read ok'], rest: 'ok\n' })
    const ready = checks((await http('/readyz?verbose=1')).text)
    assert.deepEqual(ready.checks, [
      '[+]data_corruption ok',
      '[+]linearizable_read ok',
      '[+]non_learner ok',
      '[+]serializable_read ok',
    ])
    assert.equal(ready.rest, 'ok\n')
  })

  behaviour('an unknown check is not found, and excluding it has no effect', async ({ http }) => {
    assert.equal((await http('/readyz/nope')).status, 404)
    assert.equal((await http('/readyz?exclude=nope')).status, 200)
    const { text } = await http('/readyz?verbose&exclude=linearizable_read&exclude=non_learner')
    assert.deepEqual(checks(text).checks, ['[+]data_corruption ok', '[+]serializable_read ok'])
  })

  behaviour('NOSPACE fails neither probe, and CORRUPT fails readyz and lists all its checks', async (subject) => {
    await withAlarm(subject, AlarmType.NOSPACE, async () => {
      assert.equal((await subject.http('/livez')).status, 200)
      assert.equal((await subject.http('/readyz')).status, 200)
    })
    await withAlarm(subject, AlarmType.CORRUPT, async () => {
      assert.equal((await subject.http('/livez')).status, 200)
      const { status, text } = await subject.http('/readyz')
      assert.equal(status, 503)
      assert.ok(checks(text).checks.includes('[-]data_corruption failed: alarm activated: CORRUPT'), text)
      assert.equal((await subject.http('/readyz?exclude=data_corruption')).status, 200)
    })
  })

  behaviour('only GET is allowed', async ({ http }) => {
    assert.equal((await http('/livez', { method: 'POST' })).status, 405)
  })
})

section('5.3 /version, /metrics, /debug/vars', {}, (behaviour) => {
  behaviour('the version is JSON and reports 3.7', async ({ http }) => {
    // etcd raises its storage version in the background, after it has started to serve.
    await eventually(
      'the storage version is 3.7',
      async () => (await http('/version')).text.match(/"storage":"3\.7/)?.[0],
    )
    const { status, text, headers } = await http('/version')
    assert.deepEqual([status, headers.get('content-type')], [200, 'application/json'])
    const version = JSON.parse(text) as Record<string, string>
    assert.match(version['etcdserver'] ?? '', /^3\.7\.\d+$/)
    assert.deepEqual([version['etcdcluster'], version['storage']], ['3.7.0', '3.7.0'])
    assert.equal((await http('/version', { method: 'POST' })).status, 405)
  })

  behaviour('metrics are text, with the names that dashboards use', async ({ http, client, prefix }) => {
    await client.put(prefix(), 'x')
    const { status, text, headers } = await http('/metrics')
    assert.equal(status, 200)
    assert.match(headers.get('content-type') ?? '', /^text\/plain; version=0\.0\.4; charset=utf-8/)
    const names = [
      'etcd_server_has_leader 1',
      `etcd_server_is_leader ${Number(await isLeaderEndpoint(client))}`,
      'etcd_server_leader_changes_seen_total ',
      'etcd_server_proposals_committed_total ',
      'etcd_server_proposals_failed_total ',
      'etcd_server_proposals_pending ',
      'etcd_server_quota_backend_bytes ',
      'etcd_mvcc_db_total_size_in_bytes ',
      'etcd_mvcc_db_total_size_in_use_in_bytes ',
      'etcd_mvcc_put_total ',
      'etcd_debugging_mvcc_keys_total ',
      'etcd_debugging_mvcc_watcher_total ',
      'etcd_debugging_mvcc_compact_revision ',
      'etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} ',
      'etcd_disk_backend_commit_duration_seconds_bucket{le="0.001"} ',
      'etcd_network_client_grpc_received_bytes_total ',
      'etcd_server_apply_duration_seconds_bucket{op="Put",success="true",version="v3",le="0.0001"} ',
      'etcd_server_request_duration_seconds_count{success="true",type="Put"} ',
      'etcd_cluster_version{cluster_version="3.7"} 1',
      'grpc_server_handled_total{grpc_code="OK",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"} ',
      'grpc_server_started_total{grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"} ',
      'process_resident_memory_bytes ',
      'process_open_fds ',
      'process_start_time_seconds ',
    ]
    for (const name of names) assert.ok(text.includes(`\n${name}`), name)
  })

  behaviour('the variables are JSON', async ({ http }) => {
    const { status, text } = await http('/debug/vars')
    assert.equal(status, 200)
    const vars = JSON.parse(text) as Record<string, unknown>
    for (const name of ['cmdline', 'memstats', 'file_descriptor_limit', 'raft.status']) assert.ok(name in vars, name)
  })

  behaviour('anything else is not found', async ({ http }) => {
    for (const path of ['/', '/v2/keys', '/debug/pprof/', '/members']) {
      const { status, text } = await http(path)
      assert.deepEqual([path, status, text.split('\n')[0]], [path, 404, '404 page not found'])
    }
  })
})

section('5.5 CORS', {}, (behaviour) => {
  behaviour('all origins are allowed by default', async ({ http }) => {
    const { headers } = await http('/version', { headers: { origin: 'http://example.com' } })
    assert.equal(headers.get('access-control-allow-origin'), '*')
    assert.equal(headers.get('access-control-allow-methods'), 'POST, GET, OPTIONS, PUT, DELETE')
    assert.equal(headers.get('access-control-allow-headers'), 'accept, content-type, authorization')
  })

  behaviour('OPTIONS gets an empty response', async ({ http }) => {
    const { status, text } = await http('/v3/kv/range', { method: 'OPTIONS' })
    assert.deepEqual([status, text], [200, ''])
  })
})

section('5.5 CORS, a list', { args: ['--cors=http://a.example:80'] }, (behaviour) => {
  behaviour('a listed origin is echoed, and other origins get no CORS header', async ({ http }) => {
    const listed = await http('/version', { headers: { origin: 'http://a.example:80' } })
    assert.equal(listed.headers.get('access-control-allow-origin'), 'http://a.example:80')
    const other = await http('/version', { headers: { origin: 'http://b.example:80' } })
    assert.deepEqual([other.status, other.headers.get('access-control-allow-origin')], [200, null])
  })
})

section('5.5 Host whitelist', { args: ['--host-whitelist=good.example'] }, (behaviour) => {
  behaviour('an unlisted host is rejected', async ({ http }) => {
    assert.equal((await http('/version')).status, 421)
  })
})
