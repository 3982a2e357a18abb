/**
 * The allowed differences between the two servers, with reasons: randomness, timing, and the differences listed in
 * docs/reference/compatibility.md and ../README.md.
 */
import type { StepResult } from './compared-server.ts'
import type { Step } from './step.ts'

type Fields = Record<string, unknown>

export interface AllowedDifference {
  /** Method path suffixes, such as `KV/Put`. */
  readonly of: readonly string[]
  readonly why: string
  /** Only the first message of a stream is compared. */
  readonly first?: true
  /** Replaces the fields that may differ with a common value. Mutates the response. */
  readonly level: (answer: Fields) => void
}

export const allowedDifferences: readonly AllowedDifference[] = [
  {
    of: ['Maintenance/Status'],
    why: 'files are of different formats, and the log of Keelson begins after a snapshot',
    level: (answer) => drop(answer, 'dbSize', 'dbSizeInUse', 'raftIndex', 'raftAppliedIndex'),
  },
  {
    of: ['Maintenance/Status'],
    why: "etcd gives alarms in any order, in protobuf's text form, which has one space or two from build to build",
    level: (answer) => {
      answer['errors'] = (answer['errors'] as string[]).map((text) => text.replace('  alarm:', ' alarm:')).toSorted()
    },
  },
  {
    of: ['Maintenance/Status'],
    why: 'etcd may be a later patch release than the one that Keelson reports',
    level: (answer) => {
      answer['version'] = String(answer['version']).replace(/\.\d+$/, '')
    },
  },
  {
    of: ['Maintenance/Snapshot'],
    why: 'files are of different formats, and of different sizes',
    first: true,
    level: (answer) => drop(answer, 'blob', 'remainingBytes'),
  },
  { of: ['Maintenance/Hash'], why: 'a hash of the files', level: (answer) => drop(answer, 'hash') },
  { of: ['Auth/Authenticate'], why: 'tokens are drawn', level: (answer) => drop(answer, 'token') },
  {
    of: ['Lease/LeaseTimeToLive'],
    why: 'a second may end between the two answers; etcd gives the keys in any order',
    level: (answer) => {
      answer['ttl'] = normalizeTtl(answer['ttl'], answer['grantedTtl'])
      answer['keys'] = (answer['keys'] as string[]).toSorted()
    },
  },
  {
    of: ['Lease/LeaseLeases'],
    why: 'leases come in the order of their ends, which a new leader puts off by a moment',
    level: (answer) => sortBy(answer, 'leases', 'id'),
  },
  {
    of: ['Cluster/MemberList', 'Cluster/MemberAdd', 'Cluster/MemberRemove', 'Cluster/MemberUpdate'],
    why: 'members come in the order of their ids, and a new id depends on the time',
    level: (answer) => sortBy(answer, 'members', 'id'),
  },
  {
    of: ['Maintenance/Alarm'],
    why: 'etcd gives alarms in any order',
    level: (answer) => sortBy(answer, 'alarms', 'alarm'),
  },
]

/** Returns the response messages with the allowed differences normalized. */
export function level(step: Step, messages: readonly unknown[]): readonly unknown[] {
  if (step.does !== 'call') return messages
  const rows = allowedDifferences.filter(({ of }) => of.some((path) => step.method.path.endsWith(`.${path}`)))
  if (rows.length === 0) return messages
  const counting = rows.some(({ first }) => first) ? messages.slice(0, 1) : messages
  return counting.map((message) => {
    const copy = { ...(message as Fields) }
    for (const row of rows) row.level(copy)
    return copy
  })
}

/**
 * etcd does not validate membership changes when it replays its log, so a rejected update takes effect at its next
 * start.
 */
export function breaksEtcdRestart(step: Step, answer: StepResult | undefined): boolean {
  if (step.does !== 'call' || !step.method.path.endsWith('/MemberUpdate')) return false
  return answer !== undefined && !('messages' in answer) && JSON.stringify(answer).includes('Peer URLs already exists')
}

/** Normalizes a JSON gateway error, because the two servers word JSON parse errors differently. */
export function normalizeGatewayError(error: unknown): unknown {
  const { message } = error as { readonly message: string }
  return /^(proto:\s|\w+pb\.)/.test(message) ? { ...(error as object), message: 'wrong JSON' } : error
}

function drop(answer: Fields, ...names: string[]): void {
  for (const name of names) delete answer[name]
}

/** A recently granted or renewed lease has nearly its full TTL left. */
function normalizeTtl(ttl: unknown, granted: unknown): unknown {
  const youngSeconds = 600
  return (ttl as number) > (granted as number) - youngSeconds ? granted : ttl
}

function sortBy(answer: Fields, list: string, field: string): void {
  answer[list] = (answer[list] as Fields[]).toSorted((a, b) => String(a[field]).localeCompare(String(b[field])))
}
