/** Sends snapshots between simulated members, with the real log pins and the server's rules for rejecting a snapshot. */
import { CatchUpPins } from '../../../src/server/member/transfer/catch-up.ts'
import { regionOf } from './global-log-model.ts'
import type { SimMember } from './member.ts'
import type { World } from './world.ts'

/** The simulated timeouts are about a tenth of the defaults, so the pins' clock runs this much faster. */
const clockFactor = 10
const pollMs = 20

/** The sending side of one run of a member. */
export class SnapshotSender {
  readonly catchUp: CatchUpPins
  readonly #world: World
  readonly #sender: SimMember
  readonly #incarnation: number
  readonly #pins = new Set<{ readonly index: number }>()
  readonly #sendingTo = new Set<bigint>()

  constructor(world: World, sender: SimMember, keepEntries: number) {
    this.#world = world
    this.#sender = sender
    this.#incarnation = sender.incarnation
    this.catchUp = new CatchUpPins({
      clock: { monotonicMs: () => clockFactor * world.nowMs },
      keepEntries,
      progressOf: (id) => sender.tiers?.fetchServer.progressOf(id),
      pinLog: (index) => {
        const pin = { index }
        this.#pins.add(pin)
        return () => this.#pins.delete(pin)
      },
    })
  }

  /** The entries after this index must be kept. */
  get pinnedIndex(): number {
    return Math.min(...[...this.#pins].map(({ index }) => index))
  }

  send(receiver: SimMember): void {
    const world = this.#world
    const { id, applied: index } = this.#sender
    if (this.#sendingTo.has(receiver.id) || receiver.isReceiving || !receiver.needsSnapshot(index)) return
    const isRemote = regionOf(id) !== regionOf(receiver.id)
    if (isRemote) world.counts.remoteSnapshots++
    this.#sendingTo.add(receiver.id)
    receiver.isReceiving = true
    const unpin = this.catchUp.pin(receiver.id, index)
    const finish = (succeeded: boolean): void => {
      this.#sendingTo.delete(receiver.id)
      receiver.isReceiving = false
      unpin(succeeded)
    }
    const { incarnation } = receiver
    const arrivesMs = world.nowMs + (isRemote ? world.snapshotMs.remote : world.snapshotMs.local)
    const poll = (): void => {
      const hasRestarted = this.#sender.incarnation !== this.#incarnation || receiver.incarnation !== incarnation
      if (hasRestarted || !world.areLinked(id, receiver.id)) finish(false)
      else if (world.nowMs < arrivesMs || receiver.hungDisk !== undefined) world.after(pollMs, poll)
      else if (receiver.needsSnapshot(index)) receiver.install(index, finish)
      else finish(false)
    }
    world.after(pollMs, poll)
  }
}
