import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { defaultKubeconfigs, loadContext } from './kubeconfig.ts'

const kubeconfig = (name: string) => ({
  'current-context': name,
  contexts: [{ name, context: { cluster: name, user: 'admin', namespace: `in-${name}` } }, { name: 'unfinished' }],
  clusters: [{ name, cluster: { server: `https://${name}.example` } }],
  users: [{ name: 'admin', user: { token: name } }],
})

test('the files of KUBECONFIG are merged as by kubectl: the first wins, and empty or missing ones are skipped', (t) => {
  const folder = testDirectory(t)
  const contents = {
    empty: '',
    staging: JSON.stringify(kubeconfig('staging')),
    prod: JSON.stringify(kubeconfig('prod')),
  }
  for (const [name, text] of Object.entries(contents)) writeFileSync(join(folder, name), text)
  const files = defaultKubeconfigs({
    KUBECONFIG: ['missing', ...Object.keys(contents)].map((name) => join(folder, name)).join(delimiter),
  })
  const summary = (context?: string) => {
    const { cluster, user, namespace } = loadContext(files, context)
    return [cluster.server, user.token, namespace]
  }
  assert.deepEqual(summary(), ['https://staging.example', 'staging', 'in-staging'])
  assert.deepEqual(summary('prod'), ['https://prod.example', 'staging', 'in-prod'])
  assert.throws(() => summary('test'), /there is no context test in .*staging/)
})

for (const [rest, message] of [
  ['sesame\n   name: a', /at line 4, column \d+/],
  ['>- sesame', /at line 3, column \d+/],
  ['|sesame', /at line 3, column \d+/],
  ['*sesame', /Unresolved alias/],
  ['!sesame!', /Invalid tag.* at line 3, column \d+/],
  ['"a\\Usesame12"', /Invalid escape sequence.* at line 3, column \d+/],
] as const) {
  test(`the syntax error in ${JSON.stringify(`token: ${rest}`)} names the file, but quotes no credential`, (t) => {
    const file = join(testDirectory(t), 'config')
    writeFileSync(file, `users:\n- user:\n    token: ${rest}\n`)
    assert.throws(() => loadContext([file]), { message: new RegExp(`^cannot read .*config: .*${message.source}`) })
    assert.throws(
      () => loadContext([file]),
      (error) => !inspect(error).includes('sesame'),
    )
  })
}

test('only the first document of a kubeconfig counts, as with kubectl', (t) => {
  const file = join(testDirectory(t), 'config')
  const clusters = 'clusters: [{name: c, cluster: {server: "https://c.example"}}]'
  writeFileSync(file, `${clusters}\ncontexts: [{name: c, context: {cluster: c}}]\n---\nclusters: []\n`)
  assert.equal(loadContext([file], 'c').cluster.server, 'https://c.example')
})

test('a thousand contexts can inherit from one anchor', (t) => {
  const file = join(testDirectory(t), 'config')
  const lines = [
    'clusters: [{name: c, cluster: {server: "https://c.example"}}]',
    'contexts:',
    '- {name: base, context: &base {cluster: c}}',
    ...Array.from({ length: 1000 }, (_, i) => `- {name: c${i}, context: {<<: *base, namespace: n${i}}}`),
  ]
  writeFileSync(file, lines.join('\n'))
  const { cluster, namespace } = loadContext([file], 'c999')
  assert.deepEqual([cluster.server, namespace], ['https://c.example', 'n999'])
})

test('a context and a user inherit through merge keys, as with kubectl', (t) => {
  const file = join(testDirectory(t), 'config')
  const lines = [
    'current-context: derived',
    'clusters: [{name: c, cluster: {server: "https://c.example"}}]',
    'contexts:',
    '- {name: base, context: &context {cluster: c, user: base, namespace: prod}}',
    '- {name: derived, context: {<<: *context, user: derived}}',
    'users:',
    '- {name: base, user: &user {token: sesame, as-uid: "7"}}',
    '- {name: derived, user: {<<: *user}}',
  ]
  writeFileSync(file, lines.join('\n'))
  const { namespace, user, impersonation } = loadContext([file])
  assert.deepEqual([namespace, user.token, impersonation], ['prod', 'sesame', { 'Impersonate-Uid': ['7'] }])
})
