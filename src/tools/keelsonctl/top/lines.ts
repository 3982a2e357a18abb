/** Renders a frame of `top` as lines that fit the available width. */
import { formatBinarySize } from '../../../base/format-size.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import type { Frame, MemberStats } from './frame.ts'

export interface RenderOptions {
  /** The available width. The least important table columns are dropped first if they do not fit. */
  readonly columns: number
  /** Whether colours may be used. */
  readonly colour: boolean
}

interface Column {
  readonly title: string
  readonly cell: (member: MemberStats) => string
  /** Columns with a higher value are dropped first when space runs out. 0 means never. */
  readonly dropOrder: number
  /** True if the column is left-aligned. */
  readonly left?: boolean
}

const columns: readonly Column[] = [
  { title: 'MEMBER', dropOrder: 0, left: true, cell: ({ name }) => escapeForTerminal(name) },
  { title: 'ENDPOINT', dropOrder: 5, left: true, cell: ({ endpoint }) => endpoint },
  { title: 'ROLE', dropOrder: 0, left: true, cell: ({ role }) => role },
  { title: 'REGION', dropOrder: 1, left: true, cell: ({ region = '-', speaker }) => (speaker ? `${region}*` : region) },
  { title: 'KEELSON', dropOrder: 9, left: true, cell: ({ release = '-' }) => release },
  { title: 'ETCD API', dropOrder: 9, left: true, cell: ({ version }) => version },
  { title: 'TERM', dropOrder: 8, cell: ({ term }) => String(term) },
  { title: 'INDEX', dropOrder: 6, cell: ({ index }) => String(index) },
  { title: 'LAG', dropOrder: 0, cell: ({ lag }) => countText(lag) },
  { title: 'DB', dropOrder: 1, cell: ({ dbBytes }) => formatBinarySize(dbBytes) },
  { title: 'QUOTA', dropOrder: 4, cell: quotaText },
  { title: 'PUT/S', dropOrder: 1, cell: ({ putsPerSecond }) => rateText(putsPerSecond) },
  { title: 'READ/S', dropOrder: 2, cell: ({ readsPerSecond }) => rateText(readsPerSecond) },
  { title: 'RTT', dropOrder: 3, cell: ({ roundTripMs }) => msText(roundTripMs) },
  { title: 'FSYNC P99', dropOrder: 2, cell: ({ fsyncMs }) => msText(fsyncMs) },
  { title: 'WATCHERS', dropOrder: 5, cell: ({ watchers }) => countText(watchers) },
  {
    title: 'MEM',
    dropOrder: 6,
    cell: ({ residentBytes }) => (residentBytes === undefined ? '-' : formatBinarySize(residentBytes)),
  },
  {
    title: 'CPU',
    dropOrder: 7,
    cell: ({ cpuPercent }) => (cpuPercent === undefined ? '-' : `${Math.round(cpuPercent)}%`),
  },
]

const bold = '\x1b[1m'
const red = '\x1b[31m'
const inverse = '\x1b[7m'
const plain = '\x1b[0m'

/** @param time the formatted time of day */
export function renderFrame(frame: Frame, time: string, { columns: maxWidth, colour }: RenderOptions): string[] {
  const paint = (style: string, line: string) => (colour ? `${style}${line}${plain}` : line)
  const { members, alarms, leader } = frame
  const responding = members.filter(({ role }) => role !== 'unreachable').length
  const head = [
    `keelsonctl top ${time}`,
    `cluster ${frame.clusterId}`,
    `${members.length} ${members.length === 1 ? 'member' : 'members'}, ${responding} responding`,
    leader === '' ? 'no leader' : `leader ${leader}`,
    `term ${frame.term}`,
  ]
  const load = [
    `revision ${frame.revision}${frame.revisionsPerSecond === undefined ? '' : ` (${rateText(frame.revisionsPerSecond)}/s)`}`,
    `puts ${rateText(frame.putsPerSecond)}/s`,
    `reads ${rateText(frame.readsPerSecond)}/s`,
    `keys ${countText(frame.keys)}`,
    `watchers ${countText(frame.watchers)}`,
    `pending proposals ${countText(frame.pendingProposals)}`,
  ]
  const alarmLine = `alarms: ${alarms === undefined ? 'unknown' : alarms.length === 0 ? 'none' : alarms.join(', ')}`
  const shown = selectColumns(members, maxWidth)
  const widths = columnWidths(shown, members)
  const titles = formatRow(shown, widths, ({ title }) => title)
  return [
    paint(leader === '' ? red : bold, truncate(head.join('  '), maxWidth)),
    truncate(load.join('  '), maxWidth),
    alarms?.length === 0 ? truncate(alarmLine, maxWidth) : paint(red, truncate(alarmLine, maxWidth)),
    '',
    paint(inverse, truncate(titles, maxWidth).padEnd(colour ? maxWidth : 0)),
    ...members.map((member) => {
      if (member.role === 'unreachable') return paint(red, truncate(unreachableRow(member, shown, widths), maxWidth))
      const cells = formatRow(shown, widths, ({ cell }) => cell(member))
      return truncate(cells, maxWidth)
    }),
  ]
}

/** Returns the most important columns that fit. */
function selectColumns(members: readonly MemberStats[], maxWidth: number): readonly Column[] {
  const hasRegions = members.some(({ region }) => region !== undefined)
  let shown = columns.filter(({ title }) => title !== 'REGION' || hasRegions)
  while (columnWidths(shown, members).reduce((total, width) => total + width + 2, -2) > maxWidth) {
    const most = Math.max(...shown.map(({ dropOrder }) => dropOrder))
    if (most === 0) break
    shown = shown.filter(({ dropOrder }) => dropOrder < most)
  }
  return shown
}

/** Numeric columns ignore unreachable members, whose error message spans those columns. */
function columnWidths(shown: readonly Column[], members: readonly MemberStats[]): number[] {
  return shown.map(({ title, cell, left = false }) => {
    const measured = left ? members : members.filter(({ role }) => role !== 'unreachable')
    return Math.max(title.length, ...measured.map((member) => cell(member).length))
  })
}

function formatRow(shown: readonly Column[], widths: readonly number[], text: (column: Column) => string): string {
  const cells = shown.map((column, i) => {
    const width = widths[i] ?? 0
    return column.left === true ? text(column).padEnd(width) : text(column).padStart(width)
  })
  return cells.join('  ').trimEnd()
}

function unreachableRow(member: MemberStats, shown: readonly Column[], widths: readonly number[]): string {
  const upToRole = shown.slice(0, shown.findIndex(({ title }) => title === 'ROLE') + 1)
  return `${formatRow(upToRole, widths, ({ cell }) => cell(member))}  ${member.trouble}`
}

function quotaText({ dbBytesInUse, quotaBytes }: MemberStats): string {
  return quotaBytes <= 0 ? '-' : `${Math.round((dbBytesInUse / quotaBytes) * 100)}%`
}

function rateText(perSecond: number | undefined): string {
  if (perSecond === undefined) return '-'
  return perSecond >= 100 || perSecond === 0 ? perSecond.toFixed(0) : perSecond.toFixed(1)
}

function msText(ms: number | undefined): string {
  if (ms === undefined) return '-'
  return ms >= 100 ? `${ms.toFixed(0)}ms` : `${ms.toFixed(1)}ms`
}

function countText(count: number | undefined): string {
  return count === undefined ? '-' : String(count)
}

function truncate(line: string, maxWidth: number): string {
  return escapeForTerminal(line).slice(0, maxWidth)
}
