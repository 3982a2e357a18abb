import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { PrefixTable } from './prefix-table.ts'

interface Entry {
  readonly prefix: string
  parent: Entry | undefined
}

test('a lookup finds every prefix of a key, longest first, while prefixes are added and removed', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '\0', '\xff'), maxLength: 4 })
  const property = fc.property(fc.array(text, { maxLength: 40, size: 'max' }), fc.array(text), (toggled, keys) => {
    const table = new PrefixTable<Entry>()
    const model = new Set<string>()
    for (const prefix of toggled) {
      const known = table.get(prefix)
      assert.equal(known !== undefined, model.has(prefix))
      if (known === undefined) table.add({ prefix, parent: undefined })
      else table.remove(known)
      if (!model.delete(prefix)) model.add(prefix)
      for (const key of [prefix, ...keys]) {
        const found: string[] = []
        for (let entry = table.match(key); entry !== undefined; entry = entry.parent) found.push(entry.prefix)
        const expected = [...model].filter((each) => key.startsWith(each)).sort((a, b) => b.length - a.length)
        assert.deepEqual(found, expected)
      }
    }
  })
  await fc.assert(property)
})
