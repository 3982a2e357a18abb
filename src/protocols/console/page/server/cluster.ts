/** Subscribes to the cluster stream and keeps each member's samples for the last hour. */
import { useEffect, useState } from 'preact/hooks'
import { escapeName } from '../../../../operations/key-files/bytes.ts'
import { type ClusterMember, type ClusterUpdate, memberRemovedText, routes } from '../../messages.ts'
import { Store } from '../ui/store.ts'
import { call, keepConnected, session, stream } from './requests.ts'

const hourMs = 3_600_000

/** Set once the member that serves the page has been removed. */
export const removalStore = new Store<{ memberId: string; others: readonly ClusterMember[] } | undefined>(undefined)
let lastMembers: readonly ClusterMember[] = []

export function markServingMemberRemoved(): void {
  const { memberId } = session()
  removalStore.set({ memberId, others: lastMembers.filter(({ id }) => id !== memberId) })
}

/** A member that has never started has no name. */
export function memberName({ name, id }: ClusterMember): string {
  return name || id
}

/**
 * Escapes every string of an update. Names and URLs are chosen by users and also appear inside findings and events, so
 * escaping them once here keeps control characters off every screen.
 */
function escapeStrings<T>(value: T): T {
  if (typeof value === 'string') return escapeName(value) as T
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(escapeStrings) as T
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, escapeStrings(field)])) as T
}

/** For a dialog's recheck. The stream's latest update can be several seconds old. */
export async function loadClusterNow(): Promise<ClusterUpdate> {
  return escapeStrings(await call<ClusterUpdate>(routes.clusterNow))
}

function withEarlierSamples(update: ClusterUpdate, earlier: ClusterUpdate | undefined): ClusterUpdate {
  const members = update.members.map((member) => {
    const all = [...(earlier?.members.find(({ id }) => id === member.id)?.samples ?? []), ...member.samples]
    const fromMs = (all.at(-1)?.atMs ?? 0) - hourMs
    return { ...member, samples: all.filter(({ atMs }) => atMs > fromMs) }
  })
  return { ...update, members: members.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })) }
}

function useVisible(): boolean {
  const [visible, setVisible] = useState(!document.hidden)
  useEffect(() => {
    const update = () => setVisible(!document.hidden)
    update()
    document.addEventListener('visibilitychange', update)
    return () => document.removeEventListener('visibilitychange', update)
  }, [])
  return visible
}

/** While disconnected, `cluster` is the last known state. */
export function useCluster(): { cluster?: ClusterUpdate; isConnected?: boolean; error?: Error } {
  const [state, setState] = useState({})
  const visible = useVisible()
  useEffect(() => {
    // Browsers allow six HTTP/1.1 connections per host, so streams in background tabs would block all other requests.
    if (!visible) {
      setState((last) => ({ ...last, isConnected: false }))
      return undefined
    }
    const controller = new AbortController()
    const connect = async () => {
      let cluster: ClusterUpdate | undefined
      for await (const update of stream<ClusterUpdate>(routes.cluster, {}, controller.signal)) {
        cluster = withEarlierSamples(escapeStrings(update), cluster)
        lastMembers = cluster.members
        setState({ cluster, isConnected: true })
      }
    }
    const onLost = (error: Error) => {
      if (error.message === memberRemovedText) markServingMemberRemoved()
      else setState((last) => ({ ...last, isConnected: false, error }))
    }
    // `keepConnected` reports failures to its callback and never rejects.
    void keepConnected(controller.signal, connect, onLost)
    return () => controller.abort()
  }, [visible])
  return state
}
