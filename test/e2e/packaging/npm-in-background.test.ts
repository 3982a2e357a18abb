/** What happens to a member run by `npm start` when the process that launched npm exits. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'

const module = new URL('../../../scripts/end-with-npm.ts', import.meta.url).href

/** Runs the check for npm after this process's grandparent has changed. */
const script = `
import { readFileSync } from 'node:fs'
let look
globalThis.setInterval = (given) => { look = given; return { unref() {} } }
const { whenNpmIsGone } = await import('${module}')
let said = 'goes on'
whenNpmIsGone(() => { said = 'stops' })
const beyond = () => readFileSync('/proc/' + process.ppid + '/stat', 'utf8').split(') ').at(-1).split(' ')[1]
const first = beyond()
console.error('ready')
while (beyond() === first) await new Promise((resolve) => setTimeout(resolve, 10))
look()
console.log(said)
`
const npm = `require('child_process').spawn(process.execPath, ['--input-type=module', '-e', process.argv[1]], { stdio: 'inherit' })`

test('a member keeps running after the shell that put npm in the background exits', {
  skip: process.platform !== 'linux',
}, async () => {
  const shell = spawn('sh', ['-c', '"$0" "$@" & read line', process.execPath, '-e', npm, script], {
    env: { PATH: process.env['PATH'] ?? '', npm_lifecycle_event: 'start' },
  })
  shell.stderr.once('data', () => shell.stdin.end())
  assert.equal(await text(shell.stdout), 'goes on\n')
})
