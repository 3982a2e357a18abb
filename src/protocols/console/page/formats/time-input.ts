/** Times in input fields. A time without a zone is local, like the times that the console displays. */
import { parseTime } from '../../../../base/human-time.ts'

const localPattern = /^(?:(\d{4}-\d\d-\d\d)[ T])?(\d\d?):(\d\d)(?::(\d\d))?$/

/** Formats a local time as `2026-12-17 14:05:00`. */
export function formatTimeInput(timeMs: number): string {
  const offsetMs = new Date(timeMs).getTimezoneOffset() * 60_000
  return new Date(timeMs - offsetMs).toISOString().slice(0, 19).replace('T', ' ')
}

/**
 * Returns Unix milliseconds. A time of day without a date means its latest occurrence.
 * @throws Error with examples of valid times
 */
export function parseTimeInput(text: string, nowMs: number): number {
  if (text.trim() === 'now') return nowMs
  const invalid = (cause?: unknown) =>
    new Error(`"${text}" is not a time. Enter, for example, 14:05, 2026-12-17 14:05 or 10m ago.`, { cause })
  const local = localPattern.exec(text.trim())
  let timeMs: number
  try {
    timeMs = local === null ? parseTime(text, nowMs) : parseLocalTime(local, nowMs)
  } catch (cause) {
    throw invalid(cause)
  }
  if (!(timeMs > 0)) throw invalid()
  return timeMs
}

/** Returns NaN if the date or time does not exist. */
function parseLocalTime([, day, hour = '', minute, second = '00']: RegExpExecArray, nowMs: number): number {
  const text = `${day ?? formatTimeInput(nowMs).slice(0, 10)} ${hour.padStart(2, '0')}:${minute}:${second}`
  const date = new Date(text.replace(' ', 'T'))
  if (Number.isNaN(date.getTime()) || formatTimeInput(date.getTime()) !== text) return Number.NaN
  return day === undefined && date.getTime() > nowMs ? date.setDate(date.getDate() - 1) : date.getTime()
}
