/**
 * `npm run suite -- image`: builds deploy/Dockerfile with buildah, and runs a member from the result as the image's user on a read-only
 * root. Needs root, `buildah` and `debootstrap`, but no container engine and no image registry: a minimal Debian with Node.js
 * stands in for the official `node` images.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { type Buildah, createBaseImages, output } from '../support/base-images.ts'
import { freePorts } from '../support/free-port.ts'
import { imageEngineVersion } from '../support/image-engine.ts'
import { cacheReports } from '../support/image-programs.ts'
import { stepTimeoutMs } from '../support/install.ts'
import { projectRoot } from '../support/installation.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { runCommand } from '../support/run-command.ts'
import { testDirectory } from '../support/temporary-directory.ts'

interface ImageConfig {
  readonly User: string
  readonly Env: readonly string[]
  readonly WorkingDir: string
  readonly Entrypoint: readonly string[]
  readonly Volumes: Readonly<Record<string, unknown>>
  readonly StopSignal: NodeJS.Signals
  readonly Healthcheck: { readonly Test: readonly string[] }
}

/** Chroot isolation and the vfs driver need no container runtime or overlay file system. All images stay in `storage`. */
function buildahIn(storage: string): Buildah {
  const options = ['--storage-driver=vfs', `--root=${storage}/root`, `--runroot=${storage}/run`]
  return (...args) => output('env', 'BUILDAH_ISOLATION=chroot', 'buildah', ...options, ...args)
}

/** A command prefix that runs a program as a container runtime would with `--read-only`: only the image's volumes are writable. */
function inContainer(root: string, { User, Env, WorkingDir, Volumes }: ImageConfig): string[] {
  const script = [
    'mount --bind "$0" "$0"',
    ...Object.keys(Volumes).map((volume) => `mount --bind "$0${volume}" "$0${volume}"`),
    'mount --bind /proc "$0/proc"',
    'mount -o remount,bind,ro "$0"',
    `exec unshare --root="$0" --wd=${WorkingDir} --setuid=${User} --setgid=${User} env -i "$@"`,
  ]
  return ['unshare', '--mount', 'sh', '-ec', script.join('\n'), root, ...Env]
}

test('the image builds, and a member runs from it as a non-root user on a read-only root', async (t) => {
  const buildah = buildahIn(testDirectory(t))
  createBaseImages(buildah)
  // Only Docker's image format has a health check.
  buildah('build', '--pull-never', '--format=docker', '--file=deploy/Dockerfile', '--tag=keelson', '.')
  const inspected = JSON.parse(buildah('inspect', '--type=image', 'keelson')) as { Docker: { config: ImageConfig } }
  const { config } = inspected.Docker
  const root = buildah('mount', buildah('from', '--pull-never', 'keelson'))
  const container = inContainer(root, config)

  const [port] = await freePorts(1)
  const url = `http://127.0.0.1:${port}`
  const exec = (...words: readonly string[]): string =>
    output('env', ...container, `ETCDCTL_ENDPOINTS=${url}`, ...words)
  const start = async (): Promise<KeelsonProcess> => {
    const urls = [
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      '--listen-peer-urls=http://127.0.0.1:0',
    ]
    const member = KeelsonProcess.spawnCommand([...container, ...config.Entrypoint, ...urls])
    await member.waitForLine(({ msg }) => msg === 'ready to serve client requests')
    return member
  }

  await using first = await start()
  assert.match(readFileSync(`/proc/${first.pid}/status`, 'utf8'), /^Uid:\t1000\t1000\t1000\t1000$/m)
  assert.match(readFileSync(`/proc/${first.pid}/mounts`, 'utf8'), /^\S+ \/ \S+ ro\b/m)
  assert.equal(exec('keelsonctl', 'put', 'greeting', 'hello'), 'OK')
  exec(...config.Healthcheck.Test.slice(1))
  exec('keelson-controller', '--help')
  assert.match(exec('etcd', '--version'), /^etcd Version: /m)
  assert.match(exec('etcdctl', 'version'), /^etcdctl version: 3\./)
  exec('etcdctl', 'snapshot', 'save', 'saved.db')
  assert.match(exec('etcdutl', 'hashkv', 'saved.db'), /^\d+, 2, /)
  first.signal(config.StopSignal)
  assert.deepEqual(await first.ended(), { code: 0, signal: null })

  await using _restarted = await start()
  assert.equal(exec('keelsonctl', 'get', 'greeting', '--print-value-only'), 'hello')
  assert.match(readFileSync(join(root, config.WorkingDir, 'default.etcd/member/state/CURRENT'), 'utf8'), /^MANIFEST/)
  assert.equal(
    exec('find', '/opt/keelson', '-path', '*/node_modules', '-prune', '-o', '-name', '*.node', '-print'),
    `/opt/keelson/dist/native/system/linux-${process.arch}.node`,
  )
  assert.ok(first.lines.slice(0, 5).some((line) => line['rocksdb-version'] === imageEngineVersion))
  const installed = exec('dpkg-query', '--show').replace(/[:\t].*/g, '')
  assert.match(installed, /^librocksdb9\.10$/m)
  assert.doesNotMatch(installed, /^(g\+\+|gcc|cpp|binutils|librocksdb-dev)(-\d+)?$/m)

  // OpenShift assigns an arbitrary user ID.
  const asOtherUser = [...inContainer(root, { ...config, User: '123456' }), 'NODE_DEBUG=keelson']
  const trained = (script: string): string =>
    `V8 accepted the code cache /opt/keelson/dist/programs/${script}.cjs.cache`
  const { stderr } = await runCommand('env', [...asOtherUser, 'keelsonctl', `--endpoints=${url}`, 'get', 'greeting'])
  assert.deepEqual(cacheReports(stderr), [trained('keelsonctl')])
  for (const limitMiB of [128, 256, 4096]) {
    const flags = [
      `--memory-limit-bytes=${limitMiB * 2 ** 20}`,
      `--data-dir=${config.WorkingDir}/other/${limitMiB}`,
      '--listen-client-urls=http://127.0.0.1:0',
      `--advertise-client-urls=${url}`,
      '--listen-peer-urls=http://127.0.0.1:0',
    ]
    output('install', '-d', '-o', '123456', join(root, config.WorkingDir, 'other'))
    await using member = KeelsonProcess.spawnCommand([...asOtherUser, ...config.Entrypoint, ...flags])
    await member.waitForLine(({ msg }) => msg === 'ready to serve client requests')
    assert.deepEqual(
      [...new Set(cacheReports(member.lines.map(({ msg }) => msg).join('\n')))],
      ['keelson', 'keelson-server'].map(trained),
    )
  }

  // One of the engine's tests starts a program from `.cache/tests`, which any run of the test runner brings up to date.
  output(process.execPath, 'test/run.ts', 'src/base/address.test.ts')
  // The other suites use another build of this RocksDB release.
  const script = [
    'mount --rbind /dev "$0/dev" && mount --bind /proc "$0/proc" && mount --bind "$1" "$0/mnt"',
    'mount --bind "$0/opt/keelson/dist/native" "$0/mnt/dist/native"',
    'exec unshare --root="$0" --wd=/mnt env -i PATH=/usr/local/bin:/usr/bin node --test --test-concurrency=2 "$2"',
  ]
  const engineTests = 'src/storage/engine/**/!(faults.e2e).test.ts'
  const { status, stdout } = await runCommand(
    'unshare',
    ['--mount', 'sh', '-ec', script.join('\n'), root, projectRoot, engineTests],
    { limitMs: stepTimeoutMs },
  )
  process.stdout.write(stdout)
  assert.equal(status, 0)
  assert.match(stdout, /pass [1-9]/)
})
