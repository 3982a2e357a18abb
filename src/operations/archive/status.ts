/** What a running archiver reports about itself on its metrics port. */
import { type ShapeOf, shape } from '../../base/shape.ts'

export const archiverStatusPath = '/status'

export const archiverStatus = shape.object({
  /** The newest stored revision, or 0 until the archiver has opened a generation. */
  revision: shape.count,
  lagMs: shape.number,
  /** The value of `--every`. */
  intervalMs: shape.number,
  damagedFiles: shape.count,
  lastFailure: shape.optional(shape.object({ message: shape.string, ageMs: shape.number })),
})
export type ArchiverStatus = ShapeOf<typeof archiverStatus>

export const archiverForecastPath = '/forecast'

/** `doubt` says why a restore of the latest backup would refuse: a key of `doubts`, possibly of a later release. */
export const archiverForecast = shape.object({ doubt: shape.optional(shape.string) })
