/** The unfinished replacements whose notice the user has dismissed in this browser. */
import { Store } from '../ui/store.ts'

const storageKey = 'keelson-dismissed-replacements'
const idsKept = 32

/** The IDs of the removed members. A browser that blocks cookies also throws on any access to its storage. */
export const dismissedStore = new Store<readonly string[]>(
  JSON.parse((navigator.cookieEnabled && localStorage.getItem(storageKey)) || '[]'),
)

export function dismissReplacement(id: string): void {
  dismissedStore.set([...dismissedStore.value, id].slice(-idsKept))
  if (navigator.cookieEnabled) localStorage.setItem(storageKey, JSON.stringify(dismissedStore.value))
}
