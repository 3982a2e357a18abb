import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readdir, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { compiledUrl } from '../../../test/support/compiled.ts'
import { SimulatedDisk } from '../../../test/support/simulated/disk.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { DirectoryLocked, lockDirectory } from './directory-lock.ts'
import { FileLocksUnsupported, type Files } from './files.ts'
import { type Processes, type ProcessIdentity, realProcesses } from './processes.ts'
import { realFiles } from './real-files.ts'

const root = testDirectory({ after })

/** A fake process table in which `alive` holds the running PIDs. */
function processOf(pid: number, alive: Set<number>): Processes {
  return { self: { pid, startTicks: pid * 10, boot: 'b-1' }, isAlive: (identity) => alive.has(identity.pid) }
}

/** Spawns a process that holds the directory lock until it is killed. */
async function holder(directory: string): Promise<ChildProcess> {
  const script = `
    import { lockDirectory } from ${JSON.stringify(compiledUrl('src/platform/io/directory-lock.ts'))}
    import { realFiles } from ${JSON.stringify(compiledUrl('src/platform/io/real-files.ts'))}
    await lockDirectory(realFiles, ${JSON.stringify(directory)})
    console.log('locked')
    process.stdin.resume()`
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  await once(child.stdout ?? child, 'data')
  return child
}

test("lockDirectory: a second process gets the holder's PID, and succeeds after the holder is killed", async () => {
  const directory = await mkdtemp(join(root, 'kill-'))
  const child = await holder(directory)
  await assert.rejects(
    lockDirectory(realFiles, directory),
    (error) =>
      error instanceof DirectoryLocked && error.pid === child.pid && error.message.includes(`pid ${child.pid}`),
  )
  child.kill('SIGKILL')
  await once(child, 'exit')
  const lock = await lockDirectory(realFiles, directory)
  assert.equal((await readdir(directory)).length, 2, 'the name of the killed process is gone')
  await lock.release()
  assert.deepEqual(await readdir(directory), [])
})

test('lockDirectory: excludes a process that cannot see the holder, until the holder exits', async () => {
  const directory = await mkdtemp(join(root, 'container-'))
  const child = await holder(directory)
  // As in a container with its own PID namespace, no other process is visible, whatever the PID files say.
  const alone: Processes = { self: realProcesses.self, isAlive: () => false }
  const before = await readdir(directory)
  await assert.rejects(lockDirectory(realFiles, directory, alone), {
    name: 'DirectoryLocked',
    pid: undefined,
    message: /in another container or on another machine/,
  })
  assert.deepEqual(await readdir(directory), before, 'nothing was touched')
  child.kill('SIGKILL')
  await once(child, 'exit')
  await (await lockDirectory(realFiles, directory, alone)).release()
})

test('lockDirectory: without file locks, reports the limitation and falls back to PID files', async () => {
  const directory = await mkdtemp(join(root, 'names-'))
  const files: Files = {
    ...realFiles,
    lock: () => Promise.reject(new FileLocksUnsupported('no locks on this file system')),
  }
  const lock = await lockDirectory(files, directory)
  assert.equal(lock.limitation, 'no locks on this file system')
  await assert.rejects(lockDirectory(files, directory), { name: 'DirectoryLocked', pid: process.pid })
  await lock.release()
  assert.deepEqual(await readdir(directory), [])
})

test('lockDirectory: respects an older release that created only a PID file', async () => {
  const directory = await mkdtemp(join(root, 'older-'))
  const older = `lock.${process.ppid}.7.b-1`
  await writeFile(join(directory, older), '')
  const processes = processOf(process.pid, new Set([process.ppid]))
  await assert.rejects(lockDirectory(realFiles, directory, processes), { name: 'DirectoryLocked', pid: process.ppid })
  await (await lockDirectory(realFiles, directory, processes, { trustsKernelLock: true })).release()
  await (await lockDirectory(realFiles, directory, processes)).release()
})

test('lockDirectory: the same process cannot acquire the lock twice', async () => {
  const directory = await mkdtemp(join(root, 'twice-'))
  const lock = await lockDirectory(realFiles, directory)
  await assert.rejects(lockDirectory(realFiles, directory), { name: 'DirectoryLocked', pid: process.pid })
  await lock.release()
  await (await lockDirectory(realFiles, directory)).release()
})

test('lockDirectory: ignores a PID that was reused or predates a reboot', async () => {
  const directory = await mkdtemp(join(root, 'reused-'))
  const { pid, startTicks, boot } = realProcesses.self
  await writeFile(join(directory, `lock.${pid}.${startTicks + 1}.${boot}`), '')
  await writeFile(join(directory, `lock.${pid}.${startTicks}.00000000-0000-0000-0000-000000000000`), '')
  await writeFile(join(directory, 'lock.txt'), 'not ours')
  const lock = await lockDirectory(realFiles, directory)
  await lock.release()
  assert.deepEqual(await readdir(directory), ['lock.txt'])
})

test('realProcesses: distinguishes this process from another with the same PID', () => {
  const { self, isAlive } = realProcesses
  const rows: { who: ProcessIdentity; alive: boolean }[] = [
    { who: self, alive: true },
    { who: { ...self, boot: 'another' }, alive: false },
    { who: { ...self, startTicks: self.startTicks + 1 }, alive: self.startTicks === -1 },
    { who: { ...self, startTicks: 0 }, alive: true },
    { who: { pid: 2 ** 22 + 1, startTicks: 0, boot: self.boot }, alive: false },
  ]
  for (const { who, alive } of rows) assert.equal(isAlive(who), alive, JSON.stringify(who))
})

test('lockDirectory: two contenders never both succeed in any interleaving, even with PID files alone', async () => {
  for (let turn = 0; turn < 80; turn++) {
    const disk = new SimulatedDisk(turn)
    const namesAlone = turn % 2 === 0 ? {} : { lock: () => Promise.reject(new FileLocksUnsupported('none')) }
    const files = { ...disk.start(), ...namesAlone }
    await files.makeDirectory('/data')
    disk.poke('/data/lock.7.70.b-1', Buffer.alloc(0))
    const alive = new Set([1, 2])
    // The second process starts when the first reaches step number `turn`.
    let second: Promise<PromiseSettledResult<unknown>[]> | undefined
    const start = (pid: number): Promise<PromiseSettledResult<unknown>[]> =>
      Promise.allSettled([lockDirectory(files, '/data', processOf(pid, alive))])
    const at = disk.operations + 1 + ((turn >> 1) % 9)
    disk.onOperation = () => {
      if (disk.operations === at) second = start(2)
    }
    const first = await start(1)
    second ??= start(2)
    const outcomes = [...first, ...(await second)]
    assert.ok(outcomes.filter(({ status }) => status === 'fulfilled').length <= 1, `turn ${turn}`)
    for (const outcome of outcomes) {
      if (outcome.status === 'rejected') assert.ok(outcome.reason instanceof DirectoryLocked, String(outcome.reason))
    }
  }
})

test('lockDirectory: a release leaves the lock of a new directory at the same path alone', async () => {
  const directory = await mkdtemp(join(root, 'replaced-'))
  const old = await lockDirectory(realFiles, directory)
  await rename(directory, `${directory}.old`)
  await mkdir(directory)
  await using _current = await lockDirectory(realFiles, directory)
  await old.release()
  assert.equal((await readdir(directory)).length, 2)
})
