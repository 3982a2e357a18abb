import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { crc32 } from 'node:zlib'
import { S3Store } from './s3-store.ts'
import { defaultStoreFlags } from './snapshot-store.ts'

/** Accepts objects and parts as a bucket with Object Lock does: only with a correct checksum. */
const objects = new Map<string, Buffer[]>()
const checks: string[] = []
const server = createServer(async (request, answer) => {
  const url = new URL(request.url ?? '', 'http://service')
  const body = await buffer(request)
  const xml = (text: string, code = 200): void => {
    answer.writeHead(code, { 'content-type': 'application/xml', etag: '"1"' }).end(text)
  }
  const parts = objects.get(url.pathname) ?? []
  objects.set(url.pathname, parts)
  if (url.searchParams.has('uploads')) return xml('<R><UploadId>1</UploadId></R>')
  if (request.method !== 'PUT') return xml('<R><ETag>"1"</ETag></R>')
  const { 'content-md5': md5, 'x-amz-checksum-crc32': crc } = request.headers
  const kind = md5 === createHash('md5').update(body).digest('base64') ? 'md5' : crc === crcOf(body) ? 'crc32' : 'none'
  checks.push(kind)
  if (kind === 'none') return xml('<Error><Code>InvalidRequest</Code><Message>no checksum</Message></Error>', 400)
  parts.push(body)
  xml('')
})
await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
after(() => server.close())

function crcOf(body: Buffer): string {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(crc32(body))
  return bytes.toString('base64')
}

test('an addressing style from the environment is checked, unless the flag overrides it', async () => {
  const open = (style: 'auto' | 'path') =>
    S3Store.open('s3://a/b', { ...defaultStoreFlags, 's3-addressing-style': style }, { S3_ADDRESSING_STYLE: 'host' })
  await assert.rejects(open('auto'), /S3_ADDRESSING_STYLE is host: want auto, path, virtual/)
  await open('path')
})

const rows = [
  { name: 'one piece', megabytes: 1, environment: {}, want: ['md5'] },
  { name: 'parts', megabytes: 40, environment: {}, want: ['md5', 'md5'] },
  {
    name: "parts use AWS's checksum when it is requested",
    megabytes: 40,
    environment: { AWS_REQUEST_CHECKSUM_CALCULATION: 'WHEN_SUPPORTED' },
    want: ['crc32', 'crc32'],
  },
]
for (const { name, megabytes, environment, want } of rows) {
  test(`every upload to a non-AWS service carries a checksum: ${name}`, async () => {
    const credentials = {
      AWS_ACCESS_KEY_ID: 'tester',
      AWS_SECRET_ACCESS_KEY: 'secret',
      AWS_EC2_METADATA_DISABLED: 'true',
    }
    Object.assign(process.env, credentials, environment)
    const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const flags = { 's3-endpoint': endpoint, 's3-region': '', 's3-addressing-style': 'auto' } as const
    const pieces = async function* () {
      for (let i = 0; i < megabytes; i++) yield Buffer.alloc(1 << 20, i)
    }
    checks.length = 0
    objects.clear()
    await (await S3Store.open('s3://backups/a.db', flags, environment)).write('s3://backups/a.db', pieces())
    assert.deepEqual(checks, want)
    assert.equal(Buffer.concat(objects.get('/backups/a.db') ?? []).length, megabytes << 20)
    for (const variable of Object.keys(environment)) delete process.env[variable]
  })
}
