import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { testDirectory } from '../test/support/temporary-directory.ts'

const root = fileURLToPath(new URL('..', import.meta.url))

function node(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  return spawnSync(process.execPath, [...args], { cwd: root, encoding: 'utf8', env })
}

test('an unknown subcommand is rejected with the list of subcommands', () => {
  const { status, stderr } = node(['scripts/commands.ts', 'generate', 'prot'])
  assert.equal(status, 2)
  assert.match(stderr, /unknown subcommand "prot"[\s\S]*\n {2}proto /)
})

test('a subcommand without help of its own names the file with its options, instead of crashing', () => {
  const help = node(['scripts/commands.ts', 'chaos', '--help'])
  assert.equal(help.status, 0)
  assert.match(help.stdout, /\n {2}damage [\s\S]*options are in test\/chaos\/main\.ts/)
  const typo = node(['scripts/commands.ts', 'chaos', '--minuts', '1'])
  assert.equal(typo.status, 2)
  assert.match(typo.stderr, /^Unknown option '--minuts'.*\nThis subcommand's options are in /)
})

test('a subcommand receives the arguments that follow its name', () => {
  const { status, stdout } = node(['scripts/commands.ts', 'sim', 'raft', '--seed', '7', '--steps', '5'])
  assert.equal(status, 0)
  assert.match(stdout, /seed 7 passed/)
})

test('every tool that cannot be installed is reported, and the command fails', (t) => {
  const empty = testDirectory(t)
  const { status, stderr } = node(['scripts/commands.ts', 'tools'], { PATH: empty, XDG_CACHE_HOME: empty })
  assert.equal(status, 1)
  const failed = [...stderr.matchAll(/^npm run tools -- ([\w-]+) failed$/gm)].map(([, tool]) => tool)
  assert.deepEqual(failed, [
    'release',
    'etcd',
    'older-etcd',
    'raft-scenarios',
    'helm',
    'image-engine',
    'kubernetes',
    'kubernetes-addons',
    'cert-manager',
    'clients',
    'generators',
    'client-drivers',
    'rpc-suites',
    'consumers',
  ])
})
