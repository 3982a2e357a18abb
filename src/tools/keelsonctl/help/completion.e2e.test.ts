/** Runs the completion scripts in each shell that is installed. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import { program } from '../program.ts'
import { loadCommands } from '../shared/lazy-program.ts'
import { bashCompletion } from './completion-bash.ts'
import { fishCompletion } from './completion-fish.ts'
import { collectCompletionWords } from './completion-words.ts'
import { zshCompletion } from './completion-zsh.ts'

/** `words` is the command line after the program name. Its last word is the one to complete. */
const rows = [
  { name: 'a command', words: ['ma'], want: ['make-mirror'] },
  { name: 'all commands with the same prefix', words: ['de'], want: ['defrag', 'del'] },
  { name: 'a subcommand', words: ['lease', 'k'], want: ['keep-alive'] },
  { name: 'after global flags and their values', words: ['--hex', '-w', 'json', 'member', 'pr'], want: ['promote'] },
  { name: 'a flag of the command', words: ['get', 'key', '--pr'], want: ['--prefix', '--print-value-only'] },
  { name: 'a flag of a subcommand', words: ['member', 'add', '--lea'], want: ['--learner'] },
  { name: 'a global flag', words: ['put', '--cac'], want: ['--cacert'] },
  { name: 'the value of a flag', words: ['get', '--order', 'D'], want: ['DESCEND'] },
  { name: 'the value of a short flag', words: ['member', 'list', '-w', 'ta'], want: ['table'] },
  { name: 'the value of an argument', words: ['completion', 'z'], want: ['zsh'] },
  { name: 'nothing for a key', words: ['get', 'le'], want: [] },
]

const scripts = collectCompletionWords(await loadCommands(program))
let folder = ''
before(() => {
  folder = mkdtempSync(join(tmpdir(), 'keelson-completion-'))
  writeFileSync(join(folder, 'bash'), bashCompletion('keelsonctl', scripts))
  writeFileSync(join(folder, 'zsh'), zshCompletion('keelsonctl', scripts))
  writeFileSync(join(folder, 'fish'), fishCompletion('keelsonctl', scripts))
})
after(() => rmSync(folder, { recursive: true }))

/** Returns a shell's output lines, sorted. Skips the test and returns undefined if the shell is not installed. */
function run(t: TestContext, shell: string, args: readonly string[], script: string, words: readonly string[]) {
  const { error, stdout, stderr } = spawnSync(shell, [...args, '-c', script, join(folder, shell), ...words], {
    encoding: 'utf8',
    cwd: folder,
    env: { PATH: process.env['PATH'], HOME: folder },
  })
  if (error !== undefined) {
    t.skip(`no ${shell}: ${error.message}`)
    return undefined
  }
  assert.equal(stderr, '')
  return stdout.split('\n').filter(Boolean).sort()
}

const inBash = `source "$0"
COMP_WORDS=(keelsonctl "$@"); COMP_CWORD=$#
_keelsonctl
(( \${#COMPREPLY[@]} )) && printf '%s\\n' "\${COMPREPLY[@]}"
true`

/** zsh completes only at an interactive prompt, so stub its completion functions to capture the candidates. */
const inZsh = `compdef() { }
_describe() { local each; for each in $reply; do [[ $each == $words[CURRENT]* ]] && print -r -- \${each%%:*}; done }
compadd() { local each; shift; for each in $@; do [[ $each == $words[CURRENT]* ]] && print -r -- $each; done }
_files() { print '<files>' }
source "$0"
words=(keelsonctl "$@"); CURRENT=$#words
_keelsonctl
true`

const inFish = `source $argv[1]
complete -C (string join ' ' -- keelsonctl $argv[2..-1]) | string replace -r '\\t.*' ''`

for (const { name, words, want } of rows) {
  test(`completion in bash: ${name}`, (t) => {
    const offered = run(t, 'bash', ['--norc'], inBash, words)
    if (offered !== undefined) assert.deepEqual(offered, want)
  })
  test(`completion in zsh: ${name}`, (t) => {
    const offered = run(t, 'zsh', ['-f'], inZsh, words)
    if (offered !== undefined) assert.deepEqual(offered, want)
  })
  test(`completion in fish: ${name}`, (t) => {
    const offered = run(t, 'fish', ['--no-config'], inFish, words)
    if (offered !== undefined) assert.deepEqual(offered, want)
  })
}

test('completion in bash: a value after an equals sign, which bash splits into a separate word', (t) => {
  const offered = run(t, 'bash', ['--norc'], inBash, ['get', '--write-out', '=', 'fi'])
  if (offered !== undefined) assert.deepEqual(offered, ['fields'])
})

test('completion in bash: file names for a flag or argument that takes a file', (t) => {
  const file = run(t, 'bash', ['--norc'], inBash, ['--cacert', 'fi'])
  if (file === undefined) return
  assert.deepEqual(file, ['fish'])
  assert.deepEqual(run(t, 'bash', ['--norc'], inBash, ['snapshot', 'status', 'fi']), ['fish'])
})
