export interface Row {
  readonly paths: readonly string[]
  readonly features?: readonly string[]
  readonly tests?: readonly string[]
  readonly full?: readonly string[]
  readonly kubernetes?: readonly string[]
  readonly everything?: true
}

export const always: readonly string[]
export const rows: readonly Row[]
