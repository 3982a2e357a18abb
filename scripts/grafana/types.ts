/** The form in which the dashboard's rows and panels are described. `write-dashboard.ts` translates it to Grafana's JSON. */

/** A PromQL expression and its legend. */
export type Query = readonly [expr: string, legend?: string]

/** The text and color to show for each value. */
export type Mappings = Readonly<Record<string, { readonly text?: string; readonly color?: string }>>

export type PanelType = 'timeseries' | 'stat' | 'table' | 'state-timeline'

interface ColumnStyle {
  readonly unit?: string
  readonly width?: number
  readonly mappings?: Mappings
}

export interface Panel {
  readonly title: string
  /** The default is `timeseries`. */
  readonly type?: PanelType
  /** The description. */
  readonly text?: string
  readonly queries: readonly Query[]
  /** The width, in grid columns. */
  readonly w?: number
  /** The height, in grid rows. */
  readonly h?: number
  readonly unit?: string
  readonly decimals?: number
  readonly noValue?: string
  readonly stacked?: boolean
  readonly isFilled?: boolean
  readonly mappings?: Mappings
  /** Maps each color to the value from which it applies, in ascending order. */
  readonly steps?: Readonly<Record<string, number>>
  /** A fixed color for each of the first queries. */
  readonly queryColors?: readonly string[]
  /** A table's headings, by field name and in order. */
  readonly columns?: Readonly<Record<string, string>>
  /** The fields that a table omits. */
  readonly hide?: readonly string[]
  /** By heading. */
  readonly columnStyles?: Readonly<Record<string, ColumnStyle>>
}

export interface Row {
  readonly title: string
  readonly isCollapsed?: boolean
  readonly panels: readonly Panel[]
}
