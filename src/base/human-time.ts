/** Parses times and durations as people type them. */
const unitsMs: readonly (readonly [name: RegExp, ms: number])[] = [
  [/^ms$/, 1],
  [/^(s|secs?|seconds?)$/, 1000],
  [/^(m|mins?|minutes?)$/, 60_000],
  [/^(h|hrs?|hours?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000],
  [/^(w|weeks?)$/, 7 * 86_400_000],
]

const datePattern =
  /^(\d{4})-?(\d\d)-?(\d\d)(?:[t ]\s*(\d\d|\d(?=:)):?(\d\d)(?::?(\d\d)(?:[.,](\d+))?)?)?\s*(?:(z|utc|gmt)?\s*([+-]\d\d)?:?(\d\d)?(?: utc)?)$/

/** Parses a Go duration, and also `3d`, `2 hours` and `1 hour 30 minutes`. Returns undefined for anything else. */
export function parseLongDuration(text: string): number | undefined {
  // Reject `6M` instead of reading it as minutes, because other tools read it as six months.
  if (/\d\s*M\b/.test(text)) return undefined
  const parts = [...text.toLowerCase().matchAll(/\s*(\d+(?:\.\d+)?)\s*([a-z]+)\s*/gy)]
  if (parts.length === 0 || parts.map(([whole]) => whole).join('').length !== text.length) return undefined
  let totalMs = 0
  for (const [, amount, unit = ''] of parts) {
    const unitMs = unitsMs.find(([name]) => name.test(unit))?.[1]
    if (unitMs === undefined) return undefined
    totalMs += Number(amount) * unitMs
  }
  return totalMs
}

/**
 * Parses a date and time with a zone, or `DURATION ago`, to milliseconds since the epoch.
 * @throws Error for an ambiguous or invalid time, with an example of a valid one
 */
export function parseTime(given: string, nowMs: number): number {
  const text = given.trim().toLowerCase()
  const invalid = (problem: string): Error =>
    new Error(`${problem}: write 2026-12-17T14:05:00Z, '2026-12-17 15:05 +01:00' or '10m ago'`)
  if (text.endsWith(' ago')) {
    const agoMs = parseLongDuration(given.trim().slice(0, -' ago'.length))
    if (agoMs === undefined) throw invalid('not a duration')
    return Math.floor(nowMs - agoMs)
  }
  const match = datePattern.exec(text)
  if (match === null || /^\d{9,}$/.test(text)) throw invalid('not a date and time with UTC or a numeric offset')
  const [, year, month, day, hour, minute, second = '00', fraction = '', utc, offsetHours, offsetMinutes] = match
  if (hour === undefined) throw invalid('ambiguous without a time of day')
  if (offsetHours === undefined && (utc === undefined || offsetMinutes !== undefined)) {
    throw invalid('ambiguous without a time zone')
  }
  const local = `${year}-${month}-${day}T${hour.padStart(2, '0')}:${minute}:${second}.${fraction.padEnd(3, '0').slice(0, 3)}`
  const ms = Date.parse(`${local}${offsetHours ?? '+00'}:${offsetMinutes ?? '00'}`)
  // Date.parse turns February 30 into March 2, so format the result and compare it with the input.
  if (Number.isNaN(ms) || formatTime(Date.parse(`${local}Z`)) !== `${local}Z`) throw invalid('no such date or time')
  return ms
}

export function formatTime(ms: number): string {
  return new Date(ms).toISOString()
}
