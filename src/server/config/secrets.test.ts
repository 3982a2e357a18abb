import assert from 'node:assert/strict'
import { test } from 'node:test'
import { redactArguments } from './secrets.ts'

test('passwords are hidden in both forms of a flag, and other values are kept', () => {
  const args = ['--follow-user', 'root:a=b', '-follow-password=c:d', '--follow', 'http://h:1', '--discovery-user=u:p']
  assert.deepEqual(redactArguments(args), [
    ...['--follow-user', 'root:[redacted]', '-follow-password=[redacted]', '--follow', 'http://h:1'],
    '--discovery-user=u:[redacted]',
  ])
})
