import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { loadAllocator } from './allocator.ts'

const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } }
const skip = header.glibcVersionRuntime === undefined && 'needs glibc'

/** Frees 90 of 100 MiB of Buffers, between the statements `before` and `after`. Returns the growth of the process. */
function residentMiB({ before = '', after = '', env = {} }): number {
  const program = `
    import { loadAllocator } from './src/platform/io/allocator.ts'
    const allocator = loadAllocator(console)
    const start = process.memoryUsage.rss()
    allocator.optimizeFor('memory')
    ${before}
    globalThis.kept = Array.from({ length: 400 }, () => Buffer.alloc(256 * 1024, 1)).filter((_, i) => i % 10 === 9)
    await new Promise(setImmediate)
    gc()
    gc()
    ${after}
    console.log(String((process.memoryUsage.rss() - start) / 2 ** 20))`
  const args = ['--import=tsx', '--input-type=module', '--expose-gc', '-e', program]
  return Number(execFileSync(process.execPath, args, { encoding: 'utf8', env: { ...process.env, ...env } }))
}

test('freed Buffers stay resident for speed, until a trim', { skip }, () => {
  const before = "allocator.optimizeFor('speed')"
  assert.ok(residentMiB({ before }) > 70)
  assert.ok(residentMiB({ before, after: 'await allocator.trim()' }) < 40)
})

test('large Buffers are returned at once to save memory, unless the environment decides otherwise', { skip }, () => {
  assert.ok(residentMiB({}) < 40)
  assert.ok(residentMiB({ env: { MALLOC_MMAP_THRESHOLD_: '1048576' } }) > 70)
})

test('without the native module, the server says so', { skip }, (t) => {
  const info = t.mock.fn()
  const allocator = loadAllocator({ info }, () => assert.fail('no binary for this platform'))
  assert.equal(allocator, undefined)
  assert.match(info.mock.calls[0]?.arguments[1].error, /no binary for this platform/)
})
