/**
 * Builds the dashboard `keelson.json` from `panels.ts`. `npm run generate -- docs` writes it.
 * A test fails if the dashboard is out of date or queries a metric that does not exist.
 */
import { fileURLToPath } from 'node:url'
import { annotations, gray } from './overview.ts'
import { rows } from './panels.ts'
import { expandSelectors, nameMembers } from './queries.ts'
import type { Mappings, Panel, PanelType } from './types.ts'

const columns = 24
/** The value of a variable's `hide` that removes it from the page. */
const hidden = 2
const source = { type: 'prometheus', uid: `\${datasource}` }

const refIdOf = (index: number) => String.fromCharCode(65 + index)

function panelOf(panel: Panel): object {
  const { title, type = 'timeseries', text, queries } = panel
  const instant = type === 'stat' || type === 'table'
  return {
    title,
    type,
    description: text ?? '',
    datasource: source,
    targets: queries.map(nameMembers).map(([expr, legend], i) => ({
      refId: refIdOf(i),
      expr: expandSelectors(expr),
      legendFormat: legend,
      ...(instant ? { instant: true, range: false } : {}),
      ...(type === 'table' ? { format: 'table' } : {}),
    })),
    fieldConfig: { defaults: defaultsOf(type, panel), overrides: overridesOf(panel) },
    options: optionsOf(type, panel),
    ...(type === 'table' ? { transformations: tableTransformations(panel) } : {}),
  }
}

const valueMapping = (options: Mappings) => ({ type: 'value', options })

function defaultsOf(
  type: PanelType,
  { unit = 'short', decimals, noValue, stacked, mappings, steps = {} }: Panel,
): object {
  const common = { unit, decimals, noValue, mappings: mappings && [valueMapping(mappings)] }
  if (type === 'timeseries') {
    const fill = stacked ? { fillOpacity: 30, stacking: { mode: 'normal' } } : { fillOpacity: 5 }
    return { ...common, custom: { lineWidth: 1, showPoints: 'never', ...fill } }
  }
  if (type === 'table') return { ...common, custom: { minWidth: 80 } }
  // With colors from thresholds, a timeline would show the thresholds instead of the mapped values.
  if (type !== 'stat') return { ...common, color: { mode: 'fixed', fixedColor: 'text' } }
  // Missing data gets the color of the first step, which is green by default.
  const ascending = Object.entries(steps).map(([color, value]) => ({ color, value }))
  const thresholds = { mode: 'absolute', steps: [{ color: gray, value: null }, ...ascending] }
  return { ...common, color: { mode: 'thresholds' }, thresholds }
}

function overridesOf({ queryColors = [], columnStyles = {} }: Panel): object[] {
  const override = (id: string, options: string, properties: Readonly<Record<string, unknown>>) => ({
    matcher: { id, options },
    properties: Object.entries(properties).flatMap(([id, value]) => (value === undefined ? [] : { id, value })),
  })
  return [
    ...queryColors.map((fixedColor, i) =>
      override('byFrameRefID', refIdOf(i), { color: { mode: 'fixed', fixedColor } }),
    ),
    ...Object.entries(columnStyles).map(([name, { unit, width, mappings }]) =>
      override(
        'byName',
        name,
        mappings
          ? { mappings: [valueMapping(mappings)], 'custom.cellOptions': { type: 'color-text' } }
          : { unit, 'custom.width': width },
      ),
    ),
  ]
}

function optionsOf(type: PanelType, { isFilled, columns: names = {} }: Panel): object {
  if (type === 'timeseries') {
    return { legend: { displayMode: 'list', placement: 'bottom' }, tooltip: { mode: 'multi', sort: 'desc' } }
  }
  if (type === 'table') return { sortBy: [{ displayName: Object.values(names)[0] }] }
  if (type !== 'stat') return {}
  const colorMode = isFilled ? 'background_solid' : 'value'
  return { reduceOptions: { calcs: ['lastNotNull'] }, colorMode, graphMode: 'none', text: { titleSize: 12 } }
}

/** Merges the rows of all queries that have the same labels, and orders and renames the columns. */
function tableTransformations({ columns: names = {}, hide = [] }: Panel): object[] {
  const excludeByName = Object.fromEntries(hide.map((name) => [name, true]))
  const indexByName = Object.fromEntries(Object.keys(names).map((name, i) => [name, i]))
  return [
    { id: 'merge', options: {} },
    { id: 'organize', options: { excludeByName, indexByName, renameByName: names } },
  ]
}

/** Grafana keeps the panels of a collapsed row inside the row, and those of an open row after it. */
function layOut(): object[] {
  const panels: object[] = []
  let id = 0
  let top = 0
  for (const { title, isCollapsed = false, panels: inRow } of rows) {
    const gridPos = { x: 0, y: top, w: columns, h: 1 }
    const nested: object[] = []
    const row = { id: ++id, title, type: 'row', collapsed: isCollapsed, gridPos, panels: nested }
    panels.push(row)
    const parent = isCollapsed ? nested : panels
    let x = 0
    let y = top + 1
    let height = 0
    for (const panel of inRow) {
      const { w = 8, h = 7 } = panel
      if (x + w > columns) [x, y, height] = [0, y + height, 0]
      parent.push({ id: ++id, ...panelOf(panel), gridPos: { x, y, w, h } })
      x += w
      height = Math.max(height, h)
    }
    top = isCollapsed ? top + 1 : y + height
  }
  return panels
}

function dashboard(): object {
  return {
    title: 'Keelson',
    uid: 'keelson',
    tags: ['keelson', 'etcd'],
    schemaVersion: 39,
    editable: true,
    graphTooltip: 1,
    time: { from: 'now-1h', to: 'now' },
    refresh: '30s',
    timezone: '',
    templating: { list: variables() },
    annotations: {
      list: annotations.map(({ name, expr, color, text }) => ({
        name,
        expr: expandSelectors(expr),
        iconColor: color,
        enable: true,
        datasource: source,
        titleFormat: name,
        textFormat: text,
        step: '60s',
      })),
    },
    panels: layOut(),
  }
}

/**
 * Many programs export `process_*`, `grpc_*` and `etcd_*` metrics, and may share a job with Keelson. So "All" clusters and instances
 * are the values that their queries find, and never `.*`. The queries find Keelson's instances, and etcd's only on request.
 * The user chooses members by name, and `pod` holds every address that those members had in the time range.
 */
function variables(): object[] {
  const offered = 'instance=~"$keelson|$etcd"'
  const chosen = 'namespace=~"$namespace",job=~"$cluster"'
  // Selects Keelson's members by their names, and etcd's by their Go version. An empty alternative matches a missing label.
  const identities =
    '__name__=~"keelson_member_info|etcd_server_go_version",name=~"$member|",server_go_version=~"go.*|"'
  return [
    { name: 'datasource', type: 'datasource', query: 'prometheus', label: 'data source' },
    { ...variable('keelson', 'label_values(keelson_member_info, instance)'), hide: hidden, skipUrlSync: true },
    choice('etcd', 'include etcd', { no: 'none', yes: '.+' }),
    // Outside Kubernetes, no series has this label.
    { ...variable('namespace', `label_values(etcd_server_has_leader{${offered}}, namespace)`), allValue: '.*' },
    variable('cluster', `label_values(etcd_server_has_leader{${offered},namespace=~"$namespace"}, job)`),
    { ...variable('member', `label_values(keelson_member_info{${chosen}}, name)`), allValue: '.*' },
    {
      ...variable('pod', `label_values({${identities},${offered},${chosen}}, instance)`),
      hide: hidden,
      skipUrlSync: true,
    },
  ]
}

/** A drop-down list of the keys of `values`, which starts at the first. */
function choice(name: string, label: string, values: Readonly<Record<string, string>>): object {
  const options = Object.entries(values).map(([text, value], i) => ({ text, value, selected: i === 0 }))
  const query = options.map(({ text, value }) => `${text} : ${value}`).join(', ')
  return { name, label, type: 'custom', query, options, current: options[0] }
}

function variable(name: string, query: string): object {
  return {
    name,
    type: 'query',
    datasource: source,
    query: { query, refId: name },
    refresh: 2,
    includeAll: true,
    multi: true,
    current: { text: 'All', value: '$__all' },
    sort: 1,
  }
}

/** Returns the expected contents of `keelson.json`. */
export function dashboardText(): string {
  return `${JSON.stringify(dashboard(), null, 2)}\n`
}

export const dashboardPath = fileURLToPath(new URL('../../deploy/grafana/keelson.json', import.meta.url))
