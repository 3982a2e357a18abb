/**
 * Encodes the Raft configuration for the applied record and the WAL's snapshot markers. It uses JSON because the record
 * is small, rarely written, and the first thing to read when inspecting a member's data by hand.
 */
import type { ConfState } from '../../consensus/raft/conf-state.ts'

const lists = ['voters', 'learners', 'votersOutgoing', 'learnersNext'] as const

export function encodeConfState(state: ConfState): Buffer {
  const record: Record<string, unknown> = { autoLeave: state.autoLeave }
  for (const name of lists) record[name] = state[name].map((id) => id.toString(16))
  return Buffer.from(JSON.stringify(record))
}

/**
 * @throws Error if the bytes are not a configuration. The bytes are checksummed, so this error indicates a bug or
 * tampering.
 */
export function decodeConfState(bytes: Buffer): ConfState {
  const fields = parseRecordFields(bytes)
  const ids = (name: string): bigint[] => {
    const list = fields[name]
    if (!Array.isArray(list)) throw new Error(`no list ${name} in the Raft configuration ${bytes.toString()}`)
    return list.map((id) => BigInt(`0x${String(id)}`))
  }
  return {
    voters: ids('voters'),
    learners: ids('learners'),
    votersOutgoing: ids('votersOutgoing'),
    learnersNext: ids('learnersNext'),
    autoLeave: fields['autoLeave'] === true,
  }
}

/**
 * Adds a copy of the table of applied proposal ids to the encoded Raft configuration of an outgoing snapshot.
 *
 * The copy is for receivers on release 0.1, which store a snapshot before they detect that it needs a newer release.
 * Such a receiver drops the original table, which is at the end of the applied record, but stores the configuration
 * unchanged. After an upgrade, the receiver recovers the table from this copy.
 */
export function embedProposalTable(record: Buffer, proposals: Buffer | undefined): Buffer {
  if (proposals === undefined) return record
  return Buffer.from(JSON.stringify({ ...parseRecordFields(record), proposals: proposals.toString('base64') }))
}

/** Returns the table that `embedProposalTable` embedded. */
export function readEmbeddedProposalTable(record: Buffer): Buffer | undefined {
  const { proposals } = parseRecordFields(record)
  return typeof proposals === 'string' ? Buffer.from(proposals, 'base64') : undefined
}

function parseRecordFields(bytes: Buffer): Record<string, unknown> {
  const record: unknown = JSON.parse(bytes.toString())
  if (typeof record !== 'object' || record === null) throw new Error(`invalid Raft configuration: ${bytes.toString()}`)
  return record as Record<string, unknown>
}
