import assert from 'node:assert/strict'
import { test } from 'node:test'
import { largerHeapMiB } from './heap-limit.ts'

const rows = [
  { name: 'a small container', memory: 512, heap: 256, quota: 2048, want: undefined },
  { name: 'a container with a low soft limit', memory: 1024, heap: 256, quota: 2048, want: 512 },
  { name: "the chart's default", memory: 2048, heap: 1024, quota: 2048, want: 1280 },
  { name: 'a large container and quota', memory: 16_384, heap: 4096, quota: 8192, want: 12_288 },
  { name: 'a large machine with the default quota', memory: 65_536, heap: 4096, quota: 2048, want: undefined },
  { name: 'a large machine with a large quota', memory: 65_536, heap: 4096, quota: 8192, want: 16_384 },
  { name: 'no quota', memory: 8192, heap: 2048, quota: -1, want: 6144 },
]

for (const { name, memory, heap, quota, want } of rows) {
  test(`heap size for ${name}`, () => {
    assert.equal(largerHeapMiB({ heapBytes: heap * 2 ** 20, processBytes: memory * 2 ** 20 }, quota * 2 ** 20), want)
  })
}
