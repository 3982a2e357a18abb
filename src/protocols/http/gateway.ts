/**
 * The JSON gateway, which exposes the same services over HTTP/1 and JSON, as in `POST /v3/kv/range`. Paths come from
 * the service definitions, messages use the codecs' JSON mapping, and calls are counted like gRPC calls.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { BrokenInvariant, unreachable } from '../../base/assert.ts'
import { countJsonItems } from '../../base/json-items.ts'
import { eagerLists, JsonError, lazyLists } from '../../generated/runtime/codec.ts'
import { parseJson } from '../../generated/runtime/json.ts'
import { Code } from '../../rules/errors.ts'
import { parseTimeout } from '../api/calls/grpc-timeout.ts'
import type { Identity } from '../api/calls/member-port.ts'
import { type Recording, recordedServices } from '../api/calls/recorded.ts'
import {
  failure,
  type HostedMethod,
  type HostedService,
  type Log,
  type Observer,
  type Timers,
} from '../api/calls/service.ts'
import {
  deadlineExceeded,
  type GatewayCallOptions,
  GatewayStream,
  GatewayUnaryCall,
  sendFailure,
} from './gateway-call.ts'
import { WebSocketUpgrader } from './gateway-socket.ts'
import { type GatewayTransport, HttpTransport } from './gateway-transport.ts'
import { JsonSplitter, JsonStreamError, JsonTooLongError } from './json-splitter.ts'
import { chunkedJson, jsonFragments } from './json-text.ts'

export interface GatewayOptions {
  readonly services: readonly HostedService[]
  readonly timers: Timers
  readonly observer: Observer
  readonly log: Log
  /** The maximum size of a message in its protobuf encoding. */
  readonly maxMessageBytes: number
  /** Undefined in a proxy. */
  readonly recording?: Recording | undefined
}

export interface Gateway {
  /** True if the gateway handles this path (`/v3/…`). */
  handlesPath(path: string): boolean
  /** Serves the request, or returns false if the path is not the gateway's. */
  serve(path: string, request: IncomingMessage, response: ServerResponse, identity?: Identity): boolean
  /** Serves a WebSocket upgrade on a path that the gateway handles. */
  upgrade(path: string, request: IncomingMessage, socket: Duplex, head: Buffer): void
}

/** JSON may be this many times as large as protobuf. Base64 adds a third, and names and quotes add the rest. */
const jsonExpansion = 3
/**
 * A message may have one item for this many bytes of JSON. The densest list that a member executes is `{"requestTxn":{}},`, with
 * one item for 9 bytes. `--max-txn-ops` cannot serve as the bound, because nested transactions multiply it.
 */
const bytesPerItemMin = 8
/** A message with no more items than this may be denser, as an unknown field can be. */
const itemsAlwaysAllowed = 500_000
/** Larger responses are converted to JSON incrementally, as the client reads them. */
const largeResponseBytes = 1024 * 1024

export function createGateway(options: GatewayOptions): Gateway {
  const methods = new Map<string, HostedMethod>()
  for (const service of recordedServices(options.services, options.recording)) {
    for (const method of service.methods) for (const path of method.definition.rest) methods.set(path, method)
  }
  const sockets = new WebSocketUpgrader(options.maxMessageBytes * jsonExpansion, options.log)
  const begin = (
    path: string,
    httpMethod: string | undefined,
    transport: GatewayTransport,
    identity?: Identity,
  ): void => {
    const method = methods.get(path)
    if (method === undefined) sendFailure(transport, { code: Code.NotFound, message: 'Not Found' })
    else if (httpMethod !== 'POST') sendFailure(transport, { code: Code.Unimplemented, message: 'Method Not Allowed' })
    else serve(method, options, transport, identity)
  }
  return {
    handlesPath: (path) => normalizeApiPath(path).startsWith('/v3/'),
    serve(path, request, response, identity) {
      const current = normalizeApiPath(path)
      if (!current.startsWith('/v3/')) return false
      begin(current, request.method, new HttpTransport(request, response, options.log), identity)
      return true
    },
    upgrade(path, request, socket, head) {
      // The handshake is a GET, but the call is treated as a POST.
      sockets.accept(request, socket, head, (transport) => begin(normalizeApiPath(path), 'POST', transport))
    },
  }
}

function normalizeApiPath(path: string): string {
  return path.startsWith('/v3beta/') ? path.replace('/v3beta/', '/v3/') : path
}

function serve(
  method: HostedMethod,
  options: GatewayOptions,
  transport: GatewayTransport,
  identity: Identity | undefined,
): void {
  const { definition } = method
  const { observer, timers, log } = options
  const timeout = transport.header('grpc-timeout')
  if (timeout !== undefined && 'error' in parseTimeout(timeout)) {
    sendFailure(transport, { code: Code.InvalidArgument, message: `invalid grpc-timeout: ${timeout}` })
    return
  }
  const startMs = timers.nowMs()
  observer.onStarted(definition.path)
  const callOptions: GatewayCallOptions = {
    timers,
    log,
    identity,
    toText: (message, shape) => {
      const bytes = definition.response.size(message)
      observer.onMessage(definition.path, 'sent', bytes)
      if (shape === 'alone') transport.backlog?.reserve(bytes)
      const isLarge = bytes > largeResponseBytes
      const json = definition.response.toJson(message, isLarge ? lazyLists : eagerLists)
      const shaped = shape === 'result' ? { result: json } : json
      return isLarge ? jsonFragments(shaped) : JSON.stringify(shaped)
    },
    toChunkedText: (chunked) => {
      observer.onMessage(definition.path, 'sent', chunked.bytes)
      return chunkedJson(chunked, (part) => definition.response.toJson(part, lazyLists))
    },
    onEnd: (code, span) => observer.onHandled(definition.path, code, (timers.nowMs() - startMs) / 1000, span),
  }
  const parse = (text: string): unknown => parseRequest(method, options, text)
  switch (method.kind) {
    case 'unary': {
      const call = new GatewayUnaryCall(transport, callOptions)
      const fail = (error: unknown): void => call.fail(error)
      readFirstMessage(transport, options, fail, (text) => {
        if (call.expired) call.fail(deadlineExceeded)
        else method.handle(parse(text), call)
      })
      return
    }
    case 'serverStream': {
      const stream = new GatewayStream(transport, callOptions)
      const fail = (error: unknown): void => stream.end(error)
      readFirstMessage(transport, options, fail, (text) => method.handle(parse(text), stream))
      return
    }
    case 'bidi': {
      const stream = new GatewayStream(transport, callOptions)
      attempt(
        (error) => stream.end(error),
        () => method.handle(stream),
      )
      readStream(transport, options, stream, parse)
      return
    }
    default:
      unreachable(method)
  }
}

function parseRequest(
  { definition }: HostedMethod,
  { observer, maxMessageBytes }: GatewayOptions,
  text: string,
): unknown {
  rejectTooManyItems(text)
  const message = definition.request.fromJson(text.trim() === '' ? {} : parseJson(text))
  const bytes = definition.request.size(message)
  if (bytes > maxMessageBytes) {
    const text = `grpc: received message larger than max (${bytes} vs. ${maxMessageBytes})`
    throw failure(Code.ResourceExhausted, text)
  }
  observer.onMessage(definition.path, 'received', bytes)
  return message
}

/** Runs before the message is built, and so before its caller, its size and its operations are checked. */
function rejectTooManyItems(text: string): void {
  if (text.length <= itemsAlwaysAllowed) return
  const items = countJsonItems(text)
  const itemsMax = Math.max(itemsAlwaysAllowed, Math.floor(text.length / bytesPerItemMin))
  if (items > itemsMax) {
    const problem = `the JSON has ${items} objects, lists and fields, and one of its size may have ${itemsMax}`
    throw failure(Code.ResourceExhausted, `keelson: ${problem}: send less in one request`)
  }
}

/** Reads the first message and, as in etcd, ignores the rest. An empty body is an empty message. */
function readFirstMessage(
  transport: GatewayTransport,
  options: GatewayOptions,
  fail: (error: unknown) => void,
  handle: (text: string) => void,
): void {
  const splitter = new JsonSplitter(options.maxMessageBytes * jsonExpansion)
  let text: string | undefined
  /** True once the message has been handled or the call has failed. */
  let done = false
  const failAndStop = (error: unknown): void => {
    done = true
    fail(error)
  }
  const finish = (): void => {
    done = true
    if (text === undefined) splitter.end()
    handle(text ?? '')
  }
  transport.read(
    (chunk) => {
      if (done || text !== undefined) return
      attempt(failAndStop, () => {
        text = splitter.pushUntilFirstObject(chunk)
        if (text !== undefined && transport.hasMessageFraming) finish()
      })
    },
    () => {
      if (!done) attempt(fail, finish)
    },
  )
}

function readStream(
  transport: GatewayTransport,
  options: GatewayOptions,
  stream: GatewayStream,
  parse: (text: string) => unknown,
): void {
  const splitter = new JsonSplitter(options.maxMessageBytes * jsonExpansion)
  const fail = (error: unknown): void => stream.end(error)
  const halfClose = (): void => {
    splitter.end()
    stream.deliverHalfClose()
  }
  // A chunk is split only as its messages are handled, because one WebSocket message can hold millions.
  function* deliver(chunk: Buffer): Generator<void> {
    if (splitter.hasTrailingData) return
    for (const text of splitter.split(chunk)) yield stream.deliver(parse(text))
    if (splitter.hasTrailingData) halfClose()
  }
  function* finish(): Generator<void> {
    if (!splitter.hasTrailingData) yield halfClose()
  }
  function* attemptSteps(steps: Iterator<void>): Generator<void> {
    let isDone = false
    while (!isDone && !stream.ended) {
      attempt(fail, () => {
        isDone = steps.next().done === true
      })
      if (!isDone) yield
    }
  }
  transport.read(
    (chunk) => stream.unread.add(attemptSteps(deliver(chunk))),
    () => stream.unread.add(attemptSteps(finish())),
  )
}

/** Runs a step of a call. An exception fails the call, except that a broken invariant is rethrown. */
function attempt(fail: (error: unknown) => void, step: () => void): void {
  try {
    step()
  } catch (error) {
    if (error instanceof BrokenInvariant) throw error
    if (isBadRequest(error)) fail(failure(Code.InvalidArgument, error.message))
    else fail(error instanceof JsonTooLongError ? failure(Code.ResourceExhausted, error.message) : error)
  }
}

function isBadRequest(error: unknown): error is Error {
  return error instanceof JsonError || error instanceof JsonStreamError || error instanceof SyntaxError
}
