import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readEnvironment } from './environment.ts'

test('passwords in environment variables are used, but never logged', () => {
  const env = {
    ETCD_DISCOVERY_USER: 'ann:hunter2',
    ETCD_DISCOVERY_PASSWORD: '"hunter2"',
    KEELSON_FOLOW_PASSWORD: 'hunter2',
  }
  const { variables, log } = readEnvironment(env, new Set())
  assert.deepEqual(
    variables.map(({ text }) => text),
    ['"hunter2"', 'ann:hunter2'],
  )
  assert.match(JSON.stringify(log), /ann:\[redacted\]/)
  assert.doesNotMatch(JSON.stringify(log), /hunter2/)
})
