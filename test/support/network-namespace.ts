/** Gives a test file an address beyond loopback that no other machine or test can reach. */
import { spawnSync } from 'node:child_process'

/** An address for documentation (RFC 5737). It exists only inside the namespace. */
export const namespaceAddress = '198.51.100.1'

const marker = 'KEELSON_TEST_NETWORK_NAMESPACE'
const asUser = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
const setUp = `ip link set lo up; ip address add ${namespaceAddress}/32 dev lo; exec "$@"`
const isolate = [...asUser, '--net', 'sh', '-ec', setUp, 'sh']

/**
 * Runs the calling test file again in a network namespace of its own, and exits with the status of that run. Call it before the first test.
 * @returns false inside the namespace, or the reason to skip the tests if no namespace can be made
 */
export function enterNetworkNamespace(): string | false {
  if (process.env[marker] === String(process.ppid)) return false
  if (spawnSync('unshare', [...isolate, 'true']).status !== 0)
    return 'needs ip, and the right to make network namespaces (unshare --net)'
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const env = { ...process.env, [marker]: String(process.pid) }
  process.exit(spawnSync('unshare', [...isolate, ...command], { stdio: 'inherit', env }).status ?? 1)
}
