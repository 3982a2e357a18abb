/** The clusters and faults of the runs with a sick member. */
import type { Machine } from '../machine.ts'
import type { Profile } from '../plan.ts'
import type { World } from '../world.ts'

export const layouts = {
  three: { members: 3, fastPath: 0 },
  five: { members: 5, fastPath: 0 },
  'three with a client network': { members: 3, fastPath: 0, hasClientNetwork: true },
  'three with the fast path': { members: 3, fastPath: 1 },
  'five with the fast path': { members: 5, fastPath: 1 },
  regions: { members: 9, fastPath: 0, regions: 3 },
} satisfies Record<string, Partial<Profile>>

type Undo = () => void
type Fault = (world: World, target: Machine) => Undo[]

function drop({ network }: World, from: readonly Machine[], to: readonly Machine[]): Undo[] {
  return from.flatMap((a) => to.filter((b) => b !== a).map((b) => network.link(a.address, b.address).shut()))
}

function cut(world: World, some: readonly Machine[], others: readonly Machine[]): Undo[] {
  return [...drop(world, some, others), ...drop(world, others, some)]
}

export const sicknesses = {
  'hung disk': (_, target) => [target.drive.valve.shut()],
  'cut from the leader': (world, target) => cut(world, [target], [world.leader ?? target]),
  'cut from all peers': (world, target) => cut(world, [target], world.machines),
  'only sends': (world, target) => drop(world, world.machines, [target]),
  'only receives': (world, target) => drop(world, [target], world.machines),
} satisfies Record<string, Fault>

export const faults = {
  ...sicknesses,
  'power loss': (_, target) => {
    target.crash('power')
    return [target.supervisor.shut()]
  },
  'all links cut': (world) => drop(world, world.machines, world.machines),
  'all disks hung': ({ machines }) => machines.map(({ drive }) => drive.valve.shut()),
} satisfies Record<string, Fault>

/** The faults with which each story of `stories.ts` runs. The short form uses only the first. */
export const storyFaults = {
  'calls and watches outlast a brief fault': ['hung disk', 'cut from the leader', 'cut from all peers'],
  'a write that times out after the detection has no effect': ['hung disk', 'cut from all peers'],
  'quiet watches outlive compactions before and during a long fault': ['hung disk', 'cut from all peers'],
  'watches stay if the other members compact as the fault begins': ['hung disk', 'cut from all peers'],
  'a comparison does not confirm a lock that another client has got': ['cut from all peers'],
  'renewals go on': ['hung disk'],
  'a waiter keeps its place': ['hung disk', 'cut from all peers'],
  'a waiter keeps its place while a snapshot is installed': ['cut from all peers'],
  'a call that joins the queue as the fault begins gets the lock': ['only sends', 'hung disk', 'all links cut'],
  'a call that is canceled while it joins the queue leaves no key': ['hung disk', 'cut from all peers'],
  'a waiter that gives up leaves no key once the member is back': ['cut from all peers', 'hung disk', 'all links cut'],
  'a waiter that gives up and calls another member keeps the lock that it gets there': [
    'cut from all peers',
    'hung disk',
  ],
  'a failed call does not take the lock from an earlier call with the same lease': ['cut from all peers'],
  'calls that are canceled at a healthy member leave no keys while another member is down': ['power loss'],
  'a member that does not return gives up its waiters, and their keys': ['hung disk'],
  'the client ports show that the peers serve': ['cut from all peers', 'only sends', 'only receives'],
  'the client ports show that no member is better off': ['all links cut'],
} as const satisfies Record<string, readonly (keyof typeof faults)[]>

export type StoryName = keyof typeof storyFaults

export interface Scenario {
  readonly seed: number
  readonly layout: keyof typeof layouts
  readonly fault: keyof typeof faults
  readonly role: 'leader' | 'follower'
  /** Hits another member at a random time. Requests may then fail, but every other rule holds. */
  readonly secondFault?: keyof typeof faults
  /** Replaces the load of Go clients. Its name is the rule that it checks. */
  readonly story?: StoryName
  readonly mutant?: string | undefined
  readonly verbose?: boolean
}

export const rules = {
  atMostOnce: 'no write is applied twice, or after a retryable error',
  noFailure: 'no request fails',
  watchStays: 'a plain watch ends only if another member serves',
  watchIsComplete: 'a watch misses no event',
  watchResumes: 'a watch resumes at another member',
  leaseIsKept: 'no lease is lost',
  onlyTheSick: 'only the sick member sends its clients away',
  returnsSlowly: 'a member returns slowly',
  returns: 'every member becomes healthy',
} as const
