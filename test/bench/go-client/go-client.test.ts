/** Runs every workload of `npm run bench -- go-client` at a tiny scale, against Keelson only. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readdir } from 'node:fs/promises'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { hasGo } from '../../support/install.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const skip = process.platform === 'linux' && hasGo() ? false : 'the benchmark needs Linux and Go'

const groups = [
  {
    flags: ['--only=leases-1,objects,keys,1gb,20gb,6gb,20gb-3', '--object-bytes=7000', '--scale=0.0005'],
    rows: [
      'fill, objects/s',
      'leader: fsyncs per 100',
      'second list, objects/s',
      'CPU time of all steps, ms',
      'V8 heap in use after the fill, MiB',
      'restart after kill -9, s',
      'whole run: peak anonymous memory, MiB',
      'adding a member, s',
      'replacement: duration, s',
      'follower returns: duration, s',
      'rolling restart: largest member, MiB',
    ],
  },
  {
    flags: ['--only=leases-1,pods', '--object-bytes=30000', '--no-prev-kv', '--scale=0.002'],
    rows: ['warm renewals/s', 'CPU time of the updates, ms', 'backup, s'],
  },
  {
    flags: ['--only=cost', '--scale=0.05'],
    rows: ['audit log: CPU time per request, us', '1,000 quotas: CPU time per request, us'],
  },
  {
    flags: ['--only=everyday', '--scale=0.02'],
    rows: [
      'warm: write p50, ms',
      'a follower starts and catches up, ms',
      'longest sync, at most, ms',
      'longest garbage collection, at most, ms',
      'longest event loop delay, ms',
    ],
  },
  {
    flags: ['--only=steady', '--scale=0.02'],
    rows: ['write p50, ms', 'write p99, ms', 'resident memory, MiB'],
  },
  { flags: ['--only=ceiling', '--scale=0.1'], rows: ['1000 in flight: its main thread, us'] },
  { flags: ['--only=repair', '--scale=0.02'], rows: ['repair / new member'] },
  // The well-behaved client has a fixed rate, so it needs more time to send any request.
  { flags: ['--only=neighbor-1', '--overloads=lists', '--scale=0.2'], rows: ['lists: put p99, ms'] },
]

for (const { flags, rows } of groups) {
  test(`the Go client benchmark reports its figures and removes its data: ${flags[0]}`, { skip }, async () => {
    await using scratch = await temporaryDirectory()
    const { stdout } = await promisify(execFile)(
      process.execPath,
      ['scripts/commands.ts', 'bench', 'go-client', '--no-etcd', '--pairs=1', ...flags],
      { cwd: root, env: { ...process.env, TMPDIR: scratch.path, NODE_DISABLE_COMPILE_CACHE: '1' } },
    )
    for (const row of rows) assert.match(stdout, new RegExp(`^${row} +[\\d,.]*[1-9]`, 'm'))
    const leftovers = (await readdir(scratch.path)).filter((name) => name.startsWith('keelson-'))
    assert.deepEqual(leftovers, [])
  })
}
