/** Images for the test control plane, in addition to those of `test/k8s/images.json`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './chart.ts'
import { programsFolder } from './control-plane.ts'

/** Real etcd, as root. */
export const etcdImage = {
  command: ['etcd'],
  env: { PATH: '/app/bin:/usr/bin:/bin' },
  mounts: [{ host: programsFolder(), path: '/app/bin' }],
}

/** The image of a built source tree, with the Dockerfile's user and `etcdutl`. */
export function keelsonImage(tree = root): object {
  const folder = join(tree, 'test/k8s')
  const image = JSON.parse(readFileSync(join(folder, 'images.json'), 'utf8')).images.keelson
  const mounts = (image.mounts as readonly { host: string }[]).map((mount) =>
    mount.host.startsWith('$') ? mount : { ...mount, host: join(folder, mount.host) },
  )
  return {
    ...image,
    user: 1000,
    mounts: [...mounts, { host: join(root, 'deploy/etcdutl'), path: '/app/node/etcdutl' }],
  }
}
