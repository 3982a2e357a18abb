import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestEngine } from '../../../../test/support/fixtures/store.ts'
import { appliedKey, encodeApplied, RowCounter } from '../../../storage/engine/applied.ts'
import type { Engine, Row } from '../../../storage/engine/engine.ts'
import { revisionKey, spaceRange } from '../../../storage/engine/keyspace.ts'
import { withReadAhead } from './read-ahead.ts'

/** Builds an engine with these revisions and an applied record that counts them. */
async function engineOf(mains: readonly number[]): Promise<TestEngine> {
  const engine = new TestEngine()
  const counts = new RowCounter()
  counts.add('revisions', mains.length)
  const record = encodeApplied({ index: 1, term: 1, confState: Buffer.alloc(0), rows: counts.toRowCounts() })
  const rows = mains.map((main, i) => ({ key: revisionKey(main, 0), value: Buffer.from(String(i)) }))
  await engine.write([...rows, { key: appliedKey, value: record }])
  return engine
}

async function keysOf(source: { scan: Engine['scan'] } | Awaited<ReturnType<typeof withReadAhead>>): Promise<string[]> {
  const keys: string[] = []
  for await (const rows of source.scan(spaceRange('revisions')))
    keys.push(...rows.map(({ key }) => key.toString('hex')))
  return keys
}

const dense = Array.from({ length: 9000 }, (_, i) => i + 2)

for (const [name, mains] of [
  ['none', []],
  ['one', [7]],
  ['many, one after the other', dense],
  ['many, nearly all at the end', dense.map((main) => (main < 10 ? main : main + 1e12))],
] as const) {
  test(`all revisions are returned in order: ${name}`, async () => {
    const engine = await engineOf(mains)
    assert.deepEqual(await keysOf(await withReadAhead(engine)), await keysOf(engine))
  })
}

test('parts are read concurrently and closed when the consumer stops', async () => {
  const engine = await engineOf(dense)
  const source = await withReadAhead(engine)
  const scan = engine.scan.bind(engine)
  let open = 0
  let most = 0
  engine.scan = async function* (options): AsyncGenerator<readonly Row[]> {
    most = Math.max(most, ++open)
    try {
      yield* scan(options)
    } finally {
      open--
    }
  }
  for await (const rows of source.scan(spaceRange('revisions'))) if (rows.length > 0) break
  assert.equal(most, 3)
  assert.equal(open, 0)
})

test('a read error fails the scan', async () => {
  const engine = await engineOf(dense)
  const source = await withReadAhead(engine)
  const scan = engine.scan.bind(engine)
  engine.scan = async function* (options): AsyncGenerator<readonly Row[]> {
    for await (const rows of scan(options)) {
      if (rows.some(({ key }) => key.equals(revisionKey(6000, 0)))) throw new Error('damaged')
      yield rows
    }
  }
  await assert.rejects(keysOf(source), /damaged/)
})
