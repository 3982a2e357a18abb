/**
 * Installs third-party programs for tests into `~/.cache/keelson`. Shared by the commands of `npm run tools`.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'

export const toolCache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'keelson')
/** Only ends a step that hangs. CI fails if a step does, and a build on a busy machine can take many minutes. */
export const stepTimeoutMs = 30 * 60_000
const markerName = '.installed'

/** A directory in the cache whose name includes a hash of `files`, so that changing one of them causes a new installation. */
export function cacheDirectory(name: string, ...files: readonly string[]): string {
  const hash = createHash('sha256')
  for (const file of files) hash.update(readFileSync(file))
  return join(toolCache, `${name}-${hash.digest('hex').slice(0, 12)}`)
}

/** Runs a command with this process's output. Returns false if it fails or times out. */
export function step(
  command: string,
  args: readonly string[],
  options: { cwd?: string; env?: NodeJS.ProcessEnv } = {},
): boolean {
  const { status, error } = spawnSync(command, args, { stdio: 'inherit', timeout: stepTimeoutMs, ...options })
  if (error !== undefined) process.stderr.write(`${command}: ${error.message}\n`)
  return status === 0
}

/** True if `installOnce` has completed for the directory. */
export function isInstalled(directory: string): boolean {
  return existsSync(join(directory, markerName))
}

/**
 * Calls `install` unless it has succeeded before, and returns whether the directory is usable. Python and conda environments cannot be
 * renamed into place, so a marker file tells a complete installation from an interrupted one.
 */
export function installOnce(directory: string, install: () => boolean): boolean {
  if (isInstalled(directory)) {
    process.stdout.write(`${directory} is already installed\n`)
    return true
  }
  rmSync(directory, { recursive: true, force: true })
  const succeeded = install()
  if (succeeded) writeFileSync(join(directory, markerName), '')
  else rmSync(directory, { recursive: true, force: true })
  return succeeded
}

/** Installs a requirements file into the Python environment in `directory`. */
export function pipInstall(directory: string, requirements: string): boolean {
  const options = ['--quiet', '--disable-pip-version-check', '--requirement', requirements]
  return step(join(directory, 'bin', 'python'), ['-m', 'pip', 'install', ...options])
}

/** Creates a virtual environment with the `python3` on the PATH, and installs a requirements file into it. */
export function createVirtualEnvironment(directory: string, requirements: string): boolean {
  return step('python3', ['-m', 'venv', directory]) && pipInstall(directory, requirements)
}

/**
 * Builds packages of the Go module in the directory `module`. All builds, including `test/k8s/plane/build.sh`, use the same flags, so
 * they share Go's build cache. Omitting debug information and collecting less garbage in the compiler make them faster.
 */
export function goBuild(module: string, output: string, packages: string, tags: readonly string[] = []): boolean {
  const env = { GOGC: '400', ...process.env, CGO_ENABLED: '0', GOFLAGS: '', GOWORK: 'off' }
  const flags = ['-mod=readonly', '-trimpath', '-buildvcs=false', '-gcflags=all=-dwarf=false']
  return step('go', ['build', ...flags, `-tags=${tags.join()}`, '-o', output, packages], { cwd: module, env })
}

export function hasGo(): boolean {
  return spawnSync('go', ['version'], { timeout: stepTimeoutMs }).status === 0
}
