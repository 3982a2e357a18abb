/**
 * An interval tree that finds the key ranges containing a given key.
 *
 * It is a treap ordered by range start. Each node stores the largest end in its subtree, so subtrees that end before
 * the key are skipped. Priorities come from a scrambled counter. Randomness is not needed, because clients cannot
 * choose the priorities.
 */

/** An undefined `to` means no upper bound. */
export interface Interval {
  readonly from: string
  readonly to: string | undefined
}

interface Node<T extends Interval> {
  readonly item: T
  readonly priority: number
  left: Node<T> | undefined
  right: Node<T> | undefined
  /** The largest end in this subtree, or undefined if unbounded. */
  maxTo: string | undefined
}

export class IntervalTree<T extends Interval> {
  #root: Node<T> | undefined = undefined
  #priorityCounter = 0

  /** Adds a range. The tree must not already contain a range with the same bounds. */
  add(item: T): void {
    this.#priorityCounter = (this.#priorityCounter + 1) | 0
    const node: Node<T> = {
      item,
      priority: scramble(this.#priorityCounter),
      left: undefined,
      right: undefined,
      maxTo: item.to,
    }
    this.#root = insert(this.#root, node)
  }

  /** Removes the range with the same bounds as `item`. */
  remove(item: T): void {
    this.#root = remove(this.#root, item)
  }

  /** Appends all ranges that contain `key` to `out`. */
  find(key: string, out: T[]): void {
    collect(this.#root, key, out)
  }
}

function collect<T extends Interval>(node: Node<T> | undefined, key: string, out: T[]): void {
  for (let at = node; at !== undefined; at = at.right) {
    if (at.maxTo !== undefined && at.maxTo <= key) return
    collect(at.left, key, out)
    if (at.item.from > key) return
    if (at.item.to === undefined || key < at.item.to) out.push(at.item)
  }
}

function insert<T extends Interval>(node: Node<T> | undefined, added: Node<T>): Node<T> {
  if (node === undefined) return added
  if (added.priority > node.priority) {
    const [left, right] = split(node, added.item)
    added.left = left
    added.right = right
    return updateMaxTo(added)
  }
  if (order(added.item, node.item) < 0) node.left = insert(node.left, added)
  else node.right = insert(node.right, added)
  return updateMaxTo(node)
}

function remove<T extends Interval>(node: Node<T> | undefined, item: T): Node<T> | undefined {
  if (node === undefined) return undefined
  const side = order(item, node.item)
  if (side === 0) return merge(node.left, node.right)
  if (side < 0) node.left = remove(node.left, item)
  else node.right = remove(node.right, item)
  return updateMaxTo(node)
}

function split<T extends Interval>(
  node: Node<T> | undefined,
  at: T,
): [left: Node<T> | undefined, right: Node<T> | undefined] {
  if (node === undefined) return [undefined, undefined]
  if (order(node.item, at) < 0) {
    const [left, right] = split(node.right, at)
    node.right = left
    return [updateMaxTo(node), right]
  }
  const [left, right] = split(node.left, at)
  node.left = right
  return [left, updateMaxTo(node)]
}

function merge<T extends Interval>(left: Node<T> | undefined, right: Node<T> | undefined): Node<T> | undefined {
  if (left === undefined) return right
  if (right === undefined) return left
  if (left.priority > right.priority) {
    left.right = merge(left.right, right)
    return updateMaxTo(left)
  }
  right.left = merge(left, right.left)
  return updateMaxTo(right)
}

function updateMaxTo<T extends Interval>(node: Node<T>): Node<T> {
  let maxTo = node.item.to
  for (const child of [node.left, node.right]) {
    if (child === undefined || maxTo === undefined) continue
    if (child.maxTo === undefined || child.maxTo > maxTo) maxTo = child.maxTo
  }
  node.maxTo = maxTo
  return node
}

function order(a: Interval, b: Interval): number {
  if (a.from !== b.from) return a.from < b.from ? -1 : 1
  if (a.to === b.to) return 0
  if (a.to === undefined) return 1
  return b.to === undefined || a.to < b.to ? -1 : 1
}

function scramble(value: number): number {
  let mixed = Math.imul(value ^ (value >>> 16), 0x7feb352d)
  mixed = Math.imul(mixed ^ (mixed >>> 15), 0x846ca68b)
  return (mixed ^ (mixed >>> 16)) >>> 0
}
