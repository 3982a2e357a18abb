/** Each screen's name in the URL, its menu entry, and its shortcut letter after `g`. */
import {
  Activity,
  FileClock,
  FolderTree,
  Gauge,
  History,
  Lock,
  Plug,
  Radio,
  Search,
  Timer,
  Users,
  Weight,
  Wrench,
} from 'lucide-preact'
import { buildPageUrl } from '../formats/page-url.ts'
import { ChangesScreen } from '../screens/changes.tsx'
import { ClientsScreen } from '../screens/clients.tsx'
import { ClusterScreen } from '../screens/cluster.tsx'
import { HistoryScreen } from '../screens/history.tsx'
import { KeysScreen } from '../screens/keys.tsx'
import { LeasesScreen } from '../screens/leases.tsx'
import { LocksScreen } from '../screens/locks.tsx'
import { OperateScreen } from '../screens/operate.tsx'
import { QuotasScreen } from '../screens/quotas.tsx'
import { SearchScreen } from '../screens/search.tsx'
import { UsersScreen } from '../screens/users.tsx'
import { WatchScreen } from '../screens/watch.tsx'
import { WeightScreen } from '../screens/weight.tsx'
import type { Selection } from '../server/etcd.ts'
import { folderUrl, keyUrl } from '../ui/parts.tsx'
import { Store } from '../ui/store.ts'

export const screens = [
  { name: 'cluster', title: 'Cluster', letter: 'c', Icon: Activity, Screen: ClusterScreen },
  { name: 'clients', title: 'Clients', letter: 'i', Icon: Plug, Screen: ClientsScreen },
  { name: 'keys', title: 'Keys', letter: 'k', Icon: FolderTree, Screen: KeysScreen },
  { name: 'search', title: 'Search', letter: 's', Icon: Search, Screen: SearchScreen },
  { name: 'changes', title: 'Changes', letter: 'a', Icon: FileClock, Screen: ChangesScreen },
  { name: 'history', title: 'History', letter: 'h', Icon: History, Screen: HistoryScreen },
  { name: 'weight', title: 'Weight', letter: 'b', Icon: Weight, Screen: WeightScreen },
  { name: 'quotas', title: 'Quotas', letter: 'q', Icon: Gauge, Screen: QuotasScreen },
  { name: 'watch', title: 'Watch', letter: 'w', Icon: Radio, Screen: WatchScreen },
  { name: 'leases', title: 'Leases', letter: 'l', Icon: Timer, Screen: LeasesScreen },
  { name: 'locks', title: 'Locks', letter: 'e', Icon: Lock, Screen: LocksScreen },
  { name: 'users', title: 'Users', letter: 'u', Icon: Users, Screen: UsersScreen },
  { name: 'operate', title: 'Operate', letter: 'o', Icon: Wrench, Screen: OperateScreen },
] as const

/** Where a user without the root role starts. Undefined for users who may read all keys. */
export const startSelectionStore = new Store<Selection | undefined>(undefined)

/** The URL that the menu opens for a screen. A restricted user starts at the keys that they may read. */
export function screenStartUrl(screen: string): string {
  const home = startSelectionStore.value
  if (screen === 'keys' && home) return home.prefix ? folderUrl(home.key) : keyUrl(home.key)
  return buildPageUrl(screen, home?.prefix && (screen === 'changes' || screen === 'watch') ? home.key : '')
}
