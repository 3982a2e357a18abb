/** The `fields` output format: one `"Name" : value` per line. */
import { hexId, keyToBytes } from '../../../base/bytes.ts'
import type { ResponseHeader } from '../../../generated/etcdserverpb/header.ts'
import type { KeyValue } from '../../../generated/mvccpb/kv.ts'
import { formatLeaseId, quote } from '../../../platform/command-line/go-text.ts'

export type FieldValue = string | number | bigint | boolean | { readonly bare: string }

/** Strings are quoted. Use `{ bare }` for an unquoted value. */
export function field(name: string, value: FieldValue): string {
  const shown = typeof value === 'string' ? quote(value) : typeof value === 'object' ? value.bare : String(value)
  return `"${name}" : ${shown}\n`
}

/** Formats a cluster or member id. */
export function idField(name: string, id: bigint, hex: boolean): string {
  return field(name, hex ? { bare: hexId(id) } : id)
}

export function leaseField(name: string, id: bigint, hex: boolean): string {
  return field(name, hex ? { bare: formatLeaseId(id) } : id)
}

/** @param always print the revision even if it is 0, as for responses inside a transaction */
export function headerFields(header: ResponseHeader | undefined, hex: boolean, always = false): string {
  const { clusterId, memberId, revision, raftTerm } = header ?? noHeader
  return [
    idField('ClusterID', clusterId, hex),
    idField('MemberID', memberId, hex),
    revision > 0 || always ? field('Revision', revision) : '',
    field('RaftTerm', raftTerm),
  ].join('')
}

const noHeader: ResponseHeader = { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 }

/** @param prefix `Prev` for a previous key-value */
export function kvFields(kv: KeyValue, hex: boolean, prefix: '' | 'Prev' = ''): string {
  return [
    field(`${prefix}Key`, { bare: quote(keyToBytes(kv.key)) }),
    field(`${prefix}CreateRevision`, kv.createRevision),
    field(`${prefix}ModRevision`, kv.modRevision),
    field(`${prefix}Version`, kv.version),
    field(`${prefix}Value`, { bare: quote(kv.value) }),
    leaseField(`${prefix}Lease`, kv.lease, hex),
  ].join('')
}
