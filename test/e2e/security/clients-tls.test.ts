/**
 * Third-party gRPC clients over TLS and mutual TLS: calls, streams and errors. `tls.test.ts` covers etcdctl, a Go
 * client, and grpc-js.
 */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { createFileRegistry, type DescService, fromBinary } from '@bufbuild/protobuf'
import { FileDescriptorProtoSchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt'
import { Code, ConnectError, createClient, type Transport } from '@connectrpc/connect'
import { createGrpcTransport } from '@connectrpc/connect-node'
import { createChannel, createClient as createNiceClient } from 'nice-grpc'
import { fileDescriptors } from '../../../src/generated/descriptors.ts'
import { KvService } from '../../../src/generated/etcdserverpb/kv.ts'
import { WatchService } from '../../../src/generated/etcdserverpb/watch.ts'
import type { ServiceDefinition } from '../../../src/generated/runtime/service.ts'
import { type Pair, replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { loopbackTls } from '../../support/client.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

interface Secured extends AsyncDisposable {
  readonly endpoint: string
  readonly ca: string
  /** The client certificate, or undefined if none is required. */
  readonly own: Pair | undefined
}

async function serving(kind: string): Promise<Secured> {
  const directory = await temporaryDirectory()
  const { path } = directory
  const authority = new TestCa('authority')
  const { cert, key } = await writePair(path, 'server', authority.issue({ hosts: ['127.0.0.1'] }))
  const ca = await replaceFile(join(path, 'ca.pem'), authority.cert)
  const asks = kind === 'mutual TLS' ? ['--client-cert-auth', `--trusted-ca-file=${ca}`] : []
  const url = 'https://127.0.0.1:0'
  const server = await KeelsonProcess.start({
    dataDir: join(path, 'data'),
    args: [
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--cert-file=${cert}`,
      `--key-file=${key}`,
      ...asks,
    ],
  })
  return {
    endpoint: server.endpoint,
    ca: authority.cert,
    own: kind === 'mutual TLS' ? authority.issue({ cn: 'client' }) : undefined,
    async [Symbol.asyncDispose]() {
      await server[Symbol.asyncDispose]()
      await directory[Symbol.asyncDispose]()
    },
  }
}

/** Converts our service definition to nice-grpc's format. */
function niceDefinition({ methods }: ServiceDefinition) {
  const rows = Object.entries(methods).map(([key, { path, requestStream, responseStream, request, response }]) => {
    const coding = {
      requestSerialize: request.encode,
      requestDeserialize: request.decode,
      responseSerialize: response.encode,
      responseDeserialize: response.decode,
    }
    return [key, { path, requestStream, responseStream, ...coding, options: {} }] as const
  })
  return Object.fromEntries(rows)
}

/** Builds connect's service description from the descriptors that reflection serves. */
function described(name: string): DescService {
  const file = Object.values(fileDescriptors).map((text) =>
    fromBinary(FileDescriptorProtoSchema, Buffer.from(text, 'base64')),
  )
  const registry = createFileRegistry({ $typeName: FileDescriptorSetSchema.typeName, file })
  const service = registry.getService(name)
  assert.ok(service !== undefined, name)
  return service
}

for (const kind of ['TLS', 'mutual TLS']) {
  test(`nice-grpc works over ${kind}`, { skip: kind !== 'TLS' && fullFormOnly }, async () => {
    await using server = await serving(kind)
    const trust = loopbackTls(server.ca, server.own)
    const channel = createChannel(`https://${server.endpoint}`, trust)
    try {
      const kv = createNiceClient(niceDefinition(KvService), channel) as unknown as Record<
        string,
        (request: object) => Promise<{ count: number; header: { revision: number } }>
      >
      const watch = createNiceClient(niceDefinition(WatchService), channel) as unknown as Record<
        string,
        (requests: AsyncIterable<object>) => AsyncIterable<{ created: boolean; events: { kv: { key: string } }[] }>
      >
      assert.equal((await kv['put']?.({ key: 'a', value: Buffer.from('1') }))?.header.revision, 2)
      assert.equal((await kv['range']?.({ key: 'a' }))?.count, 1)
      await assert.rejects(async () => kv['put']?.({ key: '' }), /INVALID_ARGUMENT: etcdserver: key is not provided/)
      const requests = async function* (): AsyncGenerator<object> {
        yield { requestUnion: { case: 'createRequest', value: { key: 'a', startRevision: 1 } } }
      }
      const seen: string[] = []
      for await (const { created, events } of watch['watch']?.(requests()) ?? []) {
        seen.push(created ? 'created' : (events[0]?.kv.key ?? ''))
        if (seen.length === 2) break
      }
      assert.deepEqual(seen, ['created', 'a'])
    } finally {
      channel.close()
    }
  })

  test(`connect through ${kind}`, { skip: kind !== 'mutual TLS' && fullFormOnly }, async () => {
    await using server = await serving(kind)
    const transport: Transport = createGrpcTransport({
      baseUrl: `https://${server.endpoint}`,
      nodeOptions: {
        ca: server.ca,
        ...(server.own === undefined ? {} : { cert: server.own.cert, key: server.own.key }),
      },
    })
    const key = Buffer.from('a')
    // Without generated types, messages are plain objects.
    type Calls = Record<string, (request: object) => Promise<Record<string, unknown>>>
    type Streams = Record<string, (requests: AsyncIterable<object>) => AsyncIterable<Record<string, unknown>>>
    const kv = createClient(described('etcdserverpb.KV'), transport) as unknown as Calls
    const watch = createClient(described('etcdserverpb.Watch'), transport) as unknown as Streams
    await kv['put']?.({ key, value: Buffer.from('1') })
    assert.equal(Number((await kv['range']?.({ key }))?.['count']), 1)
    await assert.rejects(
      async () => kv['put']?.({}),
      (error) =>
        error instanceof ConnectError && error.code === Code.InvalidArgument && /key is not/.test(error.message),
    )
    const requests = async function* (): AsyncGenerator<object> {
      yield { requestUnion: { case: 'createRequest', value: { key, startRevision: 1n } } }
    }
    const seen: unknown[] = []
    for await (const { created, events } of watch['watch']?.(requests()) ?? []) {
      seen.push(created === true ? 'created' : (events as unknown[]).length)
      if (seen.length === 2) break
    }
    assert.deepEqual(seen, ['created', 1])
  })
}

test('a client without a certificate is rejected when one is required', { skip: fullFormOnly }, async () => {
  await using server = await serving('mutual TLS')
  const transport = createGrpcTransport({ baseUrl: `https://${server.endpoint}`, nodeOptions: { ca: server.ca } })
  const kv = createClient(described('etcdserverpb.KV'), transport) as unknown as Record<
    string,
    (r: object) => Promise<object>
  >
  await assert.rejects(
    async () => kv['range']?.({ key: Buffer.from('a') }),
    (error) => error instanceof ConnectError && error.code !== Code.InvalidArgument,
  )
})
