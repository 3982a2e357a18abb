import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { responseChunkBytes } from '../../protocols/api/responses/client-read.ts'
import { chooseProfile } from './runtime-profile.ts'

/** Returns the factor by which V8 lets the heap grow after a full collection. */
function growthFactor(limitMiB: number, ...nodeFlags: string[]): number {
  const program = `
    import { applyProfile, chooseProfile } from './src/server/app/runtime-profile.ts'
    applyProfile(chooseProfile(${limitMiB} * 2 ** 20))
    gc()`
  const flags = ['--input-type=module', '--expose-gc', '--trace-gc-verbose', ...nodeFlags]
  const { stdout: trace, stderr } = spawnSync(process.execPath, [...flags, '-e', program], { encoding: 'utf8' })
  assert.doesNotMatch(stderr, /flag/)
  return Number([...trace.matchAll(/HeapController\] factor ([\d.]+)/g)].at(-1)?.[1])
}

test("V8 accepts the flags, and grows the heap as the memory limit or the user's flag says", () => {
  assert.deepEqual(
    [growthFactor(384), growthFactor(512), growthFactor(1024), growthFactor(2048, '--heap_growing_percent=50')],
    [2, 2.5, 2.5, 1.5],
  )
})

test("under the chart's limits, malloc maps no fresh pages for a double-sized chunk of a list", () => {
  for (const limitMiB of [384, 2048]) {
    const { malloc } = chooseProfile(limitMiB * 2 ** 20)
    assert.ok(Number(malloc['MALLOC_MMAP_THRESHOLD_']) > 2 * responseChunkBytes, `${limitMiB} MiB`)
  }
})

test('freeing a Buffer discards no code that a member has optimized', () => {
  const program = `
    import { freeBuffer } from './src/base/free-buffer.ts'
    import { applyProfile, chooseProfile } from './src/server/app/runtime-profile.ts'
    applyProfile(chooseProfile(2 ** 30))
    const bytes = Buffer.alloc(20_000)
    function firstByte(of) { return of[0] }
    new Function('f', 'x', '%PrepareFunctionForOptimization(f); f(x); %OptimizeFunctionOnNextCall(f); f(x)')(firstByte, bytes)
    const status = new Function('f', 'return %GetOptimizationStatus(f)')
    const before = status(firstByte)
    freeBuffer(bytes)
    console.log(JSON.stringify([bytes.length, status(firstByte) - before]))`
  const flags = ['--input-type=module', '--allow-natives-syntax']
  const { stdout, stderr } = spawnSync(process.execPath, [...flags, '-e', program], { encoding: 'utf8' })
  assert.equal(stdout, '[0,0]\n', stderr)
})

test('an object starts in the young generation, even if all earlier objects of its literal have survived', () => {
  const program = `
    import { applyProfile, chooseProfile } from './src/server/app/runtime-profile.ts'
    applyProfile(chooseProfile(2 ** 30))
    const isYoung = new Function('object', 'return %InYoungGeneration(object)')
    const create = (revision) => ({ revision })
    const survivors = []
    let young = 0
    for (let batch = 0; batch < 100; batch++) {
      for (let i = 0; i < 10_000; i++) survivors.push(create(i))
      if (isYoung(survivors.at(-1))) young++
    }
    console.log(young)`
  const flags = ['--input-type=module', '--allow-natives-syntax', '--max-semi-space-size=1', '--single-threaded']
  const { stdout, stderr } = spawnSync(process.execPath, [...flags, '-e', program], { encoding: 'utf8' })
  assert.ok(Number(stdout) > 90, `${stdout}${stderr}`)
})
