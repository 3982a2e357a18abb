/**
 * Locates etcd, etcdctl and etcdutl: from `ETCD`, `ETCDCTL` and `ETCDUTL`, the output of `npm run tools -- etcd`, or
 * the PATH.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { toolCache } from './install.ts'

/** The output directory of `npm run tools -- etcd`. */
export const cachedPrograms = join(toolCache, 'etcd-3.7.5')

/** The output directories of `npm run tools -- older-etcd`. */
export const olderPrograms = { '3.5': join(toolCache, 'etcd-3.5.36'), '3.6': join(toolCache, 'etcd-3.6.17') }

export type EtcdRelease = keyof typeof olderPrograms | '3.7'

export function releaseProgram(release: EtcdRelease, name: 'etcd' | 'etcdutl'): string {
  if (release !== '3.7') return join(olderPrograms[release], name)
  return name === 'etcd' ? etcdProgram() : etcdutlProgram()
}

export function etcdProgram(): string {
  return process.env['ETCD'] ?? cached('etcd')
}

export function etcdctlProgram(): string {
  return process.env['ETCDCTL'] ?? cached('etcdctl')
}

export function etcdutlProgram(): string {
  return process.env['ETCDUTL'] ?? cached('etcdutl')
}

/** Prefers the cached reference version, since the one on the PATH may be any version. */
function cached(name: string): string {
  const built = join(cachedPrograms, name)
  return existsSync(built) ? built : name
}
