/** The startup settings that the image's entry point predicts, compared with those that a member chooses without a prediction. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { runtimeEnvironment } from '../../../src/server/app/runtime-environment.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { projectRoot } from '../../support/installation.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { container, lacksPidNamespaces } from '../../support/pid-namespace.ts'
import { commandOutput } from '../../support/run-command.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const MiB = 2 ** 20
const image = testDirectory({ after })

/** Stands in for the server: applies the settings for a quota and a `--memory-limit-bytes`, and prints them. */
const server = `#!${process.execPath}
  const { reexecWithSettings } = require('${projectRoot}/dist/server/app/startup-settings.js')
  const { defaultHeapBytes, memoryLimits, nodeOptions } = require('${projectRoot}/dist/server/app/heap-limit.js')
  const [quotaBackendBytes, memoryLimitBytes] = process.argv.slice(2).map((word) => Number(word.split('=')[1]))
  const heapError = nodeOptions().join('') === '' ? defaultHeapBytes() - memoryLimits().heapBytes : 0
  if (Math.abs(heapError) > ${MiB}) throw new Error('defaultHeapBytes is wrong by ' + heapError)
  reexecWithSettings({ quotaBackendBytes, memoryLimitBytes }, true).then(() => {
    const malloc = Object.entries(process.env).filter(([name]) => name.startsWith('MALLOC_'))
    const settings = [...nodeOptions().filter(Boolean), ...malloc.map((pair) => pair.join('='))].sort()
    console.log(JSON.stringify({ settings, hasRestarted: '_KEELSON_RESTARTED' in process.env }))
  })`

/** Shows the limit `$0` on a machine of 64 GiB, in the files of both versions of cgroups. */
const showLimit = `mount -t tmpfs limits /sys/fs/cgroup; cd /sys/fs/cgroup
  echo 'MemTotal: 67108864 kB' >meminfo; mount --bind meminfo /proc/meminfo
  v1=memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup); v2=.$(sed -n 's/^0:://p' /proc/self/cgroup); mkdir -p "$v1" "$v2"
  for file in "$v1/memory.limit_in_bytes" "$v1/memory.soft_limit_in_bytes" "$v2/memory.max"; do echo "$0" >"$file"; done
  echo "hierarchical_memory_limit $0" >"$v1/memory.stat"; echo max >"$v2/memory.high"; echo 'max 100000' >"$v2/cpu.max"`

before(async () => {
  const launch = readFileSync(join(projectRoot, 'deploy/launch'), 'utf8')
  await mkdir(join(image, 'bin'))
  writeFileSync(join(image, 'keelson'), launch.replaceAll('/opt/keelson', image), { mode: 0o755 })
  writeFileSync(join(image, 'bin/keelson'), server, { mode: 0o755 })
})

interface Row {
  readonly limitMiB: number
  readonly quotaMiB?: number
  readonly flagMiB?: number
  readonly env?: NodeJS.ProcessEnv
  readonly restarts?: boolean
}

const shortRows: Row[] = [{ limitMiB: 2048 }, { limitMiB: 2048, flagMiB: 256, restarts: true }]
const furtherRows: Row[] = [
  ...[512, 1024, 1738, 1739, 3000, 4099, 8192, 15_359, 15_360, 2 ** 20].map((limitMiB) => ({ limitMiB })),
  { limitMiB: 511, restarts: true },
  { limitMiB: 2048, quotaMiB: 8192 },
  { limitMiB: 2048, quotaMiB: 512, restarts: true },
  { limitMiB: 32_768, quotaMiB: 8192, restarts: true },
  { limitMiB: 2048, env: { NODE_OPTIONS: '' } },
  { limitMiB: 2048, env: { NODE_OPTIONS: '--max-old-space-size=300' }, restarts: true },
  { limitMiB: 2048, env: { MALLOC_ARENA_MAX: '8' }, restarts: true },
]

for (const row of [...shortRows, ...furtherRows]) {
  const { limitMiB, quotaMiB = 2048, flagMiB = 0, env, restarts = false } = row
  test(`a member in the image gets the same settings as outside it: ${JSON.stringify(row)}`, {
    skip: (furtherRows.includes(row) && fullFormOnly) || lacksPidNamespaces,
  }, async () => {
    const flags = `--quota=${quotaMiB * MiB} --limit=${flagMiB * MiB}`
    const script = `${showLimit}; "$1/keelson" ${flags}; "$1/bin/keelson" ${flags}; exit`
    const output = await commandOutput('env', [...container, 'sh', '-ec', script, `${limitMiB * MiB}`, image], {
      env: { ...minimalEnv, ...runtimeEnvironment, ...env },
    })
    const [inside, outside] = output
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    assert.deepEqual(inside, { settings: outside.settings, hasRestarted: restarts })
  })
}
