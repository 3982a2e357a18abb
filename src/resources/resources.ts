import { type Client, Clients } from './clients.ts'
import { InputTurns } from './input-turns.ts'
import { MemoryPool } from './memory-pool.ts'
import { WorkScheduler } from './work-scheduler.ts'

/** For a proxy. A member sizes the pool from its memory limit. */
const defaultPoolBytes = 512 * 1024 * 1024

/** What the clients of one member or proxy share. It outlives the replacement of a member by a snapshot. */
export class Resources {
  readonly clients = new Clients()
  readonly scheduler: WorkScheduler
  readonly inputTurns: InputTurns
  readonly memory: MemoryPool
  /**
   * Called as a client's read visits keys of the index, so that a read also counts if it never finishes. `request` names
   * the keys, and `span` is that of a traced call.
   */
  onScanned: ((client: Client, keys: number, request: unknown, span: object | undefined) => void) | undefined

  /** @param soon runs a callback in the next event loop iteration */
  constructor(soon: (next: () => void) => void) {
    this.scheduler = new WorkScheduler(soon)
    this.inputTurns = new InputTurns(soon)
    this.memory = new MemoryPool(defaultPoolBytes, soon)
  }
}
