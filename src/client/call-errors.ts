/**
 * Makes an error lead an application to its call.
 *
 * Errors are created in gRPC's callbacks, whose stack has no frame of the application, and all calls that wait for one
 * connection or login share one error. Each failed call therefore gets a copy, whose stack is captured after the `await`,
 * where V8 adds the functions that await the call. Capturing a stack before each call would slow the calls that succeed.
 *
 *   RequestError: etcdserver: requested lease not found
 *       at etcdserverpb.KV/Put (key "order", lease 5)
 *       at async Kv.put (…)
 *       at async saveOrder (…)
 */
import { keyToBytes } from '../base/bytes.ts'
import { errorMessage } from '../base/error-message.ts'
import { KvService, type TxnRequestInit } from '../generated/etcdserverpb/kv.ts'
import type { MethodDefinition } from '../generated/runtime/service.ts'
import { errorTable, RequestError } from '../rules/errors.ts'
import { isServiceError, RpcError, WatchCanceled } from './errors.ts'
import { quoteKey } from './values.ts'

const shownKeysMax = 3
const shownKeyBytesMax = 200
/** The client's own frames must not push the caller beyond `Error.stackTraceLimit`. */
const clientFramesMax = 12

/** The description of the call that each copy belongs to. */
const calls = new WeakMap<object, string>()

/** Returns a copy of a call's error with the call and its callers in the stack. Other errors are returned unchanged. */
export function copyForCaller(error: unknown, method: MethodDefinition, request: unknown): unknown {
  const copy = copyError(error)
  if (copy === undefined) return error
  calls.set(copy, describeCall(method, request))
  return captureCallers(copy)
}

/** Captures a copy's stack again. V8 finds no caller beyond a promise that has several listeners. */
export function recaptureCallers(error: unknown): unknown {
  return error instanceof Error && calls.has(error) ? captureCallers(error) : error
}

/** Replaces the stack with the current one. The error must not be shared with another caller. */
export function captureCallers<E extends Error>(error: E): E {
  const limit = Error.stackTraceLimit
  // Unlike an assignment, `Reflect.set` does not throw under `--frozen-intrinsics`.
  Reflect.set(Error, 'stackTraceLimit', limit && limit + clientFramesMax)
  Error.captureStackTrace(error, captureCallers)
  Reflect.set(Error, 'stackTraceLimit', limit)
  const call = calls.get(error)
  if (call !== undefined && typeof error.stack === 'string') {
    error.stack = error.stack.replace(String(error), (heading) => `${heading}\n    at ${call}`)
  }
  return error
}

/** Returns the error's message. A timeout that the client itself has declared is followed by its cause. */
export function messageWithCause(error: unknown): string {
  const isBareTimeout = error instanceof RequestError && error.message === errorTable.DeadlineExceeded.text
  if (!isBareTimeout || !(error.cause instanceof Error) || isServiceError(error.cause)) return errorMessage(error)
  return `${error.message}: ${error.cause.message}`
}

function copyError(error: unknown): Error | undefined {
  if (error instanceof WatchCanceled) return new WatchCanceled(error.message, error.compactRevision, error.header)
  if (!(error instanceof RequestError || error instanceof RpcError)) return undefined
  const options = error.cause === undefined ? undefined : { cause: error.cause }
  if (error instanceof RpcError) return new RpcError(error.code, error.message, options)
  const copy = new RequestError(error.reason, options)
  copy.message = messageWithCause(error)
  return copy
}

/** Names the method, its keys and its lease, but never a value or a password. A raw call may have any request. */
function describeCall(method: MethodDefinition, request: unknown): string {
  const { key, lease, id }: { key?: unknown; lease?: unknown; id?: unknown } = request ?? {}
  const found = method.path === KvService.methods.txn.path ? listTxnKeys(request ?? {}) : [key]
  const keys = [...new Set(found)].filter((each) => typeof each === 'string')
  const parts = keys
    .slice(0, shownKeysMax)
    .map((each) => `key ${quoteKey(keyToBytes(each.slice(0, shownKeyBytesMax)))}`)
  if (keys.length > shownKeysMax) parts.push(`${keys.length - shownKeysMax} more`)
  if (typeof lease === 'bigint' && lease !== 0n) parts.push(`lease ${lease.toString(16)}`)
  if (typeof id === 'bigint' && id !== 0n) parts.push(`ID ${id.toString(16)}`)
  const name = method.path.slice(1)
  return parts.length === 0 ? name : `${name} (${parts.join(', ')})`
}

function listTxnKeys({ compare, success, failure }: TxnRequestInit): unknown[] {
  const messages = [compare, ...[success, failure].flat().map((operation) => operation?.request?.value)].flat()
  return messages.map((message) => (message instanceof Object && 'key' in message ? message.key : undefined))
}
