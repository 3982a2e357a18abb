// @ts-check
/**
 * The Node.js release that CI tests, with its npm. Both are downloaded from the npm registry once, and unpacked into the user's cache
 * directory in the layout of an official archive (`bin`, `include`, `lib/node_modules/npm`).
 */
import { execFileSync } from 'node:child_process'
import { chmodSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'

/** @typedef {{ readonly node: string, readonly npm: string }} NodeRelease */

/**
 * The oldest release that `engines` in package.json allows. The image uses the same release line.
 * @type {NodeRelease}
 */
export const mainRelease = { node: '26.15.1', npm: '11.21.3' }

const cache = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'keelson')

const thisPlatform = `${process.platform}-${process.arch}`

/**
 * The package that the npm package `node` installs on a platform.
 * @param {string} platform
 */
function nodePackage(platform) {
  return platform === 'darwin-arm64' ? `node-bin-${platform}` : `node-${platform}`
}

/**
 * @param {string} spec
 * @param {string} directory
 */
function unpack(spec, directory) {
  mkdirSync(directory, { recursive: true })
  /** @type {import('node:child_process').ExecFileSyncOptionsWithStringEncoding} */
  const options = { cwd: directory, encoding: 'utf8', timeout: 600_000 }
  const archive = execFileSync('npm', ['pack', '--loglevel=error', spec], options).trim()
  execFileSync('tar', ['-xzf', archive, '--strip-components=1'], options)
  rmSync(join(directory, archive))
}

/**
 * Returns the directory that holds `node`, `npm` and `npx` of a release.
 * @param {NodeRelease} release
 * @param {string} [platform]
 * @returns {string}
 */
export function fetchNode(release, platform = thisPlatform) {
  const home = join(cache, `node-${release.node}-${platform}-npm-${release.npm}`)
  if (existsSync(home)) return join(home, 'bin')

  mkdirSync(cache, { recursive: true })
  const staged = mkdtempSync(`${home}.`)
  try {
    unpack(`${nodePackage(platform)}@${release.node}`, staged)
    unpack(`npm@${release.npm}`, join(staged, 'lib/node_modules/npm'))
    for (const name of ['npm', 'npx'])
      symlinkSync(`../lib/node_modules/npm/bin/${name}-cli.js`, join(staged, 'bin', name))
    // Some tests run Node.js as another user.
    chmodSync(staged, 0o755)
    renameSync(staged, home)
  } finally {
    rmSync(staged, { recursive: true, force: true })
  }
  return join(home, 'bin')
}
