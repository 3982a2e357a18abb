import assert from 'node:assert/strict'
import { test } from 'node:test'
import { redactArguments, redactStrayWord, redactText, redactValue } from './redact.ts'

test('passwords are hidden in every form of a flag, and other values are kept', () => {
  const args = ['--follow-user', 'root:a=b', '-follow-password=c:d', '--follow', 'http://h:1', '--discovery-user=u:p']
  assert.deepEqual(redactArguments([...args, '--follow-password e', '--join=u:p@h:1', 'u:p@h:1']), [
    ...['--follow-user', 'root:[redacted]', '-follow-password=[redacted]', '--follow', 'http://h:1'],
    ...['--discovery-user=u:[redacted]', '--follow-password [redacted]', '--join=[redacted]@h:1', '[redacted]@h:1'],
  ])
})

test('a stray word is hidden only after a login', () => {
  assert.equal(redactStrayWord(['--user', 'root', 'secret'], 2), '[redacted]')
  assert.equal(redactStrayWord(['--password=two', 'words'], 1), '[redacted]')
  assert.equal(redactStrayWord(['--password=a', '--auto-tls', 'false'], 2), 'false')
})

for (const [value, shown = value] of [
  ['https://u:p@h:1', 'https://[redacted]@h:1'],
  ['https://token@h:1', 'https://[redacted]@h:1'],
  ['a=http://a:1,b=http://u:p/@,? "x@b:2,c=http://c:3', 'a=http://a:1,b=http://[redacted]@b:2,c=http://c:3'],
  ['u:p@h:1', '[redacted]@h:1'],
  ['https://h/x.db?X-Amz-Signature=abc', 'https://h/x.db?[redacted]'],
  ['-----BEGIN EC PRIVATE KEY-----\nMHc+/=\n-----END EC PRIVATE KEY-----', '[redacted]'],
  ['AGE-SECRET-KEY-1QQPQ', '[redacted]'],
  ['s3://bucket/team@example/x.db'],
  ['unix:///run/user@1000/keelson'],
  ['/var/lib/keelson@1'],
  ['http://[::1]:2379'],
] as [string, string?][]) {
  test(`the value ${JSON.stringify(value)} is shown as ${shown}`, () => assert.equal(redactValue(value), shown))
}

test('a log line stays valid JSON, and keeps everything but the secrets', () => {
  const line = {
    error: 'cannot reach "https://u:p"\\@h:1" as ann@example.org',
    url: 'http://h:1/?token=a',
    file: 'open -----BEGIN PRIVATE KEY-----\nMHc\n-----END PRIVATE KEY-----: no such file',
    quoted: '"http://h:1"',
    client: 'user:ann@example.org',
  }
  assert.deepEqual(JSON.parse(redactText(JSON.stringify(line))), {
    ...line,
    error: 'cannot reach "https://[redacted]@h:1" as ann@example.org',
    url: 'http://h:1/?[redacted]',
    file: 'open [redacted]: no such file',
  })
})
