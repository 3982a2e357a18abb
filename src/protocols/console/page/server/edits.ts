/** Connects the engine of edits to the JSON gateway. */
import {
  Action,
  type Change,
  type Cluster,
  type EditRequest,
  type Preview,
} from '../../../../operations/edits/model.ts'
import { toUint8Array } from '../../../../operations/key-files/bytes.ts'
import { type EditResponse, type KeyChange, routes } from '../../messages.ts'
import { decodeBase64, int64ToNumber, range } from './etcd.ts'
import { readHistory } from './outcome.ts'
import { listSizeQuotas } from './quotas.ts'
import { call, callOnce } from './requests.ts'

const actions = { CREATE: Action.Create, UPDATE: Action.Update, DELETE: Action.Delete, SKIP: Action.Skip }
/** The bytes of one call of `String.fromCharCode`, whose arguments must fit on the stack. */
const chunkBytes = 8192

export function toBytes(array: Uint8Array): string {
  let bytes = ''
  for (let start = 0; start < array.length; start += chunkBytes)
    bytes += String.fromCharCode(...array.subarray(start, start + chunkBytes))
  return bytes
}

/** Every string of an edit is a key, except in the growth, which is only passed on. The gateway accepts names in camel case. */
function encodeRequest({ edit, ...request }: EditRequest): object {
  if (edit.case === 'import') {
    const entries = edit.value.entries.map(({ key, value }) => ({ key: btoa(key), value: btoa(toBytes(value)) }))
    return { ...request, import: { entries } }
  }
  const fields = Object.entries(edit.value).map(([name, value]) => [
    name,
    typeof value === 'string' ? btoa(value) : value,
  ])
  return { ...request, [edit.case]: Object.fromEntries(fields) }
}

function decodeChange(change: KeyChange): Change {
  return {
    key: decodeBase64(change.key),
    action: actions[change.action],
    before: toUint8Array(decodeBase64(change.before)),
    after: toUint8Array(decodeBase64(change.after)),
    beforeBytes: change.before_bytes ?? 0,
    afterBytes: change.after_bytes ?? 0,
    offset: change.offset ?? 0,
    beforeLease: BigInt(change.before_lease ?? 0),
    afterLease: BigInt(change.after_lease ?? 0),
    hasLiveLease: change.has_live_lease ?? false,
    isReleasedLock: change.is_released_lock ?? false,
    isLaterWrite: change.is_later_write ?? false,
    isMoved: change.is_moved ?? false,
  }
}

function decodeResponse({ header, changes = [], unchanged, digest, next, growth, hazard = '' }: EditResponse): Preview {
  return {
    header: { revision: int64ToNumber(header.revision) },
    changes: changes.map(decodeChange),
    unchanged: int64ToNumber(unchanged),
    digest,
    next: decodeBase64(next),
    growth,
    hazard,
  }
}

/** @param signal cancels the previews */
export function connectCluster(signal?: AbortSignal): Cluster {
  return {
    async preview(request) {
      const response = await call<EditResponse>(routes.preview, encodeRequest(request), signal)
      // `keelsonctl console` can switch to a member of release 0.9, whose plan would not name what it destroys.
      if (!response.knows_released_locks)
        throw new Error('This page comes from a newer release than the member that now serves it. Reload the page.')
      return decodeResponse(response)
    },
    apply: async (request) => decodeResponse(await callOnce(routes.apply, encodeRequest(request))),
    async get(key, revision = 0) {
      const [kv] = (await range({ key, prefix: false }, { revision })).kvs
      return kv && { value: toUint8Array(kv.value), modRevision: kv.modRevision }
    },
    async count(key, rangeEnd, revision) {
      return (await range({ key, prefix: false }, { range_end: btoa(rangeEnd), revision, count_only: true })).count
    },
    async countPuts(key, rangeEnd, revision) {
      const options = { range_end: btoa(rangeEnd), revision, min_mod_revision: revision, keys_only: true }
      return (await range({ key, prefix: false }, options)).kvs.length
    },
    readHistory,
    listQuotas: listSizeQuotas,
  }
}
