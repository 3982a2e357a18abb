/** Faults of one member's pod that leave its clients and the kubelet connected. */
import assert from 'node:assert/strict'
import type { V1Pod } from '@kubernetes/client-node'
import { run } from './commands.ts'
import type { Release } from './release.ts'

/** Ends a fault. */
export type Heal = () => Promise<unknown>

export const addressOf = (pod: V1Pod): string => pod.status?.podIP ?? assert.fail('the pod has no address')

/** Prepares the namespace for `hangDisk`, and returns the settings with which to install the release. */
export async function prepareDiskFaults(release: Release): Promise<string[]> {
  const files = ['hardship', 'hardship-from-file'].map((name) => `--from-file=test/support/preload/${name}.mjs`)
  await release.kubectl('create', 'configmap', 'faults', ...files)
  const values = {
    extraVolumes: [{ name: 'faults', configMap: { name: 'faults' } }],
    extraVolumeMounts: [{ name: 'faults', mountPath: '/faults' }],
    env: { NODE_OPTIONS: '--import=/faults/hardship-from-file.mjs', KEELSON_TEST_HARDSHIP: '/tmp' },
  }
  return Object.entries(values).map(([name, value]) => `--set-json=${name}=${JSON.stringify(value)}`)
}

/** Blocks writes inside the member, because the node's disk is the machine's. */
export async function hangDisk(release: Release, pod: V1Pod): Promise<Heal> {
  const script = 'for pid in $(cat /proc/1/task/1/children); do echo "$0" >/tmp/next; mv /tmp/next /tmp/$pid.json; done'
  const set = (diskHangs: boolean) =>
    release.kubectl('exec', `${pod.metadata?.name}`, '--', 'sh', '-ec', script, JSON.stringify({ diskHangs }))
  await set(true)
  return () => set(false)
}

/** Drops the packets from each pod of one list to each pod of the other, on the sandbox's bridge. */
export async function dropPackets(...directions: readonly [from: V1Pod[], to: V1Pod[]][]): Promise<Heal> {
  const change = async (action: string): Promise<void> => {
    for (const [from, to] of directions) {
      const rule = ['--source', `${from.map(addressOf)}`, '--destination', `${to.map(addressOf)}`, '--jump', 'DROP']
      await run('iptables', '--table', 'raw', action, 'PREROUTING', ...rule)
    }
  }
  await change('--insert')
  return () => change('--delete')
}
