/** Enumerates what an operator and a boot sequence can do to three members and their volumes. */

export const names = ['a', 'b', 'c'] as const
export type Name = (typeof names)[number]

/**
 *   recovered    member a was forced once and has run ever since, and the others have joined it
 *   upgraded     a power cut after an upgrade from 0.6, which has left a log below each mount point
 *   old copies   after that upgrade, b and c lost their machines, and got copies from before it. Member b has started again
 */
export const beginnings = ['running', 'power cut', 'recovered', 'upgraded', 'old copies'] as const
export type Beginning = (typeof beginnings)[number]

/**
 *   stop      a clean stop, a kill or a power cut, by the seed
 *   mount     a start or restart on the volume
 *   unmount   a start or restart on the directory below the mount point, which keeps what was written there
 *   copy      a copy of the volume starts at another address with --force-new-cluster, and all its keys are deleted
 *   force     a restart on the volume with --force-new-cluster
 *   replace   the member is removed, and joins with an empty volume
 *   write     a put to every member that serves. The original cluster also gets one after every other step
 */
export type Step = `${'stop' | 'mount' | 'unmount' | 'copy' | 'force' | 'replace'} ${Name}` | 'write'

export interface Story {
  readonly beginning: Beginning
  readonly steps: readonly Step[]
}

/** The members that each beginning leaves stopped, and those that it makes different from the others. */
const outcomes: Record<Beginning, { readonly stopped: readonly Name[]; readonly distinct: readonly Name[] }> = {
  running: { stopped: [], distinct: [] },
  'power cut': { stopped: names, distinct: [] },
  recovered: { stopped: [], distinct: ['a'] },
  upgraded: { stopped: names, distinct: [] },
  'old copies': { stopped: ['c'], distinct: names },
}

/** A procedure takes the place of two steps, because each includes a stop and a start. */
const costs = { stop: 1, mount: 1, unmount: 1, copy: 2, force: 2, replace: 2 } as const

/**
 * Returns every story of at most `length` steps. Members that no step has named yet are interchangeable, so only the first of
 * them is tried. Two kinds of steps add nothing: one that repeats a member's last, and a write without two unmounted members.
 */
export function enumerateStories(beginning: Beginning, length: number): Story[] {
  const { stopped, distinct } = outcomes[beginning]
  const extend = (steps: readonly Step[], left: number): Story[] => {
    const stepsOf = (name: Name) => steps.filter((step) => step.endsWith(` ${name}`))
    const lastOf = (name: Name) => stepsOf(name).at(-1) ?? `${stopped.includes(name) ? 'stop' : 'mount'} ${name}`
    const unnamed = names.filter((name) => stepsOf(name).length === 0 && !distinct.includes(name))
    const next = names
      .filter((name) => !unnamed.slice(1).includes(name))
      .flatMap((name) =>
        Object.entries(costs)
          .map(([verb, cost]) => ({ step: `${verb} ${name}` as Step, cost }))
          .filter(({ step }) => step !== lastOf(name)),
      )
    const unmounted = names.filter((name) => lastOf(name).startsWith('unmount'))
    if (unmounted.length >= 2 && steps.at(-1) !== 'write') next.push({ step: 'write', cost: 1 })
    const longer = next.flatMap(({ step, cost }) => (cost <= left ? extend([...steps, step], left - cost) : []))
    return [{ beginning, steps }, ...longer]
  }
  return extend([], length)
}

export const describeStory = ({ beginning, steps }: Story): string => `${beginning}: ${steps.join(', ')}`
