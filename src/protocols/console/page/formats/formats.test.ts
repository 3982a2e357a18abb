import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { parse } from 'yaml'
import { downloadFileName, encodeText, escapeBytes, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import { readKeyFile, writeKeyFile } from '../../../../operations/key-files/key-files.ts'
import type { ClusterMember } from '../../messages.ts'
import { decodeCbor } from './cbor.ts'
import { takeEnd, takeStart } from './cut.ts'
import { describeRole, diagnose, findLag } from './diagnosis.ts'
import { markChangedWords, sideBySide } from './differences.ts'
import { describeError } from './errors.ts'
import { buildAddCommand, buildJoinCommand } from './join-command.ts'
import { compactJson, prettyJson } from './json.ts'
import { buildPageUrl, parsePageUrl } from './page-url.ts'
import { describeRevision, listTimeShortcuts } from './revision-times.ts'
import { fillGaps, splitAtGaps, valueAt } from './series.ts'
import { formatTimeInput, parseTimeInput } from './time-input.ts'
import { formatTimestamp } from './units.ts'
import { describeKubernetesValue, listViews, renderView } from './views.ts'

fc.configureGlobal({ seed: Number(process.env['SEED'] ?? 1) })

const anyBytes = fc.string({
  unit: fc.oneof(
    fc.nat(255).map((byte) => String.fromCharCode(byte)),
    fc.string({ unit: 'binary', maxLength: 1 }).map(encodeText),
    fc.constantFrom(
      '\\',
      'x41',
      '%41',
      '?',
      '#',
      '\n',
      ' ',
      '"',
      ': ',
      encodeText('\ufeff'),
      '\xed\xa0\x80',
      '\xc0\x80',
    ),
  ),
})

function service(ending: string): string {
  return readFileSync(
    new URL(`../../../../../test/console/kubernetes/core.v1.Service.${ending}`, import.meta.url),
    'latin1',
  )
}

test('text is shown unchanged, and invisible or invalid bytes are escaped', () => {
  assert.equal(
    escapeBytes(`${encodeText('größe/日本/😀\u202e')}\xff\n\\n\\x41`),
    String.raw`größe/日本/😀\xe2\x80\xae\xff\x0a\n\x5cx41`,
  )
})

test('any bytes round-trip through the screen and the address, and give a safe file name', async () => {
  await fc.assert(
    fc.property(anyBytes, fc.boolean(), (bytes, multiline) => {
      assert.equal(parseEscaped(escapeBytes(bytes, { multiline })), bytes)
      assert.equal(parsePageUrl(new URL(buildPageUrl('keys', bytes, { rev: 7 }), 'http://localhost').hash).path, bytes)
      assert.match(downloadFileName(bytes, 'json'), /^keelson[\w-]*\.json$/)
    }),
    { numRuns: 1000 },
  )
})

test('JSON is formatted like JSON.stringify, but numbers are preserved as written', async () => {
  await fc.assert(
    fc.property(
      fc.jsonValue({ maxDepth: 8 }),
      (value) => prettyJson(JSON.stringify(value, null, '\t')) === JSON.stringify(value, null, 2),
    ),
  )
  assert.equal(prettyJson('[9007199254740993,1.10]'), '[\n  9007199254740993,\n  1.10\n]')
})

test('a value opens in the best matching view', () => {
  const values = [service('pb'), encodeText('\ufeff{\r\n}'), '{"a":', 'a\r\nb\r\n', '\0\x01\xff']
  assert.deepEqual(
    values.map((value) => listViews(value)[0]),
    ['Kubernetes', 'JSON', 'Text', 'Text', 'Hex'],
  )
})

test("a Kubernetes object is rendered like Kubernetes' own YAML", () => {
  const theirs = parse(service('yaml'), (name, value) => (name === 'fieldsV1' ? JSON.stringify(value) : value))
  assert.deepEqual(parse(renderView(service('pb'), 'Kubernetes')), theirs)
})

test('an unknown kind shows metadata fields by name and other fields by number', () => {
  const object = parse(renderView(service('pb').replace('Service', 'Unknown'), 'Kubernetes'))
  assert.equal(object.metadata.ownerReferences[0].name, 'nameValue')
  assert.equal(object[2][3], 'clusterIPValue')
})

test('a corrupt Kubernetes object is still shown', async () => {
  const whole = service('pb')
  await fc.assert(
    fc.property(fc.nat(whole.length), anyBytes, (at, damage) => {
      const value = whole.slice(0, at) + damage + whole.slice(at + damage.length)
      return renderView(value, listViews(value)[0]) !== ''
    }),
  )
})

test('changed lines are paired, with the changed words marked', () => {
  const rows = sideBySide('a\nb\nc\nd', 'a\nB\nnew\nc').map(
    ({ left, right }) => `${left?.text ?? ''}|${right?.text ?? ''}`,
  )
  assert.deepEqual(rows, ['a|a', 'b|B', '|new', 'c|c', 'd|'])
  assert.deepEqual(markChangedWords('pool: 20', 'pool: 50'), [
    { text: 'pool: ', changed: false },
    { text: '20', changed: true },
  ])
})

test('any keys and values round-trip through export and import', async () => {
  const pairs = fc.uniqueArray(
    fc.tuple(anyBytes, anyBytes).map(([key, value]) => ({ key: key || 'k', value })),
    { selector: ({ key }) => key },
  )
  await fc.assert(
    fc.property(pairs, fc.constantFrom('json', 'yaml'), (all, format) => {
      assert.deepEqual(readKeyFile(Buffer.from(writeKeyFile(all, format))), all)
    }),
  )
})

test('a step back in time picks a revision that existed then, and is not offered once compacted', () => {
  const marks = Object.entries({ 5: 0, 20: 85, 30: 91, 40: 99.5 }).map(([revision, minute]) => ({
    revision: Number(revision),
    atMs: minute * 60_000,
    errorMs: minute === 85 ? 90_000 : 5000,
  }))
  const timeline = { atMs: 100 * 60_000, revision: 41, oldestRevision: 6, marks }
  assert.deepEqual(listTimeShortcuts(timeline), [
    { name: '1 min ago', revision: 30 },
    { name: '10 min ago', revision: 20 },
  ])
  assert.equal(describeRevision(timeline, 21), `Revision 21, ≈ ${formatTimestamp(91 * 60_000)}`)
  const range = `between ${formatTimestamp(83 * 60_000)} and ${formatTimestamp(85 * 60_000)}`
  assert.equal(describeRevision(timeline, 19), `Revision 19, ${range}`)
  assert.equal(describeRevision(timeline, 42), 'Revision 42')
  assert.equal(describeRevision(timeline, 3), `Revision 3, before ${formatTimestamp(0)}`)
})

test('a chart has neither a line nor a value where samples are missing', () => {
  const points = [0, 5, 60, 66].map((second) => ({ timeMs: second * 1000, value: second }))
  assert.deepEqual(splitAtGaps(points), [points.slice(0, 2), points.slice(2)])
  assert.deepEqual(
    [9, 40, 70, 90].map((second) => valueAt(points, second * 1000)),
    [5, undefined, 66, undefined],
  )
})

test('fallback points are used only where a series has a gap', () => {
  const at = (value: number, ...seconds: number[]) => seconds.map((second) => ({ timeMs: second * 1000, value }))
  assert.deepEqual(fillGaps(at(1, 0, 5, 60), at(2, 3, 8, 30)), [...at(1, 0, 5), ...at(2, 30), ...at(1, 60)])
})

test('compacting formatted JSON restores the original', async () => {
  await fc.assert(fc.property(fc.json(), (json) => compactJson(prettyJson(json)) === json))
})

test('CBOR is decoded, and malformed CBOR is reported', async () => {
  const cbor = (hex: string) => Buffer.from(`d9d9f7${hex}`, 'hex').toString('latin1')
  const rows: [string, unknown][] = [
    ['1bffffffffffffffff', 2n ** 64n - 1n],
    ['3903e7', -1000n],
    ['83f93e00fa47c35000fb3ff199999999999a', [1.5, 100000, 1.1]],
    ['9ff4f5f6ff', [false, true, null]],
    ['7f657374726561646d696e67ff', 'streaming'],
    ['a14161d642ff00', new Map([['a', '/wA=']])],
  ]
  for (const [hex, expected] of rows) assert.deepEqual(decodeCbor(cbor(hex)), expected)
  for (const hex of ['', '9bffffffffffffffff', '81'.repeat(9999), '0000', 'ff']) {
    assert.match(renderView(cbor(hex), 'CBOR'), /^Malformed CBOR at byte/)
  }
  await fc.assert(fc.property(anyBytes, (bytes) => renderView(cbor('') + bytes, 'CBOR') !== ''))
})

test('values that Kubernetes stores are recognized in every encoding', () => {
  const json = '{"apiVersion":"a/v1","kind":"Widget"}'
  for (const value of [service('pb'), 'k8s:enc:kms:v2:vault:\xff', '\0k8s\x01\xff', '\xd9\xd9\xf7\xa0', json]) {
    assert.notEqual(describeKubernetesValue('/registry/a', value), undefined)
  }
  assert.equal(describeKubernetesValue('/templates/a', json), undefined)
  assert.match(renderView('\0k8s\x01', listViews('\0k8s\x01')[0]), /^Compressed by the Kubernetes API server/)
})

test('errors are shown without gRPC wrapping', () => {
  assert.equal(
    describeError('rpc error: code = PermissionDenied desc = etcdserver: permission denied'),
    'Permission denied.',
  )
  assert.equal(describeError('etcdserver: key is not provided'), 'Key is not provided. Enter a key.')
})

test('a lag is attributed to applying, the disk or the network', () => {
  const explain = (lag: number, applyBacklog: number, diskP99Ms: number) => {
    const status = { lag, applyBacklog, recent: { diskP99Ms } }
    const member = { role: 'follower', status } as unknown as ClusterMember
    return diagnose(member, [member]).text
  }
  assert.match(explain(900, 800, 1), /800 entries that it has not applied/)
  assert.match(explain(900, 0, 400), /disk is slow/)
  assert.match(explain(900, 0, 1), /check the network/)
  assert.match(explain(0, 0, 1), /No leader responds/)
})

test('a member that does not respond has no role, and no lag until the leader counts a large one', () => {
  const dead = (lag: number) => ({ role: 'follower', replication: { lag } }) as unknown as ClusterMember
  assert.deepEqual([describeRole(dead(0)), findLag(dead(0)), findLag(dead(300))], ['unreachable', undefined, 300])
})

test('a leader with a slow disk or slow peers is not reported as healthy', () => {
  const toneOf = (recent: object) => {
    const leader = { role: 'leader', status: { lag: 0, recent } } as unknown as ClusterMember
    return diagnose(leader, [leader]).tone
  }
  assert.deepEqual([{ diskP99Ms: 506 }, { peerP99Ms: 300 }, { diskP99Ms: 2, peerP99Ms: null }].map(toneOf), [
    'warn',
    'warn',
    'good',
  ])
})

test('a time is entered as a local time, with a zone, or as a duration ago', () => {
  const nowMs = new Date(2026, 5, 10, 14, 30).getTime()
  const local = (text: string) => formatTimeInput(parseTimeInput(text, nowMs))
  assert.equal(local('9:05'), '2026-06-10 09:05:00')
  assert.equal(local('23:59:30'), '2026-06-09 23:59:30')
  assert.equal(local(' 2026-06-01 08:00 '), '2026-06-01 08:00:00')
  assert.equal(local('10 minutes ago'), '2026-06-10 14:20:00')
  assert.equal(parseTimeInput('2026-06-01T08:00:00Z', nowMs), Date.UTC(2026, 5, 1, 8))
  for (const text of ['25:00', '14:61', '2026-02-30 10:00', 'yesterday', '9999w ago'])
    assert.throws(() => parseTimeInput(text, nowMs), new RegExp(`"${text}" is not a time.* 14:05`))
})

test('the join command quotes its values, and listens on all interfaces if a URL has a host name', () => {
  const member = {
    name: 'a;b',
    dataDir: 'd',
    peerUrls: 'https://db-3:2380',
    clientUrls: 'http://[::1]:2379, http://10.0.0.3:2379',
  }
  assert.equal(
    buildAddCommand(member, 'the admin', ['https://db-1:2379']),
    "keelsonctl member add 'a;b' --learner --peer-urls=https://db-3:2380 --endpoints=https://db-1:2379 '--user=the admin'",
  )
  assert.match(buildAddCommand({ ...member, name: '-a' }, 'root', ['a:1']), /--user=root -- -a$/)
  assert.deepEqual(buildJoinCommand(member, ['https://db-1:2380', 'https://db-2:2380']).split(' \\\n  '), [
    'keelson',
    "'--name=a;b'",
    '--data-dir=d',
    '--listen-peer-urls=https://0.0.0.0:2380',
    '--initial-advertise-peer-urls=https://db-3:2380',
    "'--listen-client-urls=http://[::1]:2379,http://10.0.0.3:2379'",
    "'--advertise-client-urls=http://[::1]:2379,http://10.0.0.3:2379'",
    '--join=https://db-1:2380,https://db-2:2380',
  ])
})

test('text is shortened between its characters, at every length', () => {
  const text = 'aé本😀番環境/'
  for (let bytes = 1; bytes <= encodeText(text).length; bytes++) {
    const start = takeStart(encodeText(text), bytes)
    const end = takeEnd(encodeText(text), bytes)
    assert.ok(text.startsWith(escapeBytes(start)) && text.endsWith(escapeBytes(end)), `${bytes} bytes`)
    for (const { length } of [start, end]) assert.ok(length <= bytes && length > bytes - 4, `${bytes} bytes`)
  }
})

test('spaces at either end of a name are visible, and can be typed as shown', () => {
  const name = encodeText(' a b\u00a0 ')
  assert.equal(escapeBytes(name), String.raw`\x20a b\xc2\xa0\x20`)
  assert.equal(parseEscaped(escapeBytes(name)), name)
  assert.equal(escapeBytes(' value ', { multiline: true }), ' value ')
})
