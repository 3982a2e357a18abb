import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { test } from 'node:test'

test('V8 applies the heap growth factor, which shrinks as the heap grows', () => {
  const program = `
    import { tuneHeapGrowth } from './src/server/app/heap-growth.ts'
    for (const mib of [20, 50, 100, 200]) {
      tuneHeapGrowth(mib * 2 ** 20)
      gc()
    }`
  const flags = ['--import=tsx', '--input-type=module', '--expose-gc', '--trace-gc-verbose']
  const trace = execFileSync(process.execPath, [...flags, '-e', program], { encoding: 'utf8' })
  // Node 20 prints the effective factor after the limit. Node 24 prints it on the previous line.
  const printed = /Limit: .*KB \(/.test(trace)
    ? /HeapController\] Limit: .*\(([\d.]+)/g
    : /HeapController\] factor ([\d.]+)/g
  const factors = [...trace.matchAll(printed)].map(([, factor]) => Number(factor))
  // V8 may run an extra collection of its own.
  assert.deepEqual(factors.filter((factor, i) => factor !== factors[i - 1]).slice(-4), [4, 2.5, 2, 1.5])
})

test('V8 shrinks the young generation on request, and keeps it small', () => {
  const program = `
    import { setImmediate } from 'node:timers/promises'
    import { getHeapSpaceStatistics } from 'node:v8'
    import { startFullCollection } from './src/platform/io/young-collector.ts'
    import { setV8Flag } from './src/platform/io/v8-flags.ts'
    import { tuneCompiler } from './src/server/app/compiler-tuning.ts'
    const youngMiB = () => getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size / 2 ** 20
    globalThis.kept = []
    while (youngMiB() < 16) kept.push(new Array(10_000).fill(0))
    gc()
    startFullCollection({ shrinks: true })
    while (youngMiB() > 4) await setImmediate()
    setV8Flag('semi-space-growth-factor', 1)
    tuneCompiler()
    for (let i = 0; i < 500; i++) kept.push(new Array(10_000).fill(0))
    console.log(String(youngMiB() <= 4))`
  const flags = [
    '--import=tsx',
    '--input-type=module',
    '--expose-gc',
    '--no-memory-reducer',
    '--heap-growing-percent=300',
  ]
  const { stdout, stderr } = spawnSync(process.execPath, [...flags, '-e', program], {
    encoding: 'utf8',
    timeout: 60_000,
  })
  assert.equal(stdout, 'true\n', stderr)
  assert.doesNotMatch(stderr, /flag/)
})
