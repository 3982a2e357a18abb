/** Compares plain data. `assert.deepEqual` would take most of the time of a long run. */
import { inspect } from 'node:util'

export class Difference extends Error {
  override readonly name = 'Difference'

  constructor(where: string, current: unknown, previous: unknown) {
    const show = (value: unknown): string => inspect(value, { depth: 5, breakLength: 160 })
    super(`${where} differs\nthis tree: ${show(current)}\nprevious release: ${show(previous)}`)
  }
}

/** Only the fields of `current` count, so that this tree may drop a field. It may also add a field that stays 0 or empty. */
export function isSame(current: unknown, previous: unknown): boolean {
  return current === previous || (isObject(current) && isObject(previous) && haveSameParts(current, previous))
}

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null

function haveSameParts(current: Record<string, unknown>, previous: Record<string, unknown>): boolean {
  if (Array.isArray(current)) {
    if (!Array.isArray(previous) || current.length !== previous.length) return false
    for (let i = 0; i < current.length; i++) if (!isSame(current[i], previous[i])) return false
    return true
  }
  if (current instanceof Buffer) return previous instanceof Buffer && current.equals(previous)
  if (current instanceof Map) return previous instanceof Map && isSame([...current], [...previous])
  for (const name in current) {
    const value = current[name]
    const isNewAndUnused = !(name in previous) && (value === 0 || (Array.isArray(value) && value.length === 0))
    if (!isNewAndUnused && !isSame(value, previous[name])) return false
  }
  return true
}
