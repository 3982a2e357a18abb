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

test('a syntax error names the file and the line, but quotes no credential', (t) => {
  const file = join(testDirectory(t), 'config')
  writeFileSync(file, 'users:\n- user:\n    token: sesame\n   name: a\n')
  assert.throws(
    () => loadContext([file]),
    (error) =>
      /cannot read .*config: .*at line 4, column \d+/.test(inspect(error)) && !inspect(error).includes('sesame'),
  )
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
