/** Draws the failed requests of both servers during one fault, as an SVG image that is readable on a light or a dark page. */
import { type Application, applications, type Outcome } from './outcome.ts'

const size = { width: 760, height: 300 }
const plot = { left: 60, right: 520, top: 44, bottom: 250 }
const leadSeconds = 5
const secondsPerTick = 10
const failuresPerTick = 100
const labelGap = 16
const colors = { Keelson: '#0b6bcb', etcd: '#c2410c' }
const clients: Readonly<Record<Application, { readonly label: string; readonly dashes: string }>> = {
  endpoints: { label: 'all endpoints', dashes: 'none' },
  service: { label: 'behind a Service', dashes: '6 4' },
}

type ServerName = keyof typeof colors

/** When each failed request began, in seconds since the start of the fault. */
export function failureSeconds(outcome: Outcome, application: Application): number[] {
  return outcome[application].requests
    .filter(({ error }) => error !== undefined)
    .map(({ startMs }) => (startMs - outcome.startMs) / 1000)
    .sort((a, b) => a - b)
}

export function drawFailures(title: string, outcomes: Readonly<Record<ServerName, Outcome>>): string {
  const lines = (Object.keys(colors) as ServerName[])
    .flatMap((server) =>
      applications.map((client) => ({ server, client, seconds: failureSeconds(outcomes[server], client) })),
    )
    .sort((a, b) => a.seconds.length - b.seconds.length)
  const endSeconds = Math.max(...Object.values(outcomes).map(({ startMs, endMs }) => (endMs - startMs) / 1000))
  const failuresMax = failuresPerTick * Math.ceil(Math.max(1, lines.at(-1)?.seconds.length ?? 0) / failuresPerTick)
  const x = (seconds: number): number => {
    const share = (Math.min(Math.max(seconds, -leadSeconds), endSeconds) + leadSeconds) / (endSeconds + leadSeconds)
    return Math.round(plot.left + share * (plot.right - plot.left))
  }
  const y = (failures: number): number => Math.round(plot.bottom - (failures / failuresMax) * (plot.bottom - plot.top))

  const parts = [
    `<title>${title}</title>`,
    `<rect width="${size.width}" height="${size.height}" rx="6" fill="#fff"/>`,
    `<text x="${plot.left}" y="24" font-size="15" font-weight="bold">${title}</text>`,
    `<text x="${(plot.left + plot.right) / 2}" y="${plot.bottom + 38}" text-anchor="middle">Seconds since the fault began</text>`,
  ]
  for (let failures = 0; failures <= failuresMax; failures += failuresPerTick) {
    parts.push(`<path d="M${plot.left} ${y(failures)}H${plot.right}" stroke="#d8dee4"/>`)
    parts.push(`<text x="${plot.left - 8}" y="${y(failures) + 4}" text-anchor="end">${failures}</text>`)
  }
  for (let seconds = 0; seconds <= endSeconds; seconds += secondsPerTick)
    parts.push(`<text x="${x(seconds)}" y="${plot.bottom + 18}" text-anchor="middle">${seconds}</text>`)
  let labelY = Number.POSITIVE_INFINITY
  for (const { server, client, seconds } of lines) {
    const { label, dashes } = clients[client]
    const steps = seconds.map((at, i) => `L${x(at)} ${y(i + 1)}`).join('')
    const path = `M${plot.left} ${y(0)}H${x(seconds[0] ?? 0)}${steps}H${plot.right}`
    labelY = Math.min(y(seconds.length) + 4, labelY - labelGap)
    parts.push(
      `<path d="${path}" fill="none" stroke="${colors[server]}" stroke-width="2" stroke-dasharray="${dashes}"/>`,
    )
    parts.push(
      `<text x="${plot.right + 8}" y="${labelY}" fill="${colors[server]}">${server}, ${label}: ${seconds.length}</text>`,
    )
  }
  const root = `xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size.width} ${size.height}" width="${size.width}" role="img"`
  return `<svg ${root} font-family="sans-serif" font-size="13" fill="#1f2328">\n${parts.join('\n')}\n</svg>\n`
}
