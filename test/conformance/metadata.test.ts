/** Transport behaviour: metadata, headers, limits and unknown methods. */
import assert from 'node:assert/strict'
import { connect } from 'node:http2'
import * as grpc from '@grpc/grpc-js'
import { Code } from '../../src/rules/errors.ts'
import type { TestClient } from '../support/client.ts'
import { assertRpcError, methods, revisionOf, section } from './harness.ts'

/** Makes one unary call with raw bytes. */
function raw(client: TestClient, path: string, bytes: Buffer): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    client.grpc.makeUnaryRequest(
      path,
      (message: Buffer) => message,
      (message: Buffer) => message,
      bytes,
      new grpc.Metadata(),
      { deadline: Date.now() + 30_000 },
      (error, answer) => (error === null ? resolve(answer ?? Buffer.alloc(0)) : reject(error)),
    )
  })
}

section('4.1 Metadata', {}, (behaviour) => {
  behaviour('a request with hasleader is served while there is a leader', async ({ client, prefix }) => {
    for (const hasleader of ['true', 'false', 'x']) {
      await client.call(methods.range, { key: prefix() }, { metadata: { hasleader } })
    }
  })

  behaviour('a token is ignored while auth is disabled', async ({ client, prefix }) => {
    await client.call(methods.range, { key: prefix() }, { metadata: { token: 'junk' } })
    await client.call(methods.range, { key: prefix() }, { metadata: { authorization: 'Bearer junk' } })
  })

  behaviour('the client API version is accepted as sent', async ({ client, prefix }) => {
    await client.call(methods.range, { key: prefix() }, { metadata: { 'client-api-version': '9.9' } })
  })
})

section('4.3 Headers', {}, (behaviour) => {
  behaviour('headers carry the member, cluster, term and revision', async ({ client, prefix }) => {
    const { header } = await client.put(prefix(), 'x')
    const { header: own } = await client.call(methods.status, {})
    assert.deepEqual([header?.clusterId, header?.memberId], [own?.clusterId, own?.memberId])
    assert.ok((header?.raftTerm ?? 0) >= 1 && (header?.clusterId ?? 0n) !== 0n)
  })

  behaviour('lease, alarm and hash headers carry the current revision', async ({ client, prefix }) => {
    const now = revisionOf(await client.put(prefix(), 'x'))
    const granted = await client.call(methods.leaseGrant, { ttl: 60 })
    const headers = [
      granted,
      await client.call(methods.leaseTimeToLive, { id: granted.id }),
      await client.call(methods.leaseLeases, {}),
      await client.call(methods.leaseRevoke, { id: granted.id }),
      await client.call(methods.alarm, {}),
      await client.call(methods.hash, {}),
      await client.call(methods.authStatus, {}),
    ]
    for (const answer of headers) assert.equal(revisionOf(answer), now)
  })
})

section('1.0 Transport', {}, (behaviour) => {
  behaviour('an unknown method or service is rejected', async ({ client }) => {
    const nothing = Buffer.alloc(0)
    await assertRpcError(
      raw(client, '/etcdserverpb.KV/Nope', nothing),
      Code.Unimplemented,
      'unknown method Nope for service etcdserverpb.KV',
    )
    await assertRpcError(raw(client, '/nope.KV/Put', nothing), Code.Unimplemented, 'unknown service nope.KV')
  })

  behaviour('a malformed message is rejected', async ({ client }) => {
    await assert.rejects(raw(client, methods.put.path, Buffer.from('ffffffff', 'hex')), { code: Code.Internal })
  })

  behaviour('a message too large for the transport is rejected', async ({ client, prefix }) => {
    const call = client.put(prefix(), Buffer.alloc(2_200_000))
    await assert.rejects(call, (error: grpc.ServiceError) => {
      assert.equal(error.code, Code.ResourceExhausted)
      assert.match(error.details, /^grpc: received message larger than max \(\d+ vs\. 2097152\)$/)
      return true
    })
  })

  behaviour('a request too large for the Raft log is rejected', async ({ client, prefix }) => {
    const call = client.put(prefix(), Buffer.alloc(1_600_000))
    await assertRpcError(call, Code.InvalidArgument, 'etcdserver: request is too large')
    await client.put(prefix(), Buffer.alloc(1_570_000))
  })

  behaviour('an expired deadline fails the call', async ({ client }) => {
    const call = client.call(methods.status, {}, { deadlineMs: -1 })
    await assert.rejects(call, { code: Code.DeadlineExceeded })
  })

  behaviour('an HTTP/2 request that is not gRPC', async ({ endpoint }) => {
    const session = connect(`http://${endpoint}`)
    const request = session.request({ ':path': '/health' })
    const headers = await new Promise<Record<string, unknown>>((resolve, reject) => {
      request.on('response', resolve)
      request.on('error', reject)
    })
    session.destroy()
    assert.deepEqual(
      [headers[':status'], headers['grpc-status'], headers['grpc-message']],
      [415, '3', 'invalid gRPC request content-type ""'],
    )
  })
})

section('1.10 Health', {}, (behaviour) => {
  behaviour('the health check reports serving, and knows one service', async ({ client }) => {
    assert.equal((await client.call(methods.healthCheck, {})).status, 1)
    await assertRpcError(client.call(methods.healthCheck, { service: 'x' }), Code.NotFound, 'unknown service')
  })

  behaviour('a health watch sends the current status immediately', async ({ client }) => {
    const first = async (service: string): Promise<number | undefined> => {
      const stream = client.serverStream(methods.healthWatch, { service })
      stream.on('error', () => undefined) // cancelled below
      for await (const { status } of stream) {
        stream.cancel()
        return status
      }
      return undefined
    }
    assert.equal(await first(''), 1)
    assert.equal(await first('x'), 3, 'SERVICE_UNKNOWN')
  })
})
