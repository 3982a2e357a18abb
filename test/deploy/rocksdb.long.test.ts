/** How RocksDB's native module gets into `dist/native`, and what the loader says when it is not there. */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { flipBit } from '../support/flip-bit.ts'
import { projectRoot } from '../support/installation.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'

const skip = !(process.platform === 'linux' && process.arch === 'x64') && 'uses the prebuilt binary for x64 Linux'
const prebuilt = join(projectRoot, 'dist/native/linux-x64.node')

/** The parts of an installed package that prepare and load RocksDB, on a machine that claims to be arm64. */
async function installOnArm64(t: TestContext) {
  const directory = await temporaryDirectory()
  t.after(() => directory[Symbol.asyncDispose]())
  const root = directory.path
  for (const path of ['package.json', 'deploy/rocksdb', 'dist/base', 'dist/storage/engine']) {
    await cp(join(projectRoot, path), join(root, path), { recursive: true })
  }
  await mkdir(join(root, 'dist/native'))
  const node = (args: string[], env = {}) =>
    spawnSync(process.execPath, args, {
      cwd: root,
      encoding: 'utf8',
      env: { ...process.env, npm_config_arch: 'arm64', ...env },
    })
  return {
    root,
    prepare: (env = {}) => node(['deploy/rocksdb/prepare.mjs'], env),
    copyPrebuilt: (project: string) =>
      node([
        '-e',
        "import('./deploy/rocksdb/native-modules.mjs').then((it) => it.copyPrebuiltModules(process.argv[1]))",
        project,
      ]),
    load: () =>
      node(['-e', "import('./dist/storage/engine/rocksdb/loader.js').then((loader) => loader.loadRocksDb())"]),
    async compiler(script: string): Promise<string> {
      await writeFile(join(root, 'cxx'), `#!/bin/sh\n[ "$1" = --version ] && exit\n${script}`, { mode: 0o755 })
      return join(root, 'cxx')
    },
  }
}

/** Like GCC 13, it rejects RocksDB without `-include cstdint`. It writes empty objects, and "links" by copying the prebuilt binary. */
const fakeCompiler = `
case " $* " in *' -c '*) case "$*" in *'-include cstdint'*) ;; *) echo "error: 'uint64_t' was not declared" >&2; exit 1 ;; esac ;; esac
while [ $# -gt 0 ]; do
  case $1 in -o) out=$2 ;; -MF) echo "$out:" >"$2" ;; esac
  shift
done
case $out in *.node) cp '${prebuilt}' "$out" ;; *) : >"$out" ;; esac
`

test('the prebuilt binary differs in two bytes: verify_checksums and DT_SYMBOLIC', async () => {
  const original = await readFile(join(projectRoot, 'node_modules/rocksdb/prebuilds/linux-x64/node.napi.glibc.node'))
  const patched = await readFile(prebuilt)
  assert.deepEqual([...patched.filter((byte, at) => byte !== original[at])], [1, 16])
})

test('the build patches no unknown binary, and discards a module that was compiled without the patch', async (t) => {
  const { root, copyPrebuilt } = await installOnArm64(t)
  const binary = 'node_modules/rocksdb/prebuilds/linux-x64/node.napi.glibc.node'
  await cp(join(projectRoot, binary), join(root, binary))
  await flipBit(join(root, binary))
  assert.match(copyPrebuilt(root).stderr, /the glibc binary of the rocksdb package has the SHA-256 \w+ instead of/)

  const native = join(root, 'dist/native')
  await writeFile(join(native, 'VERSION'), '5.2.1')
  for (const isKept of [false, true]) {
    await writeFile(join(native, 'compiled-linux-arm64.node'), '')
    assert.equal(copyPrebuilt(projectRoot).status, 0)
    assert.equal((await readdir(native)).includes('compiled-linux-arm64.node'), isKept)
  }
})

test('without a prebuilt binary RocksDB is compiled once, with progress, and then loads', { skip }, async (t) => {
  const installed = await installOnArm64(t)
  const CXX = await installed.compiler(fakeCompiler)
  const first = installed.prepare({ CXX })
  assert.equal(first.status, 0, first.stderr)
  assert.match(first.stderr, /compiling RocksDB for linux-arm64[\s\S]* 50% [\s\S]* 100% \(file (\d+) of \1\)/)
  assert.match(first.stdout, /^RocksDB loads/)
  const second = installed.prepare({ CXX: 'false' })
  assert.deepEqual([second.status, second.stderr], [0, ''])
})

test('the module of a release is loaded without a compiler', { skip }, async (t) => {
  const installed = await installOnArm64(t)
  await cp(prebuilt, join(installed.root, 'dist/native/linux-arm64.node'))
  const { stdout, stderr } = installed.prepare({ CXX: 'false' })
  assert.match(stdout, /^RocksDB loads/, stderr)
})

test('a failed compilation shows the error of the compiler and stores nothing', { skip }, async (t) => {
  const installed = await installOnArm64(t)
  const { status, stderr } = installed.prepare({ CXX: await installed.compiler('echo "out of memory" >&2; exit 1') })
  assert.equal(status, 1)
  assert.match(stderr, /node-gyp build failed[\s\S]*out of memory/)
  assert.deepEqual(await readdir(join(installed.root, 'dist/native')), [])
})

test('a missing compiler is named before anything is downloaded', { skip }, async (t) => {
  const { status, stderr } = (await installOnArm64(t)).prepare({ CXX: 'no-such-g++' })
  assert.equal(status, 1)
  assert.match(stderr, /^keelson: cannot compile RocksDB for linux-arm64: no-such-g\+\+ not found\. Install /)
})

test('the loader names the remedy for a missing, damaged or unbuilt module', { skip }, async (t) => {
  const { root, load } = await installOnArm64(t)
  assert.match(load().stderr, /no native module for linux-arm64\. .*deploy\/rocksdb\/prepare\.mjs --compile/)
  await writeFile(join(root, 'dist/native/compiled-linux-arm64.node'), 'not a shared object')
  assert.match(load().stderr, /cannot load RocksDB from \S+compiled-linux-arm64\.node: .*prepare\.mjs --compile/)
  await rm(join(root, 'dist/native'), { recursive: true })
  assert.match(load().stderr, /native is missing: run `npm run build`/)
})
