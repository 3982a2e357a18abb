/** Flags, clients and cleanup shared by `check perf` and `check datascale`. */
import type { Client } from '../../../client/index.ts'
import { ExitCode, Failure } from '../../command-line/failure.ts'
import { bool, type FlagSpecs, text } from '../../command-line/flags.ts'
import { quote } from '../../command-line/go-text.ts'
import type { Session } from './session.ts'

export type Load = 's' | 'm' | 'l' | 'xl'

const loads: { readonly [name: string]: Load } = {
  s: 's',
  small: 's',
  m: 'm',
  medium: 'm',
  l: 'l',
  large: 'l',
  xl: 'xl',
  xLarge: 'xl',
}

/** The timeout for cleanup. Keys that are not deleted by then remain. */
const cleanupMs = 30_000

export function checkFlags(prefix: string) {
  return {
    load: text('workload size: s(mall), m(edium), l(arge) or xl', 's', { choices: ['s', 'm', 'l', 'xl'] }),
    prefix: text('prefix of the keys that the check writes and then deletes', prefix),
    'auto-compact': bool('compact to the last revision after the check'),
    'auto-defrag': bool('defragment after the check'),
  } as const satisfies FlagSpecs
}

export function parseLoad(given: string): Load {
  const load = Object.hasOwn(loads, given) ? loads[given] : undefined
  if (load === undefined) throw new Failure(ExitCode.BadFeature, `unknown load option ${given}`)
  return load
}

/** Opens `count` clients, each with its own connection. They are closed together on disposal. */
export async function openClients(
  session: Session,
  count: number,
): Promise<{ readonly first: Client; readonly all: readonly Client[] } & Disposable> {
  const first = await session.connect()
  const all = [first]
  while (all.length < count) all.push(await session.connect())
  return {
    first,
    all,
    [Symbol.dispose]: () => {
      for (const client of all) client.close()
    },
  }
}

/** @throws Failure if the prefix has keys, which the check would delete */
export async function requireEmptyPrefix(client: Client, prefix: string): Promise<void> {
  const { kvs } = await client.kv.get(prefix, { prefix: true, limit: 1 })
  if (kvs.length === 0) return
  const advice = `Delete with 'keelsonctl del --prefix ${prefix}' first`
  throw new Failure(ExitCode.InvalidInput, `prefix ${quote(prefix)} has keys. ${advice}`)
}

/** Deletes the keys that the check wrote, and returns the revision of the delete. */
export async function deleteWritten(client: Client, prefix: string): Promise<number> {
  const { header } = await client.kv.delete(prefix, { prefix: true, timeoutMs: cleanupMs })
  return header.revision
}

export async function compactAndReport(session: Session, client: Client, revision: number): Promise<void> {
  await session.out(`Compacting with revision ${revision}\n`)
  await client.kv.compact(revision, { physical: true, timeoutMs: cleanupMs })
  await session.out(`Compacted with revision ${revision}\n`)
}

export async function defragmentAndReport(session: Session, client: Client): Promise<void> {
  for (const endpoint of client.endpoints) {
    await session.out(`Defragmenting ${quote(endpoint)}\n`)
    await client.maintenance.defragment({ endpoint, timeoutMs: cleanupMs })
    await session.out(`Defragmented ${quote(endpoint)}\n`)
  }
}
