/**
 * Serializes large JSON in fragments, because V8 strings are limited to 512 MiB and a large response should be produced
 * no faster than the client reads it.
 */

import { type JsonObject, type JsonValue, LazyList } from '../../generated/runtime/codec.ts'
import type { ChunkedResponse } from '../api/calls/service.ts'

/**
 * Short JSON is a string, and long JSON is an iterator that produces fragments on demand. If the iterator yields a
 * promise, data is still being read: wait for the promise before requesting the next fragment.
 */
export type JsonText = string | Iterator<JsonFragment, void>
export type JsonFragment = string | Promise<void>

/** The approximate length of a fragment. A single value is never split. */
const fragmentCharacters = 256 * 1024

/** Each `LazyList` is converted to JSON only as its fragments are requested. */
export function jsonFragments(value: JsonValue): Generator<JsonFragment, void> {
  return coalesceFragments(serializeValue(value))
}

/**
 * Serializes a chunked response. Unless it provides its own text, it has one large list, and each later chunk adds items
 * to that list.
 * @param toJson must return lists as `LazyList`
 */
export function chunkedJson<T>(
  response: ChunkedResponse<T>,
  toJson: (part: T) => JsonObject,
): Generator<JsonFragment, void> {
  return response.nextJson === undefined
    ? coalesceFragments(serializeChunks(response, toJson))
    : readJsonChunks(response)
}

function* readJsonChunks<T>(response: ChunkedResponse<T>): Generator<JsonFragment, void> {
  for (;;) {
    yield response.prepare('json')
    const text = response.nextJson?.()
    if (text === undefined) return
    yield text
  }
}

/** Coalesces small strings into fragments of about `fragmentCharacters`. */
export function* coalesceFragments(parts: Iterable<JsonFragment>): Generator<JsonFragment, void> {
  let fragment = ''
  for (const part of parts) {
    if (typeof part !== 'string') {
      yield part
      continue
    }
    fragment += part
    if (fragment.length < fragmentCharacters) continue
    yield fragment
    fragment = ''
  }
  if (fragment !== '') yield fragment
}

function* serializeChunks<T>(response: ChunkedResponse<T>, toJson: (part: T) => JsonObject): Generator<JsonFragment> {
  const first = yield* readNextChunk(response)
  let separator = '{'
  for (const [name, field] of Object.entries(first === undefined ? {} : toJson(first))) {
    yield `${separator}${JSON.stringify(name)}:`
    separator = ','
    if (field instanceof LazyList) yield* serializeChunkedList(field, response, (part) => toJson(part)[name])
    else yield* serializeValue(field)
  }
  yield '}'
}

function* serializeChunkedList<T>(
  first: LazyList,
  response: ChunkedResponse<T>,
  listOf: (part: T) => JsonValue | undefined,
): Generator<JsonFragment> {
  let separator = '['
  let list: JsonValue | undefined = first
  for (;;) {
    for (const item of list instanceof LazyList ? list.walk() : []) {
      yield separator
      yield* serializeValue(item)
      separator = ','
    }
    const part = yield* readNextChunk(response)
    if (part === undefined) break
    list = listOf(part)
  }
  yield ']'
}

function* readNextChunk<T>(response: ChunkedResponse<T>): Generator<JsonFragment, T | undefined> {
  yield response.prepare('json')
  return response.next?.()
}

function* serializeValue(value: JsonValue): Generator<string> {
  if (value instanceof LazyList) {
    let separator = '['
    for (const item of value.walk()) {
      yield separator
      yield* serializeValue(item)
      separator = ','
    }
    yield separator === '[' ? '[]' : ']'
  } else if (isObject(value) && holdsLazyList(value)) {
    let separator = '{'
    for (const [name, field] of Object.entries(value)) {
      yield `${separator}${JSON.stringify(name)}:`
      yield* serializeValue(field)
      separator = ','
    }
    yield '}'
  } else yield JSON.stringify(value)
}

function isObject(value: JsonValue): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function holdsLazyList(value: JsonObject): boolean {
  for (const field of Object.values(value)) {
    if (field instanceof LazyList || (isObject(field) && holdsLazyList(field))) return true
  }
  return false
}
