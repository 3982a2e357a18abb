import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Client } from '../../../resources/clients.ts'
import { RecentAuthors, rememberedAuthors, rememberedRevisions } from './recent-authors.ts'

const call = { commonName: undefined, peer: '10.0.0.7:5000', metadata: () => 'agent/1' }
const client = (name: string): Client => ({ id: `user:${name}`, connection: {} })

function idAt(authors: RecentAuthors, revision: number): string | undefined {
  const author = authors.find(revision)
  return typeof author === 'object' ? author.id : author
}

test('only the recorded revisions have an author, in whatever order they were recorded', () => {
  const authors = new RecentAuthors()
  authors.recordWrite(5, client('ann'), call)
  authors.recordLeaseExpiry(3, 1n)
  assert.deepEqual(authors.find(5), { id: 'user:ann', certificateName: '', address: '10.0.0.7', userAgent: 'agent/1' })
  assert.deepEqual(
    [-1, 0, 3, 4, 6].map((revision) => idAt(authors, revision)),
    [undefined, undefined, 'leaseExpiry', undefined, undefined],
  )
})

test('a revision does not inherit the author of the previous lap', () => {
  const authors = new RecentAuthors()
  authors.recordWrite(5, client('ann'), call)
  authors.recordWrite(100, client('bob'), call)
  authors.recordWrite(rememberedRevisions + 6, client('eve'), call)
  assert.deepEqual(
    [5, rememberedRevisions + 5, 100].map((revision) => idAt(authors, revision)),
    [undefined, undefined, 'user:bob'],
  )
  authors.recordWrite(1000 * rememberedRevisions + 200, client('eve'), call)
  assert.equal(idAt(authors, 1000 * rememberedRevisions + 100), undefined)
})

test('new authors replace the oldest, and new connections of one author replace nobody', () => {
  const authors = new RecentAuthors()
  const ann = client('ann')
  let revision = 1
  authors.recordWrite(revision++, ann, call)
  for (let i = 0; i < 2 * rememberedAuthors; i++) authors.recordWrite(revision++, client('script'), call)
  assert.equal(idAt(authors, 1), 'user:ann')
  for (let i = 0; i < rememberedAuthors; i++) authors.recordWrite(revision++, client(`u${i}`), call)
  assert.equal(idAt(authors, 1), undefined)
  authors.recordWrite(revision, ann, call)
  assert.equal(idAt(authors, revision), 'user:ann')
})

test('a late record of a forgotten revision does not replace the author of a newer one', () => {
  const authors = new RecentAuthors()
  authors.recordWrite(rememberedRevisions + 5, client('ann'), call)
  authors.recordWrite(5, client('bob'), call)
  assert.equal(idAt(authors, rememberedRevisions + 5), 'user:ann')
})

test('each write on a reused connection has its own user agent', () => {
  const authors = new RecentAuthors()
  const ann = client('ann')
  const agents = ['first/1', 'second/2', undefined, 'first/1']
  for (const [i, agent] of agents.entries()) authors.recordWrite(i + 1, ann, { ...call, metadata: () => agent })
  assert.deepEqual(
    agents.map((_, i) => authors.find(i + 1)).map((author) => typeof author === 'object' && author.userAgent),
    ['first/1', 'second/2', '', 'first/1'],
  )
})
