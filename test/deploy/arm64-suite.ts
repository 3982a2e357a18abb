/**
 * `npm run suite -- arm64`: packs the project with the cross-compiled RocksDB, installs the tarball for arm64, and runs it with
 * Node.js for arm64 under QEMU's user-mode emulation. Needs x64 Debian 12 with `g++-aarch64-linux-gnu` and `qemu-user`.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../src/client/index.ts'
import { chooseProfile } from '../../src/server/app/runtime-profile.ts'
import { projectRoot } from '../support/installation.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { fetchNode, mainRelease } from '../support/node-releases.mjs'
import { testDirectory } from '../support/temporary-directory.ts'

const emulator = 'qemu-aarch64'
const emulatedNode = ['-L', '/usr/aarch64-linux-gnu', join(fetchNode(mainRelease, 'linux-arm64'), 'node')]
const timeouts = { dialTimeoutMs: 120_000, requestTimeoutMs: 120_000 }

function run(cwd: string, program: string, ...args: string[]): void {
  execFileSync(program, args, { cwd, stdio: ['ignore', 'inherit', 'inherit'] })
}

/** Returns the path of the installed `keelson.js`. */
function installForArm64(project: string): string {
  run(projectRoot, 'npm', 'pack', '--silent', `--pack-destination=${project}`)
  const [tarball] = readdirSync(project)
  writeFileSync(join(project, 'package.json'), '{}')
  // `npm run` exports the settings of Keelson's own .npmrc, which a user's project does not have.
  const flags = ['--cpu=arm64', '--no-strict-allow-scripts', '--prefer-offline', '--no-audit', '--no-fund']
  run(project, 'npm', 'install', ...flags, `./${tarball}`)
  return join(project, 'node_modules/keelson/dist/cli/keelson.js')
}

function startEmulated(program: string, dataDir: string): Promise<KeelsonProcess> {
  const { semiSpaceMiB, malloc } = chooseProfile(totalmem())
  return KeelsonProcess.start({
    dataDir,
    program,
    node: [emulator, ...emulatedNode],
    // A member that lacks a startup setting executes Node.js again, which would bypass the emulator.
    nodeArgs: ['--max-old-space-size=1024', `--max-semi-space-size=${semiSpaceMiB}`],
    env: malloc,
  })
}

/** Checks that the member has the values in `written`, writes more, and stops the member. */
async function readAndWrite(starting: Promise<KeelsonProcess>, written: Map<string, Buffer>): Promise<void> {
  await using member = await starting
  await using client = new Client({ endpoints: [member.endpoint], ...timeouts })
  for (const [key, value] of written) assert.deepEqual((await client.kv.get(key)).kvs[0]?.value, value, key)
  for (let i = 0; i < 100; i++) {
    // Half of each value can be compressed, so that both processors read the other's Snappy blocks.
    const key = `key-é-${written.size}`
    const value = Buffer.concat([randomBytes(5000), Buffer.alloc(5000)])
    await client.kv.put(key, value)
    written.set(key, value)
  }
  await client.close()
  assert.deepEqual(await member.stop(), { code: 0, signal: null })
}

run(projectRoot, emulator, ...emulatedNode, '--print', '"Node.js " + process.version + " on " + process.arch')
if (!existsSync(join(projectRoot, 'dist/native/linux-arm64.node')))
  run(projectRoot, process.execPath, 'deploy/rocksdb/cross-compile.mjs')

test("the engine's contract tests pass on arm64", () => {
  run(projectRoot, emulator, ...emulatedNode, 'src/storage/engine/rocksdb/rocksdb.test.ts')
})

test('a data directory moves from x64 to the package on arm64, and back', async (t) => {
  const program = installForArm64(testDirectory(t))
  const dataDir = testDirectory(t)
  const tables = (): string[] => readdirSync(join(dataDir, 'member/state')).filter((name) => name.endsWith('.sst'))
  const written = new Map<string, Buffer>()
  // RocksDB turns the writes of one run into a table file when the next run starts, at the latest.
  for (let i = 0; i < 2; i++) await readAndWrite(KeelsonProcess.start({ dataDir }), written)
  const fromX64 = tables()
  assert.ok(fromX64.length > 0, 'x64 has written a table file')
  for (let i = 0; i < 2; i++) await readAndWrite(startEmulated(program, dataDir), written)
  assert.ok(
    tables().some((name) => !fromX64.includes(name)),
    'arm64 has written a table file',
  )
  await readAndWrite(KeelsonProcess.start({ dataDir }), written)
})
