/** etcdctl's JSON for messages that several commands print. It uses the protocol's field names and unquoted numbers. */
import { keyFromBytes, keyToBytes } from '../../../base/bytes.ts'
import type { KeyValue as ClientKeyValue } from '../../../client/index.ts'
import type { ResponseHeader } from '../../../generated/etcdserverpb/header.ts'
import type { KeyValue } from '../../../generated/mvccpb/kv.ts'
import { type Json, omitZeroValues } from './json.ts'

export function headerJson(header: ResponseHeader | undefined): Json | undefined {
  if (header === undefined) return undefined
  return omitZeroValues({
    cluster_id: header.clusterId,
    member_id: header.memberId,
    revision: header.revision,
    raft_term: header.raftTerm,
  })
}

/** The header's fields, including zeros, for inlining into another object. */
export function inlineHeaderJson(header: ResponseHeader | undefined): { readonly [name: string]: Json } {
  return {
    cluster_id: header?.clusterId ?? 0n,
    member_id: header?.memberId ?? 0n,
    revision: header?.revision ?? 0,
    raft_term: header?.raftTerm ?? 0,
  }
}

/** Converts a client key-value back to its wire message. */
export function toWireKeyValue(kv: ClientKeyValue): KeyValue {
  return { ...kv, key: keyFromBytes(kv.key), lease: kv.leaseId }
}

export function kvJson(kv: KeyValue): Json {
  return omitZeroValues({
    key: keyToBytes(kv.key),
    create_revision: kv.createRevision,
    mod_revision: kv.modRevision,
    version: kv.version,
    value: kv.value,
    lease: kv.lease,
  })
}
