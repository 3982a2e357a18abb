/** The peer calls that compare members' data. Release 0.4 serves the first three, and 0.3 serves none. */
import { PeerCallError } from '../../../consensus/peer/peer-client.ts'
import type { PageHash, PageRequest } from '../../../state/mvcc/hash-page.ts'
import type { KeySample, SampledRow } from '../../../state/mvcc/key-sample.ts'
import type { RowRef } from '../../../state/mvcc/requests.ts'
import type { Counters } from './counters.ts'
import type { Evidence, EvidenceRequest } from './evidence.ts'
import {
  array,
  boolean,
  type Codec,
  decimalId,
  integerFrom,
  jsonCodec,
  object,
  optional,
  string,
} from './json-codec.ts'

interface Sender {
  /** See `PeerLink.instance`. Releases before 0.6 send none. */
  readonly instance?: string | undefined
}

export interface SampleReading extends Counters, Sender {
  readonly hash: string
}

interface Messages {
  historySample: { request: KeySample & Sender; response: SampleReading }
  /** The response lists the members that agree with the responder. */
  historyTally: { request: KeySample; response: readonly bigint[] }
  historyHash: { request: PageRequest; response: PageHash }
  historyEvidence: { request: EvidenceRequest; response: Evidence }
  historyDoubt: { request: object; response: object }
  /** Release 0.5 does not serve it. */
  historyHasKeys: { request: object; response: object }
}

export type HistoryCall = keyof Messages
export type RequestOf<Call extends HistoryCall> = Messages[Call]['request']
export type ResponseOf<Call extends HistoryCall> = Messages[Call]['response']

const empty = jsonCodec('Empty', object<object>({}))
const unsigned = integerFrom(0)
const sampleFields = { keys: array(string), withValues: boolean }
const keySample = jsonCodec('KeySample', object<KeySample>(sampleFields))
const senderFields = { instance: optional(string) }
const sampleRequest = jsonCodec('KeySample', object<KeySample & Sender>({ ...sampleFields, ...senderFields }))
const rowRef = object<RowRef>({ main: unsigned, sub: unsigned })
const sampleReading = object<SampleReading>({
  revision: unsigned,
  keys: optional(unsigned),
  authRevision: unsigned,
  leases: unsigned,
  leaseGrants: unsigned,
  hash: string,
  ...senderFields,
})
const pageRequest = object<PageRequest>({ from: rowRef, revision: unsigned, compactRevision: integerFrom(-1) })
const sampledRow = object<SampledRow>({
  key: string,
  modRevision: unsigned,
  createRevision: unsigned,
  version: unsigned,
  valueHash: optional(string),
})
const evidence = object<Evidence>({
  appliedIndex: unsigned,
  revision: unsigned,
  readRevision: unsigned,
  rows: array(sampledRow),
})

export const historyCalls: {
  readonly [Call in HistoryCall]: {
    readonly request: Codec<RequestOf<Call>>
    readonly response: Codec<ResponseOf<Call>>
  }
} = {
  historySample: { request: sampleRequest, response: jsonCodec('SampleReading', sampleReading) },
  historyTally: { request: keySample, response: jsonCodec('Tally', array(decimalId)) },
  historyHash: {
    request: jsonCodec('PageRequest', pageRequest),
    response: jsonCodec('PageHash', object<PageHash>({ hash: unsigned, next: optional(rowRef) })),
  },
  historyEvidence: {
    request: jsonCodec('EvidenceRequest', object<EvidenceRequest>({ ...sampleFields, revision: unsigned })),
    response: jsonCodec('Evidence', evidence),
  },
  historyDoubt: { request: empty, response: empty },
  historyHasKeys: { request: empty, response: empty },
}

/** True if the peer's release does not serve the call that failed. */
export function isUnknownCall(error: unknown): boolean {
  return error instanceof PeerCallError && error.status === 404
}
