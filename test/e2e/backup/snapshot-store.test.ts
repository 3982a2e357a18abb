/** `snapshot save`, `status`, `hashkv` and `restore` with S3 objects, and retention with `--keep`. */

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { createServer, request as forward, type RequestListener, type Server } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import {
  CreateBucketCommand,
  GetObjectCommand,
  ListMultipartUploadsCommand,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3'
import { S3Store } from '../../../src/operations/backup/s3-store.ts'
import { TestClient } from '../../support/client.ts'
import type { CommandResult } from '../../support/etcdctl.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import {
  issueCertificate,
  privateHost,
  proxyLogin,
  rootCaPem,
  startProxy,
} from '../../support/kubernetes/fake-api-server.ts'
import { TcpProxy } from '../../support/peer/proxy.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { noS3, S3Server } from '../../support/s3-server.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from '../cli/in-process.ts'

// The SDK's Node version warning is only relevant when updating the SDK.
process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true'
const secret = 'not-to-be-printed'
const credentials = { accessKeyId: 'tester', secretAccessKey: secret }
const folder = await temporaryDirectory()
let keelson: KeelsonProcess
let service: S3Server | undefined
let s3: S3Client

before(async () => {
  keelson = await KeelsonProcess.start({ dataDir: join(folder.path, 'data') })
  if (noS3 !== false) return
  service = await S3Server.start()
  s3 = new S3Client({ endpoint: service.url, region: 'us-east-1', credentials, forcePathStyle: true })
  await s3.send(new CreateBucketCommand({ Bucket: 'backups' }))
})

after(async () => {
  await keelson[Symbol.asyncDispose]()
  await service?.[Symbol.asyncDispose]()
  await folder[Symbol.asyncDispose]()
})

/** Runs with the environment variables that the chart sets. */
async function run(args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<CommandResult> {
  const needsProcess = isFullForm || args.some((word) => word.startsWith('s3:'))
  const ran = await (needsProcess ? runKeelsonctl : runInProcess)(['snapshot', ...args], {
    env: {
      HOME: folder.path,
      KEELSONCTL_ENDPOINTS: keelson.endpoint,
      AWS_ENDPOINT_URL_S3: service?.url ?? '',
      AWS_ACCESS_KEY_ID: credentials.accessKeyId,
      AWS_SECRET_ACCESS_KEY: secret,
      AWS_EC2_METADATA_DISABLED: 'true',
      ...env,
    },
  })
  assert.ok(!(ran.stdout + ran.stderr).includes(secret), 'credentials are never printed')
  return ran
}

async function succeed(args: readonly string[], env?: Readonly<Record<string, string>>): Promise<string> {
  const { status, stdout, stderr } = await run(args, env)
  assert.equal(status, 0, `${args.join(' ')}\n${stderr}`)
  return stdout
}

function put(Key: string, Body: string | Buffer): Promise<unknown> {
  return s3.send(new PutObjectCommand({ Bucket: 'backups', Key, Body }))
}

/** Forwards connections, and breaks one of them when the responses reach `breakAfterBytes`. */
async function breakingProxy(
  target: string,
  breakAfterBytes: number,
): Promise<{ url: string; broken: () => boolean } & AsyncDisposable> {
  let bytes = 0
  const broken = (): boolean => bytes > breakAfterBytes
  const { hostname, port } = new URL(target)
  const proxy = await TcpProxy.start({ host: hostname, port: Number(port) })
  proxy.intercept = (chunk, flow) => {
    flow.deliver(chunk)
    if (flow.direction === 'toTarget' || broken()) return
    bytes += chunk.length
    if (broken()) proxy.breakAll((head) => head === flow.head)
  }
  return { url: `http://127.0.0.1:${proxy.port}`, broken, [Symbol.asyncDispose]: () => proxy.close() }
}

test('--keep: deletes the oldest matching backups after the new one is verified', { skip: fullFormOnly }, async () => {
  const names = ['k-20250101T000000Z.db', 'k-20250102T000000Z.db', 'k-of-somebody-else.db', 'other-20250101T000000Z.db']
  const backups = await temporaryDirectory()
  for (const name of names) await succeed(['save', join(backups.path, name)])
  const pattern = join(backups.path, 'k-{time}.db')
  const failed = await run(['save', pattern, '--keep=2'], {
    KEELSONCTL_ENDPOINTS: 'http://127.0.0.1:1',
    KEELSONCTL_DIAL_TIMEOUT: '1s',
  })
  assert.equal(failed.status, 5, failed.stderr)
  assert.deepEqual((await readdir(backups.path)).sort(), names)
  const told = await succeed(['save', pattern, '--keep=2'])
  const [, name = ''] =
    /^Snapshot saved at (.+)\nServer version 3.7.0\nRead back: SHA-256 \w{64}, revision 1\nDeleted .*\/k-20250101T000000Z.db\n$/.exec(
      told,
    ) ?? []
  assert.match(name, /\/k-2\d{7}T\d{6}Z\.db$/, told)
  assert.deepEqual(
    (await readdir(backups.path)).sort(),
    [...names.slice(1), name.slice(backups.path.length + 1)].sort(),
  )
  await succeed(['status', name])
  await backups[Symbol.asyncDispose]()
})

test('S3: a backup is saved, verified despite a broken connection and restored, and old ones are pruned', {
  skip: noS3,
}, async () => {
  const endpoint = service?.url ?? ''
  using client = new TestClient(keelson.endpoint)
  await succeed(['save', 's3://backups/keelson/20250101T000000Z.db'])
  // Enough data to break the connection, and in the full form for more than one part.
  const keyCount = isFullForm ? 34 : 6
  const lastRevision = keyCount + 1
  for (let i = 0; i < keyCount; i++) await client.put(`k/${i}`, randomBytes(1 << 20))
  await put('keelson/by-hand.db', 'kept')
  await using proxy = await breakingProxy(endpoint, 5 << 20)
  const told = await succeed(['save', 's3://backups/keelson/{time}.db', '--keep=1', `--s3-endpoint=${proxy.url}`])
  assert.ok(proxy.broken())
  const name =
    /^Snapshot saved at (s3:\S+)\n(?:.*\n)*Deleted s3:\/\/backups\/keelson\/20250101T000000Z.db\n$/.exec(told)?.[1] ??
    ''
  assert.match(told, new RegExp(`Read back: SHA-256 \\w{64}, revision ${lastRevision}\\n`))
  const { revision, totalKey } = JSON.parse(await succeed(['status', name, '-w', 'json']))
  assert.deepEqual([revision, totalKey], [lastRevision, keyCount])
  assert.match(await succeed(['hashkv', name]), new RegExp(`^\\d+, ${lastRevision}, -1\\n$`))
  const dataDir = join(folder.path, 'restored')
  await succeed(['restore', name, `--data-dir=${dataDir}`])
  await using restored = await KeelsonProcess.start({ dataDir })
  using other = new TestClient(restored.endpoint)
  const lastKey = `k/${keyCount - 1}`
  assert.deepEqual(await other.get(lastKey), await client.get(lastKey))
})

function openStore(name: string): Promise<S3Store> {
  const environment = { AWS_ENDPOINT_URL: service?.url }
  const flags = { 's3-endpoint': '', 's3-region': '', 's3-addressing-style': 'auto' } as const
  process.env['AWS_ACCESS_KEY_ID'] = credentials.accessKeyId
  process.env['AWS_SECRET_ACCESS_KEY'] = secret
  return S3Store.open(name, flags, environment)
}

test('S3: an upload of more than one part is completed', { skip: noS3 }, async () => {
  const name = 's3://backups/two-parts.db'
  const pieces = async function* () {
    for (let i = 0; i < 33; i++) yield Buffer.alloc(1 << 20)
  }
  const store = await openStore(name)
  await store.write(name, pieces())
  assert.equal(await store.size(name), 33 << 20)
})

test('S3: a failed upload leaves no object and no parts', { skip: noS3 }, async () => {
  const name = 's3://backups/half.db'
  const pieces = async function* () {
    for (let i = 0; i < 40; i++) yield Buffer.alloc(1 << 20)
    throw new Error('the member is gone')
  }
  await assert.rejects((await openStore(name)).write(name, pieces()), /the member is gone/)
  const { Uploads = [] } = await s3.send(new ListMultipartUploadsCommand({ Bucket: 'backups' }))
  assert.deepEqual(Uploads, [])
  await assert.rejects(s3.send(new GetObjectCommand({ Bucket: 'backups', Key: 'half.db' })), /does not exist/)
})

test('S3: a corrupt object is rejected', { skip: fullFormOnly || noS3 }, async () => {
  const path = join(folder.path, 'good.db')
  await succeed(['save', path])
  const bytes = await readFile(path)
  bytes[600] = (bytes[600] ?? 0) ^ 1
  await put('damaged.db', bytes)
  const dataDir = join(folder.path, 'never')
  const ran = await run(['restore', 's3://backups/damaged.db', `--data-dir=${dataDir}`])
  assert.equal(ran.status, 1)
  assert.match(ran.stderr, /the snapshot file is damaged/)
  await assert.rejects(readdir(dataDir), { code: 'ENOENT' })
})

test('S3: failures report their cause', { skip: fullFormOnly || noS3 }, async () => {
  const name = 's3://backups/x.db'
  const nobody = { AWS_ACCESS_KEY_ID: '', AWS_SECRET_ACCESS_KEY: '' }
  const nowhere = { AWS_ENDPOINT_URL_S3: 'http://127.0.0.1:1' }
  const rows = [
    {
      words: ['save', 's3://none/x.db'],
      status: 5,
      why: /could not save s3:\/\/none\/x\.db: S3 returned NoSuchBucket: /,
    },
    {
      words: ['status', 's3://backups/none'],
      status: 1,
      why: /cannot read s3:\/\/backups\/none: S3 returned NoSuchKey: /,
    },
    { words: ['save', name], env: nobody, status: 5, why: /no credentials for S3: set AWS_ACCESS_KEY_ID/ },
    { words: ['save', name], env: nowhere, status: 5, why: /cannot reach S3: .*ECONNREFUSED/ },
  ]
  await Promise.all(
    rows.map(async ({ words, env, status, why }) => {
      const ran = await run([...words, '--debug'], env)
      assert.match(ran.stderr, why)
      assert.equal(ran.status, status)
    }),
  )
})

/** Returns the port of a server that passes each request to the S3 service, as a plain proxy or a TLS gateway does. */
async function startRelay(t: TestContext, create: (listener: RequestListener) => Server): Promise<number> {
  const relay = create((request, response) => {
    const { pathname, search } = new URL(request.url ?? '', 'http://relay')
    const options = { method: request.method, headers: { ...request.headers, host: new URL(service?.url ?? '').host } }
    const upstream = forward(`${service?.url}${pathname}${search}`, options, (reply) => {
      reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers))
    })
    request.pipe(upstream)
  })
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  t.after(() => relay.close().closeAllConnections())
  return (relay.address() as AddressInfo).port
}

for (const scheme of ['http', 'https', 'socks5'] as const) {
  const skip = fullFormOnly || noS3
  test(`a snapshot is saved through the ${scheme} proxy in HTTPS_PROXY, whose rejection is named`, {
    skip,
  }, async (t) => {
    const port = await startProxy(
      t,
      scheme,
      await startRelay(t, (serve) => createSecureServer(issueCertificate(), serve)),
    )
    const ca = join(folder.path, 'ca.crt')
    await writeFile(ca, rootCaPem)
    const env = {
      AWS_ENDPOINT_URL_S3: `https://${privateHost}`,
      NODE_EXTRA_CA_CERTS: ca,
      SSL_CERT_FILE: ca,
      AWS_MAX_ATTEMPTS: '1',
    }
    const through = (login: string) => ({ ...env, HTTPS_PROXY: `${scheme}://${login}@127.0.0.1:${port}` })
    await succeed(['save', `s3://backups/${scheme}-proxy.db`], through(proxyLogin))
    const { stderr } = await run(['status', `s3://backups/${scheme}-proxy.db`], through(`me:${secret}`))
    assert.match(stderr, /through the proxy 127.0.0.1:\d+: (it responded with 407|Socks5 Authentication failed)/)
  })
}

test('a plain endpoint uses HTTP_PROXY, and a local one no proxy', { skip: noS3 || fullFormOnly }, async (t) => {
  const HTTP_PROXY = `127.0.0.1:${await startRelay(t, createServer)}`
  await succeed(['save', 's3://backups/plain-proxy.db'], { HTTP_PROXY, AWS_ENDPOINT_URL_S3: `http://${privateHost}` })
  await succeed(['status', 's3://backups/plain-proxy.db'], { HTTP_PROXY: 'ftp://unusable' })
})

for (const status of [403, 407, 502]) {
  test(`a proxy's own page with the status ${status} is reported as such`, { skip: fullFormOnly }, async (t) => {
    const page: RequestListener = (_, response) =>
      response.writeHead(status, { 'content-type': 'text/html' }).end('<p><br></p>')
    const HTTP_PROXY = `127.0.0.1:${await startRelay(t, () => createServer(page))}`
    const { stderr } = await run(['status', 's3://backups/a.db'], {
      HTTP_PROXY,
      AWS_ENDPOINT_URL_S3: `http://${privateHost}`,
    })
    assert.match(stderr, RegExp(`through the proxy ${HTTP_PROXY}: it responded with ${status}`))
  })
}
