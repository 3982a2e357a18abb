/** The file of `snapshot save --report-file`. On Kubernetes, it is the termination message of the backup's container. */

export interface RetentionReport {
  /** The number of snapshots that were kept because this cluster is not known to continue them. */
  readonly notContinued: number
  /** The name of the newest such snapshot, or empty. */
  readonly example: string
  /** Why `example` was kept, as a clause such as "it has the higher revision 5", or empty. */
  readonly reason: string
  /** How many of them are of histories that this cluster has replaced. They are recovery points, and no sign of a fault. */
  readonly replaced?: number | undefined
  /** Why a restore of the latest snapshot would refuse: a key of `doubts`, possibly of a later release. */
  readonly doubt?: string | undefined
  /** How many snapshots were deleted because the file system was full, although `--keep` would have kept them. */
  readonly deletedForRoom?: number | undefined
}

const fieldBytesMax = 900

/** Returns less than 2 KB of JSON. A long name loses its start, and a long reason its end. */
export function formatRetentionReport(report: RetentionReport): string {
  const { notContinued, example, reason, replaced, doubt, deletedForRoom } = report
  const fits = (text: string): boolean => Buffer.byteLength(JSON.stringify(text)) <= fieldBytesMax
  const short = { notContinued, example: example.slice(-fieldBytesMax), reason: reason.slice(0, fieldBytesMax) }
  while (!fits(short.example)) short.example = short.example.slice(1)
  while (!fits(short.reason)) short.reason = short.reason.slice(0, -1)
  return `${JSON.stringify({ ...short, replaced, doubt, deletedForRoom })}\n`
}

/** Returns undefined for any other text, such as the end of a failed container's log. Ignores unknown fields. */
export function parseRetentionReport(text: string | undefined): RetentionReport | undefined {
  let parsed: unknown
  try {
    parsed = JSON.parse(text ?? '')
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
  const { notContinued, example, reason, replaced, doubt, deletedForRoom } = (parsed ?? {}) as Record<string, unknown>
  if (typeof notContinued !== 'number' || !Number.isSafeInteger(notContinued) || notContinued < 0) return undefined
  return {
    notContinued,
    example: typeof example === 'string' ? example : '',
    reason: typeof reason === 'string' ? reason : '',
    ...(typeof replaced === 'number' && replaced >= 0 && replaced <= notContinued && { replaced }),
    ...(typeof doubt === 'string' && { doubt }),
    ...(typeof deletedForRoom === 'number' && deletedForRoom > 0 && { deletedForRoom }),
  }
}
