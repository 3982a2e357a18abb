import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Installs packages (`name@version`) into a temporary project without running their install scripts, and returns its directory.
 * The directory is removed when this process exits.
 * @param {readonly string[]} specs
 * @param {object} [manifest]
 * @returns {string}
 */
export function scratchProject(specs, manifest = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'keelson-build-'))
  process.on('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 3 }))
  writeFileSync(join(directory, 'package.json'), JSON.stringify(manifest))
  // A parent npm passes its options on through the environment: --global, --prefix, --dry-run and --omit must not apply here.
  const options = [
    '--global=false',
    '--location=project',
    '--prefix=.',
    '--dry-run=false',
    '--package-lock-only=false',
    '--include=optional',
    '--ignore-scripts',
    '--prefer-offline',
    '--no-audit',
    '--no-fund',
  ]
  execFileSync('npm', ['install', ...options, ...specs], {
    cwd: directory,
    stdio: ['ignore', 2, 2],
    shell: process.platform === 'win32',
  })
  return directory
}
