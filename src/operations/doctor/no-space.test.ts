import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterOf } from '../../../test/support/fixtures/cluster-view.ts'
import { explainNoSpace } from './no-space.ts'

const recorded = (limit: string): string => `keelson_nospace_limit_info{server_id="1",limit="${limit}"} 1\n`
const headroom = (ratio: number): string => `keelson_memory_headroom_ratio ${ratio}\n`

/** The first member has raised the alarm. */
const rows = [
  {
    name: "a member's record wins over today's usage",
    pages: [recorded('quota') + headroom(0)],
    want: /^the storage quota/,
  },
  { name: "another member's record suffices", pages: ['', recorded('memory')], want: /^the memory budget/ },
  { name: 'without a record, the limit that is used up is named', pages: [headroom(0)], want: /^the memory budget/ },
  {
    name: 'without a record or a limit that is used up, both are named',
    pages: [headroom(0.5)],
    want: /^the quota or/,
  },
]
for (const { name, pages, want } of rows) {
  test(name, () => {
    const { members } = clusterOf(pages.map((metrics, i) => ({ name: `m${i}`, metrics })))
    assert.match(explainNoSpace(1n, members).finding.replace('NOSPACE: ', ''), want)
  })
}
