/** Parses the limits that an operator types. Each function throws an Error that says what is expected. */

const unitPowers = 'kmgt'

/** Parses a size above 0, such as `512`, `100MB` or `1.5GiB`. `KB` to `TB` are decimal, and `KiB` to `TiB` binary. */
export function parseByteLimit(text: string): number {
  const [, number, unit, binary] = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(?:(i)b?|b)|b)?$/i.exec(text.trim()) ?? []
  const power = unit === undefined ? 0 : unitPowers.indexOf(unit.toLowerCase()) + 1
  const bytes = Number(number) * (binary === undefined ? 1000 : 1024) ** power
  const rounded = power === 0 ? bytes : Math.round(bytes)
  if (Number.isSafeInteger(rounded) && rounded > 0) return rounded
  throw new Error('expected a size from 1 byte to below 8192 TiB, such as 4096, 500MB or 2GiB')
}

/** Parses a count above 0. */
export function parseCountLimit(text: string): number {
  const count = /^\d+$/.test(text.trim()) ? Number(text) : 0
  if (Number.isSafeInteger(count) && count > 0) return count
  throw new Error(`expected a whole number from 1 to ${Number.MAX_SAFE_INTEGER}`)
}
