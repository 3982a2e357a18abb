import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { fullFormOnly } from '../../support/full-form.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const entry = '{"key":"k","value":"v"}'
const pastLimit = /exceeds the limit of [\d,]+ fields and list items/

for (const [what, name, content, message, skip] of [
  ['JSON past the item limit', 'keys.json', () => `[${'0,'.repeat(12_000_001)}0]`, pastLimit, fullFormOnly],
  ['JSON whose syntax tree does not fit', 'keys.json', () => `[${`${entry},`.repeat(400_000)}0]`, /more memory/, false],
  ['JSON Lines past the item limit', 'keys.jsonl', () => `${entry}\n`.repeat(4_000_001), pastLimit, fullFormOnly],
  ['YAML with lone CRs past the item limit', 'keys.yaml', () => '- a\r'.repeat(10_000_000), pastLimit, fullFormOnly],
] as const) {
  test(`with a small heap, import rejects ${what}`, { skip }, async () => {
    await using directory = await temporaryDirectory()
    const path = join(directory.path, name)
    await writeFile(path, content())
    const args = ['import', path, '--dry-run', `--endpoints=unix://${directory.path}/none`]
    const { status, stderr } = await runKeelsonctl(args, { env: { NODE_OPTIONS: '--max-old-space-size=48' } })
    assert.match(stderr, message)
    assert.equal(status, 3)
  })
}
