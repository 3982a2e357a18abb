/**
 * Mimics the console: lists a directory, reads a key's history and reverts a prefix. Range reads on any member must
 * agree.
 */
import { ExplorerService } from '../../../../src/generated/keelson/explorer.ts'
import type { KeyValue } from '../../../../src/generated/mvccpb/kv.ts'
import { revertedPrefix } from '../checks/history.ts'
import type { World } from '../world.ts'
import { Client, kv } from './client.ts'
import { withPrefix } from './key-ranges.ts'

const explorer = ExplorerService.methods

export function explore(world: World): Promise<void> {
  const client = new Client(world, 'explorer')
  return client.repeat(() => client.random.pick([listFolder, readHistory, editAndRevert])(client))
}

async function listFolder(client: Client): Promise<void> {
  const past = client.random.pick([0, drawPast(client)])
  const { header, entries } = await client.call(explorer.tree, { prefix: 'churn/', revision: past })
  const revision = past || (header?.revision ?? 0)
  const kvs = await read(client, 'churn/', revision)
  const show = ({ key, modRevision }: Pick<KeyValue, 'key' | 'modRevision'>): string => `${key}@${modRevision}`
  expectSame(client, `the tree at revision ${revision}`, entries.map(show), kvs.map(show))
}

async function readHistory(client: Client): Promise<void> {
  const key = `churn/${client.random.below(8)}`
  const revision = drawPast(client)
  const { revisions, compactRevision } = await client.call(explorer.history, { key, limit: 50 })
  if (revision < compactRevision) return
  const then = revisions.find(({ modRevision }) => modRevision <= revision)
  const told = then === undefined || then.deleted ? [] : [pairOf({ key, value: then.value })]
  const { kvs } = await client.call(kv.range, { key, revision })
  expectSame(client, `the history of ${key} at revision ${revision}`, told, kvs.map(pairOf))
}

/** Uses a new prefix each time, so that an earlier timed-out write cannot interfere. */
async function editAndRevert(client: Client): Promise<void> {
  const { random, world } = client
  const prefix = `${revertedPrefix}${world.nowMs}/`
  const put = (value: string) => client.call(kv.put, { key: prefix + random.below(2), value: Buffer.from(value) })
  const revision = (await put('old')).header?.revision ?? 0
  await put('new')
  const edit = { case: 'revert', value: { key: prefix, prefix: true, revision } } as const
  const { digest } = await client.call(explorer.preview, { edit })
  await client.call(explorer.apply, { edit, digest })
  const { prevKvs } = await client.call(kv.deleteRange, { ...withPrefix(prefix), prevKv: true })
  const wanted = await read(client, prefix, revision)
  expectSame(client, `a revert to revision ${revision}`, prevKvs.map(pairOf), wanted.map(pairOf))
}

function drawPast({ world, random }: Client): number {
  return Math.max(1, world.revision - random.below(30))
}

async function read(client: Client, prefix: string, revision: number): Promise<readonly KeyValue[]> {
  return (await client.call(kv.range, { ...withPrefix(prefix), revision })).kvs
}

function pairOf({ key, value }: Pick<KeyValue, 'key' | 'value'>): string {
  return `${key}=${value}`
}

function expectSame({ world }: Client, what: string, found: readonly string[], wanted: readonly string[]): void {
  if (found.join() !== wanted.join())
    world.runLog.fail('the explorer agrees with reads', `${what} has [${found}], a range has [${wanted}]`)
}
