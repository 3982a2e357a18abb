/** Measures a CronJob's schedule. The API server has validated its syntax. */
import { parseLongDuration } from '../../../base/human-time.ts'

const minuteMs = 60_000
const dayMs = 24 * 60 * minuteMs
/** Dates fall on the same weekdays again after 28 years. */
const cycleDays = 28 * 365.25

const macros: Readonly<Record<string, string>> = {
  '@hourly': '0 * * * *',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@weekly': '0 0 * * 0',
  '@monthly': '0 0 1 * *',
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
}
const monthNames = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']
const weekdayNames = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat']

/**
 * Returns the longest time between two runs, or undefined if the schedule never runs. For `0 2 * * 1-5`, that is the three days
 * from Friday to Monday. Unlike the time of the next run, this does not depend on the time zone of Kubernetes.
 */
export function findLongestIntervalMs(schedule: string): number | undefined {
  const text = schedule.replace(/^\s*(CRON_)?TZ=\S+/, '').trim()
  if (text.startsWith('@every ')) return parseLongDuration(text.slice('@every '.length))
  const [minute = '', hour = '', date = '', month = '', weekday = ''] = (macros[text] ?? text).split(/\s+/)
  const timesMs = expand(hour, 0, 23).flatMap((h) => expand(minute, 0, 59).map((m) => (60 * h + m) * minuteMs))
  const daysMs = listDaysMs(date, month, weekday)
  const firstMs = timesMs[0]
  const lastMs = timesMs.at(-1)
  if (firstMs === undefined || lastMs === undefined || daysMs.length < 2) return undefined
  return Math.max(findLongestGap(timesMs), findLongestGap(daysMs) - (lastMs - firstMs))
}

function listDaysMs(date: string, month: string, weekday: string): number[] {
  const dates = expand(date, 1, 31)
  const months = expand(month, 1, 12, monthNames)
  const weekdays = expand(weekday, 0, 6, weekdayNames)
  // If both fields restrict the days, cron runs on a day that matches either.
  const needsBoth = [date, weekday].some((field) => /(^|,)[*?](\/1)?(,|$)/.test(field))
  return Array.from({ length: cycleDays }, (_, day) => day * dayMs).filter((ms) => {
    const day = new Date(ms)
    const isDate = dates.includes(day.getUTCDate())
    const isWeekday = weekdays.includes(day.getUTCDay())
    return months.includes(day.getUTCMonth() + 1) && (needsBoth ? isDate && isWeekday : isDate || isWeekday)
  })
}

/** Returns the values that a field such as `1-5,10/2` selects, in ascending order. */
function expand(field: string, min: number, max: number, names: readonly string[] = []): number[] {
  const toNumber = (word: string): number =>
    names.includes(word) ? min + names.indexOf(word) : Number.parseInt(word, 10)
  const parts = field.toLowerCase().split(',')
  const ranges = parts.map((part) => {
    const [range = '', step] = part.split('/')
    const [from = min, to = step === undefined ? from : max] = /^[*?]$/.test(range)
      ? [min, max]
      : range.split('-').map(toNumber)
    return { from, to, step: Number(step ?? 1) }
  })
  const all = Array.from({ length: max - min + 1 }, (_, offset) => min + offset)
  return all.filter((value) =>
    ranges.some(({ from, to, step }) => value >= from && value <= to && (value - from) % step === 0),
  )
}

function findLongestGap(ascending: readonly number[]): number {
  return ascending.reduce((longest, value, index) => Math.max(longest, value - (ascending[index - 1] ?? value)), 0)
}
