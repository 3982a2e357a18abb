import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchCgroupFreeMemory, watchCgroupMemoryLimit } from './cgroup-memory.ts'

const v2Mount = '35 24 0:30 / /sys/fs/cgroup rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate\n'
const service = { '/proc/self/mountinfo': v2Mount, '/proc/self/cgroup': '0::/db.slice/keelson.service\n' }

const cases: Record<string, [Record<string, string>, number]> = {
  'a systemd slice limits its service': [
    {
      ...service,
      '/sys/fs/cgroup/db.slice/keelson.service/memory.max': 'max\n',
      '/sys/fs/cgroup/db.slice/memory.max': '1000\n',
    },
    1000,
  ],
  'the lowest of several limits counts': [
    {
      ...service,
      '/sys/fs/cgroup/db.slice/keelson.service/memory.max': '700\n',
      '/sys/fs/cgroup/db.slice/memory.max': '1000\n',
    },
    700,
  ],
  'a container with a cgroup namespace sees its own limit at the root': [
    { ...service, '/proc/self/cgroup': '0::/\n', '/sys/fs/cgroup/memory.max': '500\n' },
    500,
  ],
  'version 1 reports the limit of a task that the container cannot see': [
    {
      '/proc/self/mountinfo':
        '40 35 0:33 /ecs/task/box /my\\040groups ro - cgroup cgroup rw,memory\n41 35 0:34 / /cpu rw - cgroup cgroup rw,cpu\n',
      '/proc/self/cgroup': '5:cpu:/other\n4:memory:/ecs/task/box\n',
      '/my groups/memory.stat': 'rss 5\nhierarchical_memory_limit 300\n',
      '/cpu/other/memory.stat': 'hierarchical_memory_limit 1\n',
    },
    300,
  ],
  'the throttling threshold is a limit, but a reservation is not': [
    {
      ...service,
      '/sys/fs/cgroup/db.slice/keelson.service/memory.low': '100\n',
      '/sys/fs/cgroup/db.slice/keelson.service/memory.high': '600\n',
      '/sys/fs/cgroup/db.slice/keelson.service/memory.max': '700\n',
    },
    600,
  ],
  'the throttling threshold of a slice limits its service': [
    { ...service, '/sys/fs/cgroup/db.slice/memory.high': '400\n' },
    400,
  ],
  'a cgroup without a limit has none': [service, Number.POSITIVE_INFINITY],
  'a system without cgroups has none': [{}, Number.POSITIVE_INFINITY],
}

for (const [name, [files, bytes]] of Object.entries(cases)) {
  test(name, () => assert.equal(watchCgroupMemoryLimit((path) => files[path])(), bytes))
}

const freeCases: typeof cases = {
  "the free memory is the least of all cgroups, including a slice's other services but not the page cache": [
    {
      ...service,
      '/sys/fs/cgroup/db.slice/keelson.service/memory.max': '700\n',
      '/sys/fs/cgroup/db.slice/keelson.service/memory.stat': 'anon 100\n',
      '/sys/fs/cgroup/db.slice/memory.max': '1000\n',
      '/sys/fs/cgroup/db.slice/memory.stat': 'anon 800\nfile 190\nshmem 50\nanon_thp 7\n',
    },
    150,
  ],
  'version 1 counts the other processes below the ancestor that has the limit': [
    {
      '/proc/self/mountinfo': '40 35 0:33 / /memory rw - cgroup cgroup rw,memory\n',
      '/proc/self/cgroup': '4:memory:/task/box\n',
      '/memory/task/box/memory.stat': 'hierarchical_memory_limit 300\ntotal_rss 10\n',
      '/memory/task/memory.stat': 'rss 0\nhierarchical_memory_limit 300\ntotal_rss 200\ntotal_shmem 30\n',
      '/memory/memory.stat': 'hierarchical_memory_limit 9223372036854771712\ntotal_rss 5000\n',
    },
    70,
  ],
  'a cgroup without a limit does not bound the free memory': [service, Number.POSITIVE_INFINITY],
}

for (const [name, [files, bytes]] of Object.entries(freeCases)) {
  test(name, () => assert.equal(watchCgroupFreeMemory((path) => files[path])(), bytes))
}

test('a changed limit is seen by the next read', () => {
  const files: Record<string, string> = { ...service, '/sys/fs/cgroup/db.slice/memory.max': '1000\n' }
  const read = watchCgroupMemoryLimit((path) => files[path])
  assert.equal(read(), 1000)
  files['/sys/fs/cgroup/db.slice/memory.max'] = '2000\n'
  assert.equal(read(), 2000)
})
