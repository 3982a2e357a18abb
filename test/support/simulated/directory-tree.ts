/**
 * The directory tree of a simulated disk.
 *
 * A change is visible immediately, and becomes durable when a directory that it touches is synced. A power failure
 * keeps an arbitrary subset of the other changes, each atomically: a rename never leaves a file under both names or
 * under neither.
 */
import { basename, dirname } from 'node:path'
import type { SeededEntropy } from './entropy.ts'
import { Inode } from './inode.ts'

export class DirectoryNode {
  readonly seen = new Map<string, Inode | DirectoryNode>()
  /** The entries that are guaranteed to survive a power failure. */
  readonly kept = new Map<string, Inode | DirectoryNode>()
}

/** Points a directory entry to a node, or removes the entry if `node` is undefined. */
interface EntryUpdate {
  readonly folder: DirectoryNode
  readonly name: string
  readonly node: Inode | DirectoryNode | undefined
}

export class DirectoryTree {
  readonly #root = new DirectoryNode()
  /** Changes that may not be durable, in order. The updates within one change are atomic. */
  #changes: (readonly EntryUpdate[])[] = []

  find(path: string, entries: 'seen' | 'kept' = 'seen'): Inode | DirectoryNode | undefined {
    let node: Inode | DirectoryNode | undefined = this.#root
    for (const name of path.split('/').filter((part) => part !== '')) {
      node = node instanceof DirectoryNode ? node[entries].get(name) : undefined
    }
    return node
  }

  folder(path: string): DirectoryNode {
    const found = this.find(path)
    if (found instanceof DirectoryNode) return found
    throw failure(found === undefined ? 'ENOENT' : 'ENOTDIR', 'scandir', path)
  }

  inode(path: string): Inode {
    const found = this.find(path)
    if (found instanceof Inode) return found
    throw failure(found === undefined ? 'ENOENT' : 'EISDIR', 'open', path)
  }

  /** Creates, replaces or removes a directory entry. */
  set(path: string, node: Inode | DirectoryNode | undefined): void {
    this.#change([this.#naming(path, node)])
  }

  rename(from: string, to: string): void {
    const node = this.find(from)
    if (node === undefined) throw failure('ENOENT', 'rename', from)
    const replaced = this.find(to)
    if (replaced instanceof DirectoryNode && replaced.seen.size > 0) throw failure('ENOTEMPTY', 'rename', to)
    this.#change([this.#naming(from, undefined), this.#naming(to, node)])
  }

  /** Creates the directory and its missing parents durably. */
  makeFolder(path: string): void {
    if (this.find(path) !== undefined) return
    this.makeFolder(dirname(path))
    this.set(path, new DirectoryNode())
    this.sync(this.folder(dirname(path)))
  }

  /** Returns all paths under `path` and then `path` itself, in the order in which a directory is removed. */
  below(path: string): string[] {
    const node = this.find(path)
    const inside = node instanceof DirectoryNode ? [...node.seen.keys()] : []
    return [...inside.flatMap((name) => this.below(`${path}/${name}`)), ...(node === undefined ? [] : [path])]
  }

  sync(folder: DirectoryNode): void {
    const touched = new Set([folder])
    // Earlier changes to a directory become durable before later ones.
    const settled = this.#changes
      .toReversed()
      .filter((change) => {
        const isSettled = change.some((naming) => touched.has(naming.folder))
        if (isSettled) for (const naming of change) touched.add(naming.folder)
        return isSettled
      })
      .toReversed()
    this.#changes = this.#changes.filter((change) => !settled.includes(change))
    for (const naming of settled.flat()) applyEntryUpdate(naming, naming.folder.kept)
  }

  losePower(random: SeededEntropy): void {
    const likely = random.fraction()
    for (const change of this.#changes) {
      if (random.chance(likely)) for (const naming of change) applyEntryUpdate(naming, naming.folder.kept)
    }
    this.#changes = []
    recover(this.#root, random)
  }

  /** Sets or removes a directory entry durably. */
  put(path: string, node: Inode | undefined): void {
    const naming = this.#naming(path, node)
    applyEntryUpdate(naming, naming.folder.seen)
    applyEntryUpdate(naming, naming.folder.kept)
  }

  usedBytes(folder = this.#root): number {
    let bytes = 0
    for (const node of folder.seen.values())
      bytes += node instanceof DirectoryNode ? this.usedBytes(node) : node.seen.length
    return bytes
  }

  #naming(path: string, node: Inode | DirectoryNode | undefined): EntryUpdate {
    return { folder: this.folder(dirname(path)), name: basename(path), node }
  }

  #change(change: readonly EntryUpdate[]): void {
    for (const naming of change) applyEntryUpdate(naming, naming.folder.seen)
    this.#changes.push(change)
  }
}

function applyEntryUpdate({ name, node }: EntryUpdate, names: Map<string, Inode | DirectoryNode>): void {
  if (node === undefined) names.delete(name)
  else names.set(name, node)
}

function recover(folder: DirectoryNode, random: SeededEntropy): void {
  folder.seen.clear()
  for (const [name, node] of folder.kept) {
    folder.seen.set(name, node)
    if (node instanceof DirectoryNode) recover(node, random)
    else node.losePower(random)
  }
}

export function failure(code: string, operation: string, path: string): Error {
  return Object.assign(new Error(`${code}: simulated, ${operation} '${path}'`), { code })
}
