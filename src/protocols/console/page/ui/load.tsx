/** Loads data for a component, and handles waiting, errors, cancellation and reloading. */
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { stalenessStore } from '../server/heartbeat.ts'
import { Failure } from './parts.tsx'
import { Store, useStore } from './store.ts'

export interface Load<T> {
  readonly value?: T
  readonly error?: Error
}

const generation = new Store(0)
const reloads = new Store(0)

/** Repeats every `useLoad`. Unlike `refresh`, this leaves searches and watches running. */
export function reloadData(): void {
  reloads.set(reloads.value + 1)
}

stalenessStore.listeners.add((staleness) => {
  if (staleness === undefined) reloadData()
})

/** Reloads all data on the screen. */
export function refresh(): void {
  generation.set(generation.value + 1)
}

export function useRefreshCount(): number {
  return useStore(generation)
}

/**
 * Runs `fetchValue` and returns its result. The previous result stays visible during a refresh, but not after `inputs`
 * change.
 * @param inputs all inputs that the result depends on, as JSON values
 * @param everyMs polls again this long after each response
 */
export function useLoad<T>(
  fetchValue: (signal: AbortSignal) => Promise<T>,
  inputs: unknown,
  everyMs?: number,
): Load<T> {
  const inputsKey = JSON.stringify(inputs)
  const [state, setState] = useState<Load<T> & { inputsKey?: string }>({})
  useEffect(() => {
    const controller = new AbortController()
    const settle = (load: Load<T>) => {
      if (controller.signal.aborted) return
      setState({ ...load, inputsKey })
      if (everyMs !== undefined) setTimeout(start, everyMs)
    }
    const start = () => {
      fetchValue(controller.signal).then(
        (value) => settle({ value }),
        (error: Error) => settle({ error }),
      )
    }
    start()
    return () => controller.abort()
  }, [inputsKey, useRefreshCount(), useStore(reloads)])
  return state.inputsKey === inputsKey ? state : {}
}

export function Loaded<T>({ load, children }: { load: Load<T>; children: (value: T) => ComponentChildren }) {
  if (load.error !== undefined) return <Failure error={load.error} />
  if (load.value === undefined) return <p class="loading">Loading…</p>
  return <>{children(load.value)}</>
}
