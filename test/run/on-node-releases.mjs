/**
 * `npm run suite -- node [RELEASE...] [PATH...]`: runs the installation tests and a short end-to-end set, or the given paths, on other
 * Node.js releases (22 and 24 by default). The project must be built.
 */
import { spawnSync } from 'node:child_process'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { fetchNode } from './node-releases.mjs'

/** What depends most on the runtime: npm, the native module, sockets, TLS, worker threads and child processes. */
const defaultPaths = [
  'test/e2e/package.test.ts',
  'test/e2e/package-client.test.ts',
  'test/e2e/package-git.test.ts',
  'test/e2e/package-systemd.test.ts',
  'test/e2e/package-image.test.ts',
  'test/e2e/auth-session.test.ts',
  'test/e2e/cluster.test.ts',
  'test/e2e/etcdctl.test.ts',
  'test/e2e/heap-size.test.ts',
  'test/e2e/npm-start.test.ts',
  'test/e2e/signals.test.ts',
  'test/e2e/systemd.test.ts',
  'test/e2e/tls.test.ts',
  'src/platform/io/dns',
  'src/platform/tls',
]

const words = process.argv.slice(2)
const releases = words.filter((word) => /^\d+$/.test(word))
const paths = words.filter((word) => !releases.includes(word))
const runner = fileURLToPath(new URL('../run.mjs', import.meta.url))

for (const release of releases.length > 0 ? releases : ['22', '24']) {
  const bin = fetchNode(release)
  console.log(`\nNode.js ${release} (${bin})`)
  const env = { ...process.env, PATH: `${bin}${delimiter}${process.env.PATH}` }
  const { status, error } = spawnSync(join(bin, 'node'), [runner, ...(paths.length > 0 ? paths : defaultPaths)], {
    env,
    stdio: 'inherit',
  })
  if (error !== undefined) throw error
  if (status !== 0) process.exitCode = 1
}
