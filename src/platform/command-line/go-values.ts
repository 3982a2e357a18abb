/**
 * Parses and formats values as Go's flag package does. Existing unit files and charts contain values such as `1m30s`,
 * `0x10` and `T`. They must mean the same as in etcd, and invalid values must get the same error messages. A remedy
 * follows on a second line.
 */

export const boolRemedy = 'Use true or false.'

/** Accepts exactly the strings that Go's ParseBool accepts. */
export function parseBool(text: string): boolean {
  if (['1', 't', 'T', 'TRUE', 'true', 'True'].includes(text)) return true
  if (['0', 'f', 'F', 'FALSE', 'false', 'False'].includes(text)) return false
  throw new Error(`parse error\n${boolRemedy}`)
}

const intForms = /^([+-]?)(0[xX][0-9a-fA-F_]+|0[bB][01_]+|0[oO][0-7_]+|0[0-7_]*|[1-9][0-9_]*)$/

/** Parses an integer with Go's prefixes (`0x`, `0b`, `0o`, a leading zero for octal) and `_` between digits. */
export function parseInteger(text: string, { min, max }: { min: number; max: number }): number {
  const match = intForms.exec(text)
  if (match === null) throw new Error('parse error')
  const digits = (match[2] ?? '').replaceAll('_', '')
  const value = /^0[0-7]+$/.test(digits) ? Number.parseInt(digits, 8) : Number(digits)
  const signed = match[1] === '-' ? -value : value
  if (match[1] !== '' && min >= 0) throw new Error('parse error')
  if (signed < min || signed > max) throw new Error('value out of range')
  return signed === 0 ? 0 : signed
}

const unitMs: { readonly [unit: string]: number } = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  μs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
}

/**
 * Parses a Go duration such as `1h15m30.918ms` into milliseconds.
 * @throws Error with the message of Go's ParseDuration
 */
export function parseDuration(text: string): number {
  const invalid = (problem = 'invalid'): Error =>
    new Error(`time: ${problem} duration ${JSON.stringify(text)}\n${durationRemedy(text)}`)
  const negative = text.startsWith('-')
  let rest = /^[+-]/.test(text) ? text.slice(1) : text
  if (rest === '0') return 0
  if (rest === '') throw invalid()
  let totalMs = 0
  while (rest !== '') {
    const match = /^(\d+\.?\d*|\.\d+)([^\d.]*)/.exec(rest)
    if (match === null) throw invalid()
    const [whole, amount = '', unit = ''] = match
    if (unit === '') throw invalid('missing unit in')
    const ms = Object.hasOwn(unitMs, unit) ? unitMs[unit] : undefined
    if (ms === undefined) throw invalid(`unknown unit ${JSON.stringify(unit)} in`)
    totalMs += Number(amount) * ms
    rest = rest.slice(whole.length)
  }
  return negative ? -totalMs : totalMs
}

/** Says how to write a duration that `parseDuration` rejects. */
export function durationRemedy(text: string): string {
  const [, amount, days] = /^(\d+(?:\.\d+)?) ?(?:(d|days?)|w|weeks?)$/i.exec(text) ?? []
  if (amount === undefined) return 'Use a number with one of the units ns, us, ms, s, m and h, such as 30s or 1h30m.'
  return `The largest unit is h: use ${trim(Number(amount) * (days === undefined ? 7 * 24 : 24))}h.`
}

/** Formats milliseconds as a Go duration: `1m30s`, `100ms`, `0s`. */
export function formatGoDuration(ms: number): string {
  if (ms === 0) return '0s'
  const sign = ms < 0 ? '-' : ''
  const size = Math.abs(ms)
  if (size < 0.001) return `${sign}${trim(size * 1e6)}ns`
  if (size < 1) return `${sign}${trim(size * 1e3)}µs`
  if (size < 1000) return `${sign}${trim(size)}ms`
  const hours = Math.floor(size / unitHour)
  const minutes = Math.floor((size % unitHour) / unitMinute)
  const seconds = trim((size % unitMinute) / 1000)
  if (hours > 0) return `${sign}${hours}h${minutes}m${seconds}s`
  return minutes > 0 ? `${sign}${minutes}m${seconds}s` : `${sign}${seconds}s`
}

const unitHour = 3_600_000
const unitMinute = 60_000

/** Formats with at most nine decimal places and no trailing zeros. */
function trim(value: number): string {
  return String(Number(value.toFixed(9)))
}
