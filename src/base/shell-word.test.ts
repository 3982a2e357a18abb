import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { quoteShellWord } from './shell-word.ts'

test('bash reads a quoted word back unchanged, and the quoted form has no invisible characters', () => {
  const words = ['m1', '', 'a b', "it's", '$(echo x) `echo y` *', 'http://[::1]:2380', "db\u202e1\x07'\\n\n", 'größe']
  const quoted = words.map(quoteShellWord).join(' ')
  assert.doesNotMatch(quoted, /\p{C}/u)
  const printed = execFileSync('bash', ['-c', `printf '%s\\0' ${quoted}`], { encoding: 'utf8' })
  assert.deepEqual(printed.split('\0').slice(0, -1), words)
})
