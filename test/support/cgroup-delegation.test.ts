import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { test } from 'node:test'
import { type CgroupFiles, delegateMemoryController } from './cgroup-delegation.ts'

const failure = (code: string) => Object.assign(new Error(code), { code })

/** The cgroup `/job`, under the kernel's rule that a cgroup has either processes or controllers for its children. */
class FakeCgroup implements CgroupFiles {
  controllers = 'cpu memory pids\n'
  subtreeControl = ''
  readonly pids = new Set(['1', '20'])
  readonly children = new Map<string, string[]>()
  afterListing: (() => void)[] = []

  read(path: string): string {
    if (path === '/job/cgroup.controllers') return this.controllers
    assert.equal(path, '/job/cgroup.procs')
    const listed = [...this.pids].join('\n')
    this.afterListing.shift()?.()
    return listed
  }

  write(path: string, text: string): void {
    if (path === '/job/cgroup.subtree_control') {
      if (this.pids.size > 0) throw failure('EBUSY')
      this.subtreeControl = text
      return
    }
    const child = this.children.get(dirname(path)) ?? assert.fail(`${path} does not exist`)
    if (!this.pids.delete(text)) throw failure('ESRCH')
    child.push(text)
  }

  ensureDirectory(path: string): void {
    this.children.set(path, this.children.get(path) ?? [])
  }
}

test('the controller is enabled after all processes have moved to a leaf, even if some start and exit meanwhile', () => {
  const cgroup = new FakeCgroup()
  cgroup.afterListing = [() => cgroup.pids.add('300').delete('20')]
  assert.equal(delegateMemoryController('/job', cgroup), '/job')
  assert.equal(cgroup.subtreeControl, '+memory')
  assert.deepEqual([...cgroup.children.values()], [['1', '300']])
})

test('a process in the leaf does not nest another leaf', () => {
  const cgroup = new FakeCgroup()
  delegateMemoryController('/job', cgroup)
  const [leaf = assert.fail()] = cgroup.children.keys()
  assert.equal(delegateMemoryController(leaf, cgroup), '/job')
  assert.equal(cgroup.children.size, 1)
})

test('no process moves if the memory controller is not available', () => {
  const cgroup = new FakeCgroup()
  cgroup.controllers = 'cpu pids\n'
  assert.throws(() => delegateMemoryController('/job', cgroup), /not available in \/job/)
  assert.equal(cgroup.children.size, 0)
})
