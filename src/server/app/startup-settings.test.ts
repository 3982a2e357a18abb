import assert from 'node:assert/strict'
import { test } from 'node:test'
import { missingSettings } from './startup-settings.ts'

const GiB = 2 ** 30
const machine = { processors: 8, quotaBytes: 2 * GiB, nodeOptions: [], env: {} }
const container = { ...machine, limits: { heapBytes: GiB, processBytes: 2 * GiB } }

test('a member gets two arenas under any limit, and a smaller young generation below 512 MiB', () => {
  for (const [processBytes, options, arenas] of [
    [GiB / 2 - 1, ['--max-semi-space-size=4'], '2'],
    [GiB / 2, ['--max-semi-space-size=8'], '2'],
    [GiB, ['--max-semi-space-size=8'], '2'],
  ] as const) {
    const { nodeOptions, env } = missingSettings({ ...machine, limits: { heapBytes: GiB, processBytes } })
    assert.deepEqual([nodeOptions, env['MALLOC_ARENA_MAX']], [options, arenas])
  }
})

test("a member under a limit sets its heap sizes and malloc's thresholds, and needs no second restart", () => {
  const settings = missingSettings(container)
  assert.deepEqual(settings.nodeOptions, ['--max-old-space-size=1280', '--max-semi-space-size=8'])
  assert.deepEqual(Object.keys(settings.env), [
    'UV_THREADPOOL_SIZE',
    'MALLOC_MMAP_THRESHOLD_',
    'MALLOC_TRIM_THRESHOLD_',
    'MALLOC_ARENA_MAX',
  ])
  assert.deepEqual(missingSettings({ ...container, ...settings }), { nodeOptions: [], env: {} })
})

test("the user's settings are kept", () => {
  const chosen = {
    nodeOptions: ['--max_old_space_size=100', '--max-semi-space-size=64'],
    env: { MALLOC_MMAP_THRESHOLD_: '1', UV_THREADPOOL_SIZE: '4' },
  }
  const { nodeOptions, env } = missingSettings({ ...container, ...chosen })
  assert.deepEqual([nodeOptions, Object.keys(env)], [[], ['MALLOC_TRIM_THRESHOLD_', 'MALLOC_ARENA_MAX']])
})

test("V8's background threads leave one processor to the main thread", () => {
  const limits = { heapBytes: 4 * GiB, processBytes: 16 * GiB }
  const optionsFor = (processors: number, nodeOptions: string[] = []) =>
    missingSettings({
      ...machine,
      limits,
      processors,
      nodeOptions: ['--max-semi-space-size=8', ...nodeOptions],
    }).nodeOptions.join()
  assert.deepEqual(
    [1, 2, 4, 5].map((processors) => optionsFor(processors)),
    ['--v8-pool-size=1', '--v8-pool-size=1', '--v8-pool-size=3', ''],
  )
  assert.equal(optionsFor(2, ['--v8-pool-size=4']), '')
})
