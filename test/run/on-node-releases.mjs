/**
 * `npm run suite -- node [MAJOR...] [PATH...]`: runs the shorter suite, or the given paths, on the oldest supported release of each
 * Node.js line, with that release's npm. The project must be built.
 */
import { spawnSync } from 'node:child_process'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { fetchNode, supportedReleases } from '../support/node-releases.mjs'

/** What depends most on the runtime: npm, the native module, backpressure, TLS, V8's flags, and the code that checks Node.js's version. */
const defaultPaths = [
  'test/e2e/packaging/package-clone.test.ts',
  'test/e2e/packaging/package-git-global.test.ts',
  'test/e2e/replication/data-transfers.test.ts',
  'test/e2e/limits/heap-size.test.ts',
  'test/e2e/cli/program-start.test.ts',
  'test/e2e/process/code-caches.test.ts',
  'src/protocols/rpc/dead-connections.test.ts',
  'src/platform/tls/handshake.test.ts',
  'src/server/app/runtime-profile.test.ts',
  'src/server/app/young-collector.test.ts',
]

function releaseOf(major) {
  const release = supportedReleases.find(({ node }) => node.startsWith(`${major}.`))
  if (release !== undefined) return release
  console.error(
    `Node.js ${major} is not supported: use ${supportedReleases.map(({ node }) => parseInt(node, 10)).join(', ')}`,
  )
  process.exit(2)
}

const words = process.argv.slice(2)
const majors = words.filter((word) => /^\d+$/.test(word))
const paths = words.filter((word) => !majors.includes(word))
const runner = fileURLToPath(new URL('../run.mjs', import.meta.url))

for (const release of majors.length > 0 ? majors.map(releaseOf) : supportedReleases) {
  const bin = fetchNode(release)
  console.log(`\nNode.js ${release.node} with npm ${release.npm}`)
  const env = { ...process.env, PATH: `${bin}${delimiter}${process.env.PATH}` }
  const { status, error } = spawnSync(join(bin, 'node'), [runner, ...(paths.length > 0 ? paths : defaultPaths)], {
    env,
    stdio: 'inherit',
  })
  if (error !== undefined) throw error
  if (status !== 0) process.exitCode = 1
}
