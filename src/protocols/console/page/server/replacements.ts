/**
 * The members that were removed in order to be replaced. The cluster forgets their names and URLs, from which the
 * replacement's command is built, so the browser tab keeps them, also across a reload.
 */
import type { ClusterMember, ClusterUpdate } from '../../messages.ts'
import { Store } from '../ui/store.ts'

export interface Replacement extends Pick<ClusterMember, 'id' | 'name' | 'peerUrls' | 'clientUrls'> {
  readonly clusterId: string
  readonly region: string | undefined
  /** The number of members once this replacement and all earlier ones have joined. */
  readonly fullSize: number
}

const storageKey = 'keelson-replacements'

// A browser that blocks cookies also throws on any access to its storage.
export const replacementStore = new Store<readonly Replacement[]>(
  JSON.parse((navigator.cookieEnabled && sessionStorage.getItem(storageKey)) || '[]'),
)

function save(replacements: readonly Replacement[]): void {
  replacementStore.set(replacements)
  if (navigator.cookieEnabled) sessionStorage.setItem(storageKey, JSON.stringify(replacements))
}

/** @param cluster the state before the member was removed */
export function addReplacement(cluster: ClusterUpdate, { id, name, peerUrls, clientUrls }: ClusterMember): Replacement {
  const { clusterId, members, regions } = cluster
  const earlier = replacementStore.value.filter((each) => each.clusterId === clusterId && each.id !== id)
  const region = regions.find(({ memberIds }) => memberIds.includes(id))?.name
  const replacement = { id, name, peerUrls, clientUrls, clusterId, region, fullSize: members.length + earlier.length }
  save([...earlier, replacement])
  return replacement
}

export function forgetReplacement(replacement: Replacement): void {
  save(replacementStore.value.filter((each) => each !== replacement))
}

/** True once a new member has started with the old one's name, or the cluster has its former size. */
export function hasJoined({ id, name, fullSize }: Replacement, { members }: ClusterUpdate): boolean {
  const started = members.filter((member) => member.id !== id && member.clientUrls.length > 0)
  return started.length >= fullSize || started.some((member) => member.name === name)
}
