import { Clients } from './clients.ts'
import { InputTurns } from './input-turns.ts'
import { MemoryAccount } from './memory-account.ts'
import { RecentAuthors } from './recent-authors.ts'
import { WorkScheduler } from './work-scheduler.ts'

/** What the clients of one member or proxy share. It outlives the replacement of a member by a snapshot. */
export class Resources {
  readonly clients = new Clients()
  readonly authors = new RecentAuthors()
  readonly scheduler: WorkScheduler
  readonly inputTurns: InputTurns
  readonly memory: MemoryAccount

  /** @param soon runs a callback in the next event loop iteration */
  constructor(soon: (next: () => void) => void) {
    this.scheduler = new WorkScheduler(soon)
    this.inputTurns = new InputTurns(soon)
    this.memory = new MemoryAccount(soon)
  }
}
