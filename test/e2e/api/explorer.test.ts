/** The Explorer service on a real member with values on disk, and the `keelsonctl` commands that use it. */

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import {
  ChangeAction,
  type EditRequestInit,
  ExplorerService,
  type SearchRequestInit,
  SearchTarget,
} from '../../../src/generated/keelson/explorer.ts'
import { Code } from '../../../src/rules/errors.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory, testDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from '../cli/in-process.ts'
import { annLogin, enableTestAuth, rootLogin } from '../security/auth-setup.ts'

const { methods } = ExplorerService
type Edit = NonNullable<EditRequestInit['edit']>

async function search(client: Client, request: SearchRequestInit): Promise<string[]> {
  const found: string[] = []
  for await (const { matches, more } of client.stream(methods.search, request)) {
    found.push(...matches.map(({ key, match }) => `${key}:${match}`), ...(more ? ['~more'] : []))
  }
  return found.sort()
}

async function apply(client: Client, edit: Edit) {
  const { digest } = await client.call(methods.preview, { edit })
  return client.call(methods.apply, { edit, digest })
}

function importOf(pairs: Readonly<Record<string, string>>): Edit {
  return {
    case: 'import',
    value: { entries: Object.entries(pairs).map(([key, value]) => ({ key, value: Buffer.from(value) })) },
  }
}

test('the explorer', async (t) => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({
    dataDir: data.path,
    args: ['--bcrypt-cost=4', '--value-cache-bytes=1024'],
  })
  const options = { endpoints: [server.endpoint], requestTimeoutMs: 60_000 }
  await using client = new Client(options)
  const write = async (pairs: Record<string, string>): Promise<number> =>
    (await apply(client, importOf(pairs))).header?.revision ?? 0
  const read = async (prefix: string) =>
    Object.fromEntries(
      (await client.kv.get(prefix, { prefix: true })).kvs.map(({ key, value }) => [`${key}`, `${value}`]),
    )
  const env = { XDG_STATE_HOME: testDirectory(t) }
  const endpointFlag = `--endpoints=${server.endpoint}`
  const ctlProcess = (...args: string[]) => runKeelsonctl([endpointFlag, ...args], { env })
  const ctl = isFullForm ? ctlProcess : (...args: string[]) => runInProcess([endpointFlag, ...args], { env })

  await t.test('a proxy forwards every call, and its namespace is hidden and cannot be escaped', async () => {
    await using proxy = await KeelsonProcess.startProxy('grpc-proxy', [
      `--endpoints=${server.endpoint}`,
      '--namespace=ns',
    ])
    await using inside = new Client({ ...options, endpoints: [proxy.endpoint] })
    const keysOf = (list: readonly { key: string }[]): string[] => list.map(({ key }) => key)
    const revision = await write({ 'ns/p/a': 'one' })
    await write({ '/p/outside': 'one' })
    assert.deepEqual(keysOf((await apply(inside, importOf({ '/p/b': 'two' }))).changes), ['/p/b'])
    await assert.rejects(apply(inside, importOf({ '': 'x' })), /key is not provided/)
    const intoItself = { case: 'copy', value: { from: '/p/', to: '/p/x', prefix: true } } as const
    await assert.rejects(apply(inside, intoItself), /"\/p\/" and "\/p\/x" overlap/)
    assert.deepEqual(await search(inside, { pattern: '^/p/', regex: true }), ['/p/a:', '/p/b:'])
    assert.deepEqual(await search(inside, { pattern: 'ns' }), [])
    assert.match((await runKeelsonctl([`--endpoints=${proxy.endpoint}`, 'search', 'one'])).stdout, /^\/p\/a\b/)
    const { revisions } = await inside.call(methods.changes, { prefix: '/p/' })
    assert.deepEqual(keysOf(revisions.flatMap(({ keys }) => keys)), ['/p/b', '/p/a'])
    assert.equal(revisions[0]?.commonPrefix, '/p/b')
    const lastBatch = { key: '/p/', prefix: true, revision: 1, batched: true, from: '/p/b' }
    const batch = await inside.call(methods.preview, { edit: { case: 'revert', value: lastBatch } })
    assert.deepEqual([keysOf(batch.changes), batch.next], [['/p/b'], ''])
    const { next } = await inside.call(methods.tree, { prefix: '/p/', limit: 1 })
    assert.deepEqual(keysOf((await inside.call(methods.tree, { prefix: '/p/', from: next })).entries), ['/p/b'])
    const { weights, total } = await inside.call(methods.weigh, {})
    assert.deepEqual([weights[0]?.prefix, total?.prefix, total?.keys], ['/p/', '', 2])
    assert.equal((await inside.call(methods.history, { key: '/p/a' })).revisions[0]?.modRevision, revision)
    await apply(inside, { case: 'rename', value: { from: '/p/', to: '/q/', prefix: true } })
    assert.deepEqual(await read('ns'), { 'ns/q/a': 'one', 'ns/q/b': 'two' })
    await apply(inside, { case: 'revert', value: { key: '', prefix: true, revision } })
    assert.deepEqual([await read('ns'), await read('/p/')], [{ 'ns/p/a': 'one' }, { '/p/outside': 'one' }])
    await using session = await inside.session({ ttlSeconds: 3600 })
    await session.mutex('job').lock()
    const [lock] = (await inside.call(methods.locks, {})).locks
    assert.match(`${lock?.name} ${lock?.claims[0]?.key}`, /^job job\/\w+$/)
    for (const prefix of ['ns', '/p/']) await client.kv.delete(prefix, { prefix: true })
  })

  await t.test('search: text, regular expressions, case, binary data, long values and deleted keys', async () => {
    await write({ 's/a.c': 'Grüße', 's/abc': `${'x'.repeat(1 << 20)}a.c`, 's/\xff': 'abc', 's/gone': 'abc' })
    await client.kv.delete('s/gone')
    assert.deepEqual(await search(client, { pattern: 'a.c' }), ['s/a.c:', 's/abc:a.c'])
    assert.deepEqual(await search(client, { pattern: '^a.c$', regex: true }), ['s/\xff:abc'])
    assert.deepEqual(await search(client, { pattern: 'GRÜ', ignoreCase: true }), ['s/a.c:Grü'])
    assert.deepEqual(await search(client, { pattern: 'abc', target: SearchTarget.VALUES }), ['s/\xff:abc'])
    assert.deepEqual(await search(client, { pattern: 'gone', deleted: true }), ['s/gone:'])
    assert.deepEqual(await search(client, { pattern: 's', target: SearchTarget.KEYS, limit: 1 }), ['s/a.c:', '~more'])
    await assert.rejects(search(client, { pattern: '(', regex: true, prefix: 'none' }), /Unterminated group/)
  })

  await t.test(
    'search: runaway regular expressions do not block the member, are limited in number and stop with their caller',
    { skip: fullFormOnly },
    async () => {
      const other = new Client(options)
      const searches = Array.from({ length: 5 }, () => search(other, { pattern: '(x+)+y', regex: true }))
      await assert.rejects(Promise.race(searches), { code: Code.ResourceExhausted })
      await client.kv.put('beside', 'v')
      other.close()
      await Promise.allSettled(searches)
      assert.deepEqual(await eventually('a search is accepted again', () => search(client, { pattern: 'beside' })), [
        'beside:',
      ])
    },
  )

  await t.test('a prefix with thousands of keys is reverted in one revision, unless the preview is stale', async () => {
    const yesterday = Object.fromEntries(Array.from({ length: 3000 }, (_, i) => [`r/${i}`, `value ${i}`]))
    const edit: Edit = { case: 'revert', value: { key: 'r/', prefix: true, revision: await write(yesterday) } }
    assert.deepEqual(await search(client, { pattern: 'value 2999' }), ['r/2999:value 2999'])
    await client.kv.delete('r/1', { prefix: true })
    await write({ 'r/2': 'changed', 'r/new': 'v', r0: 'outside' })
    const { digest, changes, unchanged } = await client.call(methods.preview, { edit })
    assert.deepEqual([changes.length, unchanged], [1113, 1888])
    const last = await write({ 'r/2': 'faster' })
    await assert.rejects(client.call(methods.apply, { edit, digest }), { code: Code.Aborted })
    assert.equal((await apply(client, edit)).header?.revision, last + 1)
    assert.deepEqual(await read('r'), { ...yesterday, r0: 'outside' })
  })

  await t.test(
    'locks list their waiters, and neither a lock nor a key of an ended lease is restored implicitly',
    async () => {
      for (const id of [0xbn, 0xan]) {
        await client.leases.grant(3600, { id })
        for (const name of ['', 'x-']) await client.kv.put(`lock/${name}${id.toString(16)}`, '', { leaseId: id })
      }
      const { header, locks } = await client.call(methods.locks, {})
      assert.deepEqual(
        locks.map(({ name, claims }) => [name, ...claims.map(({ lease }) => lease)]),
        [['lock', 0xbn, 0xan]],
      )
      await client.leases.revoke(0xbn)
      await client.kv.delete('lock/', { prefix: true })
      const value = { key: 'lock/', prefix: true, revision: header?.revision ?? 0 }
      const { changes } = await apply(client, { case: 'revert', value })
      assert.deepEqual(
        changes.map(({ action }) => action),
        [ChangeAction.SKIP, ChangeAction.SKIP, ChangeAction.CREATE, ChangeAction.SKIP],
      )
      await apply(client, { case: 'revert', value: { ...value, dropEndedLeases: true } })
      assert.deepEqual(
        (await client.kv.get('lock/', { prefix: true })).kvs.map(({ key, leaseId }) => `${key} ${leaseId}`),
        ['lock/x-a 10', 'lock/x-b 0'],
      )
    },
  )

  await t.test(
    'copy and rename work, and an edit that overlaps, repeats a key or is too large changes nothing',
    async () => {
      await write({ 'm/a/1': 'one', 'm/c/1': 'old', 'm/c/2': 'stays' })
      await apply(client, { case: 'copy', value: { from: 'm/a/', to: 'm/b/', prefix: true } })
      await apply(client, { case: 'rename', value: { from: 'm/a/', to: 'm/c/', prefix: true } })
      await assert.rejects(
        apply(client, { case: 'rename', value: { from: 'm/', to: 'm/x/', prefix: true } }),
        /overlap/,
      )
      await assert.rejects(
        apply(client, { case: 'import', value: { entries: [{ key: 'm/k' }, { key: 'm/k' }] } }),
        /"m\/k" twice/,
      )
      await client.kv.put('s/second', Buffer.alloc(1 << 20))
      await assert.rejects(
        apply(client, { case: 'rename', value: { from: 's/', to: 'm/', prefix: true } }),
        /too large for one/,
      )
      assert.deepEqual(await read('m/'), { 'm/b/1': 'one', 'm/c/1': 'one', 'm/c/2': 'stays' })
    },
  )

  await t.test('a large folder is moved in batches, each of which keeps every key, also behind a proxy', async () => {
    await using proxy = await KeelsonProcess.startProxy('grpc-proxy', [
      `--endpoints=${server.endpoint}`,
      '--namespace=big/',
    ])
    await using inside = new Client({ ...options, endpoints: [proxy.endpoint] })
    for (const name of 'abc') await client.kv.put(`big/old/${name}`, Buffer.alloc(600_000, name))
    const moveFrom = async (kind: 'copy' | 'rename', to: string, start: string) =>
      (await apply(inside, { case: kind, value: { from: 'old/', to, prefix: true, batched: true, start } })).next
    const names = async () =>
      Object.keys(await read('big/'))
        .join(' ')
        .replaceAll('big/', '')
    assert.equal(await moveFrom('copy', 'copy/', 'old/c'), '')
    assert.equal(await moveFrom('rename', 'new/', ''), 'old/c')
    assert.equal(await names(), 'copy/c new/a new/b old/c')
    assert.equal(await moveFrom('rename', 'new/', 'old/c'), '')
    assert.equal(await names(), 'copy/c new/a new/b new/c')
    await client.kv.delete('big/', { prefix: true })
  })

  await t.test('a change is marked as partial if a filter leaves out some of its keys', async () => {
    await write({ 'half/old/k': 'v' })
    await apply(client, { case: 'rename', value: { from: 'half/old/', to: 'half/new/', prefix: true } })
    // A defragmentation flushes the rows, so that they are read from the engine.
    await client.maintenance.defragment()
    const filters = [{ prefix: 'half/' }, { prefix: 'half/old/' }, { prefix: 'half/new/' }, { deletesOnly: true }]
    const lists = await Promise.all(filters.map((filter) => client.call(methods.changes, filter)))
    assert.deepEqual(
      lists.map(({ revisions }) => revisions[0]?.partial),
      [false, true, true, true],
    )
  })

  await t.test('keelsonctl history --prefix lists every key of a deletion, and reads all pages', async () => {
    const keys = Array.from({ length: 210 }, (_, i) => `gone/${i}`).sort()
    await Promise.all(keys.map((key) => client.kv.put(key, '')))
    const { revision } = (await client.kv.delete('gone/', { prefix: true })).header
    await client.kv.put('gone/0', '')
    await client.kv.delete('gone/0')
    const list = async (...flags: string[]) =>
      (await ctl('history', '--prefix', 'gone/', ...flags)).stdout.trimEnd().split('\n')
    assert.deepEqual(
      (await list('--deletes', '--authors=false')).map((line) => line.replace(/\t\S+Z/, '')),
      [`${revision + 2}\tDELETE\tgone/0`, ...keys.map((key) => `${revision}\tDELETE\t${key}`)],
    )
    const changes = (await list('--limit=205', '-w', 'json')).map((line) => JSON.parse(line))
    assert.deepEqual([changes.length, changes.at(-1).mod_revision], [210 + 204, revision - 202])
  })

  await t.test('keelsonctl: search, weigh, history, revert', async () => {
    const first = await write({ 'c/k': 'red\x1b[0m\u202e\n' })
    assert.equal((await ctl('search', '-i', 'RED', '--under=c/')).stdout, 'c/k\tred\\x1b[0m\\u202e\\x0a\n')
    assert.match((await ctlProcess('weigh', '--sort-by=keys')).stdout, /Prefix\n +3000 .* r\/\n/)
    await client.kv.delete('c/k')
    assert.match(
      (await ctlProcess('history', 'c/k')).stdout,
      new RegExp(`^${first + 1}\t\\S+Z\tDELETE\n${first}\t\\S+Z\tPUT\tred[^\t]*\n$`),
    )
    assert.equal((await ctl('revert', '', '--to-revision=1')).status, 128)
    assert.equal((await ctl('revert', 'c/', `--to-revision=${first}`, '--digest=')).status, 128)
    const dry = await ctl('revert', 'c/', `--to-revision=${first}`, '--dry-run')
    assert.match(dry.stdout, /^CREATE\tc\/k\nDry run: 1 to change/)
    assert.deepEqual(await read('c/'), {})
    await ctl('revert', 'c/', `--to-revision=${first}`, ...dry.stdout.trim().split(' ').slice(-2))
    assert.deepEqual(await read('c/'), { 'c/k': 'red\x1b[0m\u202e\n' })
  })

  await t.test(
    'keelsonctl: a revert that exceeds one request runs in batches, and resumes',
    {
      skip: fullFormOnly,
    },
    async () => {
      const pods = Object.fromEntries(
        Array.from({ length: 40 }, (_, i) => [`pods/${i + 10}`, String(i).repeat(50_000)]),
      )
      for (const [key, value] of Object.entries(pods)) await client.kv.put(key, value)
      const revision = await write({ 'pods/11-kept': 'v', 'pods/48-kept': 'v' })
      const wanted = await read('pods/')
      for (const key of Object.keys(pods)) await client.kv.delete(key)
      const command = ['revert', 'pods/', `--to-revision=${revision}`]
      const dry = await ctl(...command, '--dry-run')
      assert.match(dry.stdout, /Dry run: 40 to change, 2 unchanged/)
      assert.match(dry.stderr, /needs 4 transactions/)
      // An interruption after the first batch.
      const value = { key: 'pods/', prefix: true, revision }
      const { changes } = await apply(client, { case: 'revert', value: { ...value, batched: true } })
      const stale = await ctl(...command, ...dry.stdout.trim().split(' ').slice(-2))
      assert.match(stale.stderr, /changed since the preview, and nothing was written/)
      await assert.rejects(apply(client, { case: 'revert', value }), /too large for one/)
      const resumed = await ctl(...command)
      assert.match(resumed.stderr, /in 2 transactions. If this is interrupted, run the same command again/)
      assert.match(resumed.stdout, new RegExp(`^${40 - changes.length} changed, ${2 + changes.length} unchanged`, 'm'))
      assert.deepEqual(await read('pods/'), wanted)
      await client.kv.delete('pods/', { prefix: true })
    },
  )

  await t.test('a revert names a value that no transaction can hold, and restores the other keys', async () => {
    // A transaction has the key twice.
    const large = 'huge/b'.padEnd(250, 'b')
    await write({ 'huge/a': 'v', 'huge/c': 'v' })
    const { header } = await client.kv.put(large, Buffer.alloc(1.5 * 1024 * 1024 - 400))
    await client.kv.delete('huge/', { prefix: true })
    const { stderr } = await ctl('revert', 'huge/', `--to-revision=${header.revision}`)
    assert.match(stderr, /"huge\/b+" is too large for a transaction: put its old value back/)
    assert.deepEqual(await read('huge/'), { 'huge/a': 'v', 'huge/c': 'v' })
  })

  await t.test('weigh ranks prefixes by bytes plus history', async () => {
    await write({ 'w/still/k': 'x'.repeat(3000) })
    for (const letter of 'abcd') await write({ 'w/busy/k': letter.repeat(1000) })
    assert.match((await ctl('weigh', 'w/')).stdout, /KiB .* w\/busy\/\n.* w\/still\/\n/)
    assert.match((await ctl('weigh', 'w/', '--sort-by=bytes')).stdout, /w\/still\/\n.* w\/busy\/\n/)
  })

  await t.test('a deletion is found among other changes, and undone without touching later writes', async () => {
    await write({ 'u/shop/a1': 'v', 'u/shop/a2': 'v', 'u/shop/b': 'v', 'u/other': 'old' })
    const { revision } = (await client.kv.delete('u/shop/', { prefix: true })).header
    await write({ 'u/shop/later': 'v', 'u/other': 'new' })
    const { revisions } = await client.call(methods.changes, { prefix: 'u/', deletesOnly: true })
    assert.deepEqual(
      revisions.map((change) => [change.revision, change.count, change.commonPrefix, change.partial]),
      [[revision, 3, 'u/shop/', false]],
    )
    await apply(client, { case: 'revert', value: { key: 'u/', prefix: true, revision: revision - 1, undo: true } })
    assert.deepEqual(Object.values(await read('u/')), ['new', 'v', 'v', 'v', 'v'])
  })

  await t.test('keelsonctl: a revert first names the later writes and the renamed keys that it discards', async () => {
    const revision = await write({ 'lost/v1/a': '1' })
    await apply(client, { case: 'rename', value: { from: 'lost/v1/', to: 'lost/v2/', prefix: true } })
    await write({ 'lost/v2/b': '2' })
    const { stderr } = await ctl('revert', 'lost/v2/', `--to-revision=${revision}`, '--dry-run')
    assert.match(
      stderr,
      /^Warning: .* under neither name.*"lost\/v2\/a"\.\nWarning: .*later writes.*"lost\/v2\/b"\.\n$/,
    )
  })

  await t.test('keelsonctl: an export is imported byte for byte, and a malformed file changes nothing', async () => {
    await using files = await temporaryDirectory()
    const importFile = async (name: string, content: string, ...flags: string[]) => {
      await writeFile(join(files.path, name), content)
      return ctlProcess('import', join(files.path, name), ...flags)
    }
    const pairs = Object.fromEntries(Array.from({ length: 600 }, (_, i) => [`out/${i}`, `\0é${i}`]))
    const revision = await write(pairs)
    await write({ 'out/599': 'later' })
    const { stdout } = await ctl('export', 'out/', '--format=yaml', `--rev=${revision}`)
    assert.match(
      (await importFile('a.yaml', stdout, '--dry-run')).stdout,
      /^UPDATE\tout\/599\nDry run: 1 to change, 599 /,
    )
    assert.equal((await read('out/599'))['out/599'], 'later')
    await importFile('a.yaml', stdout)
    assert.deepEqual(await read('out/'), pairs)
    const rejected = await importFile('b.json', '{"a": "1",\n"b": }', '--prefix=in/')
    assert.equal(rejected.status, 3)
    assert.match(rejected.stderr, /b\.json: Line 2, column 6: not valid JSON/)
    await importFile('c.yaml', 'db:\n  host: h', '--prefix=in/', '--flatten')
    assert.deepEqual(await read('in/'), { 'in/db/host': 'h' })
  })

  await t.test(
    'keelsonctl: an import with an oversized value names its key and the flag, and writes nothing',
    { skip: fullFormOnly },
    async () => {
      await using files = await temporaryDirectory()
      const path = join(files.path, 'keys.json')
      // The limits of the member's plan, of this client, and of the member's gRPC server.
      const cases = [[1_600_000], [2_200_000], [2_200_000, '--max-request-bytes=3000000']] as const
      for (const [bytes, ...flags] of cases) {
        await writeFile(path, JSON.stringify({ 'over/a': 'v', 'over/logo': 'x'.repeat(bytes), 'over/z': 'v' }))
        const { status, stderr } = await ctlProcess('import', path, ...flags)
        assert.match(
          stderr,
          /cannot import the key "over\/logo", whose value has [\d.]+ MiB.*raise --max-request-bytes/,
        )
        assert.equal(status, 1)
      }
      await writeFile(path, JSON.stringify({ 'over/a': 'x'.repeat(900_000), 'over/b': 'x'.repeat(1_000_000) }))
      const { stderr } = await ctlProcess('import', path, '--max-request-bytes=9000000')
      assert.match(stderr, /batch of 2 keys.*Pass the members' --max-request-bytes.*largest key is "over\/b"/)
      assert.deepEqual(await read('over/'), {})
    },
  )

  await t.test('a lock that had to wait was acquired when its predecessor was deleted', async () => {
    const claim = async (leaseId: bigint) =>
      (await client.kv.put(`queue/${leaseId.toString(16)}`, '', { leaseId })).header.revision
    const acquired = async () => (await client.call(methods.locks, { prefix: 'queue/' })).locks[0]?.acquiredRevision
    const first = (await client.leases.grant(3600)).id
    const second = (await client.leases.grant(3600)).id
    const created = await claim(first)
    await claim(second)
    assert.equal(await acquired(), created)
    const { header } = await client.kv.delete(`queue/${first.toString(16)}`)
    assert.equal(await acquired(), header.revision)
    await claim(first)
    assert.equal(await acquired(), header.revision)
    for (const id of [first, second]) await client.leases.revoke(id)
  })

  await t.test('a claim waits for every older key below the name of its lock', async () => {
    const { id: leaseId } = await client.leases.grant(3600)
    const [nested = '', outer = ''] = ['nest/jobs/nightly', 'nest/jobs'].map(
      (name) => `${name}/${leaseId.toString(16)}`,
    )
    for (const key of ['nest/jobs/plain', nested, outer])
      await client.kv.put(key, '', key.endsWith('plain') ? {} : { leaseId })
    const find = async () =>
      (await client.call(methods.locks, { prefix: 'nest/' })).locks.find(({ name }) => name === 'nest/jobs')
    assert.equal((await find())?.blockedBy, 'nest/jobs/plain')
    await client.kv.delete('nest/jobs/plain')
    assert.equal((await find())?.blockedBy, nested)
    const { header } = await client.kv.delete(nested)
    assert.partialDeepStrictEqual(await find(), { blockedBy: '', acquiredRevision: header.revision })
    await client.leases.revoke(leaseId)
  })

  await t.test('keelsonctl: reverting a key does not implicitly revert keys that it is a prefix of', async () => {
    const to = `--to-revision=${await write({ 'near/app': 'old' })}`
    await write({ 'near/app': 'new', 'near/apple': 'new' })
    assert.match((await ctl('revert', 'near/app', to)).stderr, /also a prefix of near\/apple: add --exact/)
    await ctl('revert', 'near/app', to, '--exact')
    assert.deepEqual(await read('near/'), { 'near/app': 'old', 'near/apple': 'new' })
  })

  await t.test('keelsonctl: the weigh table shows the revision from which writes were counted', async () => {
    const revision = await write({ 'near/app': 'last' })
    await client.kv.compact(revision)
    assert.match((await ctl('weigh', '-w', 'table')).stdout, new RegExp(`WRITES AFTER REVISION ${revision} `))
  })

  await t.test('search: unsupported grep or Go syntax is rejected, except in a plain text search', async () => {
    for (const pattern of ['[[:digit:]]', '\\Aa', '\\p{L}']) {
      await assert.rejects(search(client, { pattern, regex: true }), /is not supported/)
      assert.deepEqual(await search(client, { pattern }), [])
    }
  })

  await t.test('a user can search only readable keys and edit only writable keys', async () => {
    await write({ 'ann/k': 'secret', 'bob/k': 'secret', 'bob/open': 'v' })
    await enableTestAuth(server.endpoint)
    await using root = new Client({ ...options, credentials: rootLogin })
    await root.auth.grantPermission('r', 'read', 'bob/open')
    await using ann = new Client({ ...options, credentials: annLogin })
    assert.deepEqual(await search(ann, { pattern: 'secret' }), ['ann/k:secret'])
    assert.deepEqual(
      (await ann.call(methods.tree, {})).entries.map(({ key, keys }) => `${key}${keys}`),
      ['ann/1', 'bob/1'],
    )
    assert.equal((await ann.call(methods.weigh, {})).total?.keys, 2)
    assert.deepEqual((await ann.call(methods.locks, {})).locks, [])
    await assert.rejects(ann.call(methods.history, { key: 'bob/k' }), /permission denied/)
    const reading: readonly Edit[] = [
      importOf({ 'bob/k': 'v' }),
      { case: 'copy', value: { from: 'bob/k', to: 'ann/c' } },
      { case: 'copy', value: { from: 'ann/k', to: 'bob/k' } },
      { case: 'revert', value: { key: 'bob/', prefix: true, revision: 1 } },
    ]
    for (const edit of reading) await assert.rejects(ann.call(methods.preview, { edit }), /permission denied/)
    await assert.rejects(apply(ann, importOf({ 'bob/open': 'mine' })), /permission denied/)
    assert.equal((await apply(ann, { case: 'copy', value: { from: 'bob/open', to: 'ann/c' } })).changes.length, 1)
  })

  assert.deepEqual(
    server.lines.filter(({ level }) => level === 'error'),
    [],
  )
})
