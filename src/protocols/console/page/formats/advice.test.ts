import assert from 'node:assert/strict'
import { test } from 'node:test'
import { errorTable, type Reason } from '../../../../rules/errors.ts'
import { splitCommands } from './commands.ts'
import { describeError } from './errors.ts'
import { checkEnabling } from './root-login.ts'

test("each of etcd's errors that the page can cause is shown with a next step", () => {
  // The page sends no request that fails in these ways.
  const impossible =
    /^((Value|Lease)Provided|DuplicateKey|Invalid(Client|Sort)|MemberExist|PeerUrl|MemberBadUrls|TooManyLearners|ClusterId|PermissionNotGiven|RangeStream|ClusterVersion)|Downgrade/
  // `Failure` adds a link to the user's roles.
  const linked: Reason = 'PermissionDenied'
  const bare = Object.entries(errorTable)
    .filter(([reason, { text }]) => !text.startsWith('keelson: ') && !impossible.test(reason) && reason !== linked)
    .map(([, { text }]) => describeError(text))
    .filter((shown) => !/\. [A-Z]/.test(shown))
  assert.deepEqual(bare, [])
})

test('commands are found in advice, without the sentence around them', () => {
  const rows: readonly (readonly [string, ...string[]])[] = [
    ['run keelsonctl member remove 8e9e, and start a new member', 'keelsonctl member remove 8e9e'],
    ['with keelsonctl weigh; then keelsonctl alarm disarm', 'keelsonctl weigh', 'keelsonctl alarm disarm'],
    ['confirm with keelsonctl doctor --hash that the others agree', 'keelsonctl doctor --hash'],
    ['a fast disk (keelsonctl move-leader), and more', 'keelsonctl move-leader'],
    ["see 'keelsonctl replica status' and this member's log", 'keelsonctl replica status'],
    ['run keelsonctl replica forget --force. Then wait', 'keelsonctl replica forget --force'],
    [
      String.raw`run keelsonctl revert 'it'\''s, a/' --endpoints=a:1,b:2 first`,
      String.raw`keelsonctl revert 'it'\''s, a/' --endpoints=a:1,b:2`,
    ],
    ['run kubectl keelson cleanup --keep-backups', 'kubectl keelson cleanup --keep-backups'],
    ['see docs/guides/keelsonctl.md, or use keelsonctl instead'],
  ]
  for (const [sentence, ...commands] of rows) {
    const parts = splitCommands(sentence)
    assert.deepEqual(
      parts.flatMap(({ text, isCommand }) => (isCommand ? [text] : [])),
      commands,
    )
    assert.equal(parts.map(({ text }) => text).join(''), sentence)
  }
})

test('authentication may be enabled only if an administrator can log in, by password or certificate', () => {
  const user = (name: string, hasPassword: boolean, isAdmin = true) => ({ name, hasPassword, isAdmin })
  const check = (acceptsCertificates: boolean, ...users: ReturnType<typeof user>[]) =>
    checkEnabling({ users, acceptsCertificates }) ?? 'allowed'
  assert.match(check(true, user('ann', true)), /no user named root/)
  assert.match(check(true, user('root', true, false)), /does not have the role/)
  assert.match(check(false, user('root', false), user('ann', true, false)), /Nobody could log in/)
  assert.equal(check(false, user('root', true)), 'allowed')
  assert.equal(check(true, user('root', false)), 'allowed')
  assert.equal(check(false, user('root', false), user('ann', true)), 'allowed')
})
