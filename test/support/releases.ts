/** Keelson's releases, and builds of them from git history for the upgrade tests and the benchmarks. */
import { execFile, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { stepTimeoutMs, toolCache } from './install.ts'

export interface Release {
  readonly version: string
  /** The full hash. */
  readonly commit: string
}

/** Newest first. Two builds were released as 0.1.0, and that version selects the later one. */
export const releases = [
  { version: '0.9.0', commit: 'ebf64ec16d57677959bd613a2bd8a1851cefce86' },
  { version: '0.8.0', commit: '9548fd3d6021f1021764e78299d317616ccc8bda' },
  { version: '0.7.0', commit: 'a00a91d83bc6639211696f75c6d7952b705e66b5' },
  { version: '0.6.0', commit: '89dcb4cbcff18474f1d6fafda8567db1aeb83c05' },
  { version: '0.5.0', commit: '2248da7eac05fafa90554c34b66b8feb1509162c' },
  { version: '0.4.0', commit: '8460dd301f883168f2901b7151446d9f9b8f2c3d' },
  { version: '0.3.0', commit: '8eb1134958cfe6ae8c608e7dba6b28debbdb0150' },
  { version: '0.2.0', commit: '5ea109a17dae1bf166051e0a2bbec6bc0da8c03b' },
  { version: '0.1.0', commit: '3ebbad8cee9b09429810ccd82cc9dc2dc627b83e' },
  { version: '0.1.0', commit: '03699e56e98dbccafd82bf65edfc3a7c1dc7e03d' },
] as const satisfies readonly Release[]

export const previousRelease: Release = releases[0]

const repository = fileURLToPath(new URL('../..', import.meta.url))
const directoryOf = (commit: string) => join(toolCache, `release-${commit.slice(0, 12)}`)
const programOf = (commit: string) => join(directoryOf(commit), 'dist/cli/keelson.js')
const listedCommit = (version: string) => releases.find((release) => release.version === version)?.commit

/** The server program of a listed version, or undefined if it has not been built. */
export function builtRelease(version: string): string | undefined {
  const commit = listedCommit(version)
  if (commit === undefined) throw new Error(`${version} is not in the list of releases`)
  return existsSync(programOf(commit)) ? programOf(commit) : undefined
}

/** The server program that upgrade tests start from: `KEELSON_PREVIOUS`, or else the previous release if it has been built. */
export function previousProgram(): string | undefined {
  return process.env['KEELSON_PREVIOUS'] || builtRelease(previousRelease.version)
}

/** The reason to skip a test that needs a release that has not been built. */
export function missingRelease(version: string): string {
  return `Keelson ${version} is not built: run \`npm run tools -- release ${version}\``
}

/** The version that a server program reports, or undefined if the file is not a Keelson server. */
export function readVersion(program: string): string | undefined {
  const { stdout } = spawnSync(process.execPath, ['--', program, '--version'], { encoding: 'utf8', timeout: 60_000 })
  return /^Keelson Version: (.+)$/m.exec(stdout)?.[1]
}

function resolveCommit(revision: string): string {
  const revParse = (...args: string[]) =>
    spawnSync('git', ['rev-parse', ...args], { cwd: repository, encoding: 'utf8', timeout: stepTimeoutMs })
  const found = revParse('--verify', '--quiet', '--end-of-options', `${revision}^{commit}`)
  if (found.status === 0) return found.stdout.trim()
  const shallow = revParse('--is-shallow-repository')
  if (shallow.status !== 0)
    throw new Error(`cannot build ${revision} without git history: ${shallow.error?.message ?? shallow.stderr.trim()}`)
  if (shallow.stdout.trim() === 'true')
    throw new Error(`cannot find ${revision} in this shallow clone: run \`git fetch --unshallow\``)
  const versions = new Set(releases.map(({ version }) => version))
  throw new Error(`${revision} is neither a git revision nor a release (${[...versions].join(', ')})`)
}

async function buildCommit(commit: string, directory: string): Promise<void> {
  const run = (cwd: string, command: string, ...args: string[]) =>
    promisify(execFile)(command, args, { cwd, timeout: stepTimeoutMs })
  const archive = join(directory, 'source.tar')
  await run(repository, 'git', 'archive', '--output', archive, commit)
  await run(directory, 'tar', '--extract', '--file', archive)
  await rm(archive)
  // In every release, this script installs the packages and RocksDB's native module, and compiles the sources.
  await run(directory, 'npm', 'run', 'prestart')
}

/**
 * Builds a listed version or any git revision into the tool cache, unless it is there already, and returns the path of its
 * `dist/cli/keelson.js`. A build is renamed into place, so concurrent and interrupted calls are safe.
 */
export async function buildRelease(versionOrCommit: string): Promise<string> {
  const commit = resolveCommit(listedCommit(versionOrCommit) ?? versionOrCommit)
  const program = programOf(commit)
  if (existsSync(program)) return program
  process.stderr.write(`building Keelson ${versionOrCommit} (about a minute)\n`)
  await mkdir(toolCache, { recursive: true })
  const scratch = await mkdtemp(join(toolCache, 'building-release-'))
  try {
    await buildCommit(commit, scratch)
    await rename(scratch, directoryOf(commit))
  } catch (error) {
    // The rename fails if a concurrent build has finished first.
    if (!existsSync(program)) throw error
  } finally {
    await rm(scratch, { recursive: true, force: true })
  }
  return program
}
