/** Copies the rows that a source can read into an empty engine, and works out which ones are missing. */
import { emptyConfState } from '../../consensus/raft/conf-state.ts'
import { encodeConfState } from '../../state/cluster/conf-state-record.ts'
import { type Applied, appliedKey, decodeApplied, encodeApplied, RowCounter } from '../../storage/engine/applied.ts'
import type { Engine, Row } from '../../storage/engine/engine.ts'
import {
  countedSpaces,
  finishedCompactionKey,
  isJournalKey,
  keyspace,
  parseRevisionKey,
  scheduledCompactionKey,
  spaceOf,
} from '../../storage/engine/keyspace.ts'
import type { Findings, RowVersion } from '../../storage/engine/salvage/source.ts'
import { newerFormatError } from '../../storage/engine/storage-error.ts'

export interface CopiedState extends Findings {
  /** 0 if the applied record is lost. */
  readonly appliedIndex: number
  /** False if applying the log could repeat a write, or misjudge a permission, a lease or a duplicate. */
  readonly canReplay: boolean
  /** The journal of the index checkpoint, and the last compaction that it covers completely, or -1. */
  readonly journal: readonly Row[]
  readonly finishedCompactRevision: number
}

const noRecord: Applied = { index: 0, term: 0, confState: encodeConfState(emptyConfState), rows: [] }

/** The engine's applied record gets the counts of the copied rows, so that the state opens even if rows are missing. */
export async function copyRows(
  read: (findings: Findings) => AsyncIterable<readonly RowVersion[]>,
  engine: Engine,
  { directory, signal }: { readonly directory: string; readonly signal: AbortSignal },
): Promise<CopiedState> {
  const findings: Findings = { faults: [], warnings: [], damagedValues: [] }
  const survey = new RowSurvey(directory)
  for await (const rows of read(findings)) {
    signal.throwIfAborted()
    const replicated = rows.filter((row) => survey.add(row))
    if (replicated.length > 0) await engine.write(replicated)
  }
  const { applied, sequence } = survey.newestRecord()
  const { counts } = survey
  await engine.write([{ key: appliedKey, value: encodeApplied({ ...applied, rows: counts.toRowCounts() }) }])

  const { faults } = findings
  const expected = new RowCounter(applied.rows)
  const differing = countedSpaces.filter((space) => counts.of(space) !== expected.of(space))
  // Every batch ends with an applied record, so a newer row means that the newest record is lost.
  const isCurrent = applied !== noRecord && sequence >= survey.lastSequence
  if (applied === noRecord || (!isCurrent && differing.length > 0)) {
    faults.push('the row counts are lost, so any keys, leases, users, roles and settings may be missing')
  } else {
    for (const space of differing) {
      const effect = counts.of(space) > expected.of(space) ? ', so deleted ones may be back' : ''
      faults.push(`${space}: ${counts.of(space)} rows found instead of ${expected.of(space)}${effect}`)
    }
  }
  const isIntact = faults.length === 0
  if (!isIntact) for (const range of survey.missingRevisions) faults.push(`missing: ${range}`)
  const lacksOnlyKeys = isCurrent && sequence > 0 && differing.every((space) => space === 'revisions')
  const { journal, finishedCompactRevision } = survey
  const canReplay = isIntact || lacksOnlyKeys
  return { ...findings, appliedIndex: applied.index, canReplay, journal, finishedCompactRevision }
}

class RowSurvey {
  readonly counts = new RowCounter()
  /** Only those after the last compaction. */
  readonly missingRevisions: string[] = []
  readonly journal: Row[] = []
  finishedCompactRevision = -1
  lastSequence = 0
  readonly #directory: string
  #revision = 1
  #ownRow: RowVersion | undefined
  #notedRow: RowVersion | undefined

  constructor(directory: string) {
    this.#directory = directory
  }

  /** Takes the rows in key order. Returns true if the row is replicated. */
  add(row: RowVersion): boolean {
    const space = spaceOf(row.key)
    if (space === undefined) throw newerFormatError(this.#directory, `key space ${row.key[0]}`)
    if (space === 'applied' && row.key.equals(appliedKey)) this.#ownRow = row
    if (row.value !== undefined && isJournalKey(row.key))
      this.journal.push({ key: Buffer.from(row.key), value: Buffer.from(row.value) })
    if (!keyspace[space].replicated) return false
    this.counts.add(space, 1)
    this.lastSequence = Math.max(this.lastSequence, row.sequence)
    if (row.note !== undefined) this.#notedRow = row
    if (space === 'revisions') this.#addRevision(parseRevisionKey(row.key).main)
    else if (row.key.equals(scheduledCompactionKey)) this.#revision = Number(row.value?.readBigUInt64BE())
    else if (row.key.equals(finishedCompactionKey)) this.finishedCompactRevision = Number(row.value?.readBigUInt64BE())
    return true
  }

  /** Chooses between the record's own row and a note, like `readApplied`. */
  newestRecord(): { readonly applied: Applied; readonly sequence: number } {
    const decode = (record: Buffer | undefined, sequence = 0) => ({
      applied: record === undefined ? noRecord : decodeApplied(record, this.#directory),
      sequence,
    })
    const own = decode(this.#ownRow?.value, this.#ownRow?.sequence)
    const noted = decode(this.#notedRow?.note, this.#notedRow?.sequence)
    return own.applied.index >= noted.applied.index ? own : noted
  }

  #addRevision(revision: number): void {
    const from = this.#revision + 1
    const to = revision - 1
    if (from <= to) this.missingRevisions.push(from === to ? `revision ${from}` : `revisions ${from} to ${to}`)
    this.#revision = Math.max(this.#revision, revision)
  }
}
