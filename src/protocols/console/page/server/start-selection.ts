/** Finds where a user without the root role should start. */
import { openEnd, prefixEnd } from '../../../../base/key-range.ts'
import { decodeBase64, etcd, type Selection } from './etcd.ts'
import { session } from './requests.ts'
import type { Permission } from './users.ts'

/** Returns the first prefix that the user may read, or else the first key. Undefined if the user may read all keys. */
export async function loadStartSelection(signal: AbortSignal): Promise<Selection | undefined> {
  const { admin, user } = session()
  if (admin) return undefined
  const { roles = [] } = await etcd<{ roles?: string[] }>('auth/user/get', { name: user }, signal)
  const granted = await Promise.all(
    roles.map((role) => etcd<{ perm?: Permission[] }>('auth/role/get', { role }, signal)),
  )
  const ranges = granted
    .flatMap(({ perm = [] }) => perm.filter(({ permType }) => permType !== 'WRITE'))
    .map(({ key, range_end }) => ({ key: decodeBase64(key), end: decodeBase64(range_end) }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
  if (ranges.some(({ key, end }) => key <= openEnd && end === openEnd)) return undefined
  const home = ranges.find(({ key, end }) => end === prefixEnd(key)) ?? ranges.find(({ end }) => end === '')
  return home && { key: home.key, prefix: home.end !== '' }
}
