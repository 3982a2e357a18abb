import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ClusterMember, MemberStatus, Replacement } from './messages.ts'
import { followReplacements } from './replacements.ts'

/** `a` responds, `a-` is down, and `a?` has never started. The letter is the name, and a digit makes it another member. */
function parseMember(text: string): ClusterMember {
  const id = text.replace(/[-?]$/, '')
  const clientUrls = text.endsWith('?') ? [] : ['http://client']
  const member = { id, name: id.charAt(0), role: 'follower', peerUrls: [], clientUrls, trouble: '' } as const
  return { ...member, events: [], samples: [], ...(id === text && { status: {} as MemberStatus }) }
}

const stories: readonly (readonly [name: string, polls: readonly string[], unfinished: string])[] = [
  ['a member that was down awaits a replacement', ['a b c-', 'a b', 'a b'], 'c'],
  ['a member that responded does not', ['a b c', 'a b'], ''],
  ['a member that never started does not', ['a b c?', 'a b'], ''],
  ['an added member is no replacement until it starts', ['a b c-', 'a b', 'a b d?'], 'c'],
  ['a member with another name fills the place', ['a b c-', 'a b', 'a b d'], ''],
  [
    'of two replacements, the one with the same name is finished',
    ['a b c d- e-', 'a b c e-', 'a b c', 'a b c e2'],
    'd',
  ],
]

for (const [name, polls, unfinished] of stories) {
  test(name, () => {
    let before: { members: ClusterMember[]; regions: []; replacements: Replacement[] } | undefined
    for (const poll of polls) {
      const members = poll.split(' ').map(parseMember)
      before = { members, regions: [], replacements: followReplacements(before, members) }
    }
    assert.equal(before?.replacements.map(({ id }) => id).join(), unfinished)
  })
}
