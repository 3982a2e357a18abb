/**
 * Generates hostile calls: well-formed messages with extreme values, the same with mutated bytes, and random bytes.
 * Every call must finish with a response or a meaningful status.
 */
import assert from 'node:assert/strict'
import * as grpc from '@grpc/grpc-js'
import * as fc from 'fast-check'
import { Code } from '../../src/rules/errors.ts'
import { type FuzzedMethod, fuzzedMethods } from '../support/rpc/rpc-messages.ts'

/** A method and the encoded messages to send to it. */
export interface FuzzedCall {
  readonly path: string
  readonly streams: { readonly request: boolean; readonly response: boolean }
  readonly waits: boolean
  /** True if the messages are well-formed. Otherwise they may be undecodable. */
  readonly shaped: boolean
  readonly messages: readonly Buffer[]
  /** If true the client half-closes the stream. Otherwise it cancels. */
  readonly halfCloses: boolean
}

/** Deadline for methods that must respond. */
const responseTimeoutMs = 30_000
/** How long a call that may block forever runs before it is canceled. */
const cancelAfterMs = 40
/** The acceptable status codes. `Internal` is allowed only for undecodable messages. */
const acceptableCodes = new Set<number>(Object.values(Code).filter((code) => code !== Code.Internal))

export function fuzzedCall(): fc.Arbitrary<FuzzedCall> {
  return fc.oneof(...fuzzedMethods.map((row) => ({ weight: row.weight ?? 2, arbitrary: callOf(row) })))
}

function callOf({ method, message, waits = false }: FuzzedMethod): fc.Arbitrary<FuzzedCall> {
  const encode = (value: unknown): Buffer => (method.request as { encode(value: unknown): Buffer }).encode(value)
  const shaped = fc.array(message.map(encode), { minLength: 1, maxLength: method.requestStream ? 6 : 1 })
  const damaged = fc
    .tuple(message.map(encode), fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 4 }))
    .map(([bytes, changes]) => {
      const copy = Buffer.from(bytes)
      for (const [at, byte] of changes) if (copy.length > 0) copy[at % copy.length] = byte
      return [copy]
    })
  const noise = fc.uint8Array({ maxLength: 60 }).map((bytes) => [Buffer.from(bytes)])
  const make = (kind: 'shaped' | 'other') => (messages: readonly Buffer[]) => (halfCloses: boolean) => ({
    path: method.path,
    streams: { request: method.requestStream, response: method.responseStream },
    waits,
    shaped: kind === 'shaped',
    messages,
    halfCloses,
  })
  const sent = fc.oneof(
    { weight: 6, arbitrary: shaped.map(make('shaped')) },
    { weight: 1, arbitrary: damaged.map(make('other')) },
    { weight: 1, arbitrary: noise.map(make('other')) },
  )
  return fc.tuple(sent, fc.boolean()).map(([finish, halfCloses]) => finish(halfCloses))
}

/** Makes the call. Rejects if its outcome is unacceptable. */
export async function doCall(client: grpc.Client, call: FuzzedCall): Promise<void> {
  const { code, details } = await statusOf(client, call)
  const unread = code === Code.Internal && details === 'grpc: error unmarshalling request' && !call.shaped
  const what = `${call.path} ended with ${code} ${details}; sent ${call.messages.map((m) => m.toString('hex')).join(' ')}`
  assert.ok(unread || acceptableCodes.has(code), what)
  // This is the client's own timeout. A server that times out waiting for a quorum uses a different message.
  assert.ok(call.waits || !/^Deadline exceeded after/.test(details), what)
  // These messages can only come from a bug in our code.
  assert.ok(!/undefined|TypeError|RangeError|is not a function|Cannot /.test(details), what)
}

function statusOf(client: grpc.Client, call: FuzzedCall): Promise<{ code: number; details: string }> {
  const same = (bytes: Buffer): Buffer => bytes
  const metadata = new grpc.Metadata()
  const options = { deadline: Date.now() + (call.waits && !call.streams.request ? cancelAfterMs : responseTimeoutMs) }
  return new Promise((resolve) => {
    const [first = Buffer.alloc(0)] = call.messages
    if (!call.streams.request && !call.streams.response) {
      client.makeUnaryRequest(call.path, same, same, first, metadata, options, (error) =>
        resolve(error ?? { code: 0, details: '' }),
      )
      return
    }
    const listen = (stream: grpc.ClientReadableStream<Buffer>): void => {
      stream.on('data', () => undefined)
      stream.on('error', () => undefined) // the status event carries the same error
      stream.on('status', resolve)
    }
    if (!call.streams.request) {
      listen(client.makeServerStreamRequest(call.path, same, same, first, metadata, options))
      return
    }
    const stream = client.makeBidiStreamRequest(call.path, same, same, metadata, options)
    listen(stream)
    for (const message of call.messages) stream.write(message)
    if (call.halfCloses) stream.end()
    // A watch survives the half-close, and an open stream waits for more messages.
    setTimeout(() => stream.cancel(), cancelAfterMs)
  })
}
