/** A simulated machine whose volume may be unmounted, and whose member starts only on request. */
import { join } from 'node:path'
import type { Machine } from '../machine.ts'
import { MemberProcess } from '../member-process.ts'
import type { World } from '../world.ts'

const dataDir = '/data'

/** By path. A directory has no bytes. */
export type Tree = ReadonlyMap<string, Buffer | undefined>

export class Server {
  readonly machine: Machine
  isMounted = true
  /** How many of the acknowledged writes the member has served from its volume. */
  seenWrites = 0
  readonly #world: World
  /** The volume while it is unmounted, and otherwise the directory below the mount point. */
  #hidden: Tree = new Map()

  constructor(world: World, machine: Machine) {
    this.#world = world
    this.machine = machine
    machine.retired = true
    machine.mayExit = true
  }

  get isOpen(): boolean {
    return this.machine.process?.methods !== undefined
  }

  async stop(how = this.machine.random.pick(['terminate', 'kill', 'power'] as const)): Promise<void> {
    if (how === 'terminate') this.machine.process?.terminate()
    else this.machine.crash(how)
    while (this.machine.process !== undefined) await this.#world.outside.sleep(50)
  }

  async restart({
    isMounted = true,
    isForced = false,
    volume,
  }: {
    isMounted?: boolean
    isForced?: boolean
    volume?: Tree
  } = {}): Promise<void> {
    await this.stop()
    if (isMounted !== this.isMounted) {
      const visible = await this.#read(dataDir)
      await this.writeDataDirectory(this.#hidden)
      this.#hidden = visible
      this.isMounted = isMounted
    }
    if (volume !== undefined) await this.writeDataDirectory(volume)
    this.machine.forcesNewCluster = isForced
    this.#world.network.withoutPower.delete(this.machine.address)
    this.machine.process = new MemberProcess(this.#world, this.machine)
  }

  async readVolume(): Promise<Tree> {
    return this.isMounted ? this.#read(dataDir) : this.#hidden
  }

  async #read(path: string, tree = new Map<string, Buffer | undefined>()): Promise<Tree> {
    const files = this.machine.drive.disk.start()
    const stat = await files.stat(path)
    if (stat === undefined) return tree
    tree.set(path, stat.isDirectory ? undefined : await files.readFile(path))
    for (const name of stat.isDirectory ? await files.list(path) : []) await this.#read(join(path, name), tree)
    return tree
  }

  /** Replaces what the member sees in its data directory. */
  async writeDataDirectory(tree: Tree): Promise<void> {
    const { disk } = this.machine.drive
    disk.drop(dataDir)
    for (const [path, bytes] of tree) {
      if (bytes === undefined) await disk.start().makeDirectory(path)
      else disk.poke(path, bytes)
    }
  }
}
