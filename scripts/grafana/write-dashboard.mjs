/**
 * Builds the dashboard `keelson.json` from `panels.mjs`. `npm run generate -- docs` writes it.
 * A test fails if the dashboard is out of date or queries a metric that does not exist.
 */
import { fileURLToPath } from 'node:url'
import { annotations, rows } from './panels.mjs'

const columns = 24
/** The value of a variable's `hide` that removes it from the page. */
const hidden = 2
const source = { type: 'prometheus', uid: `\${datasource}` }

/** The label selectors of every query. A missing label counts as the empty string, which `.*` matches. */
const members = 'namespace=~"$namespace",job=~"$cluster",instance=~"$pod"'
const controllers = 'namespace=~"$namespace",job=~"($cluster)(-controller)?"'

/** Expands `$members` and `$controllers` into label selectors. */
function expandSelectors(expr) {
  return expr.replaceAll('$members', members).replaceAll('$controllers', controllers)
}

function panelOf({
  title,
  type = 'timeseries',
  unit = 'short',
  text,
  queries,
  stacked,
  mappings,
  columns: names,
  hide,
}) {
  const instant = type === 'stat' || type === 'table'
  return {
    title,
    type,
    description: text ?? '',
    datasource: source,
    targets: queries.map(([expr, legend = ''], i) => ({
      refId: String.fromCharCode(65 + i),
      expr: expandSelectors(expr),
      legendFormat: legend,
      datasource: source,
      ...(instant ? { instant: true, range: false } : {}),
      ...(type === 'table' ? { format: 'table' } : {}),
    })),
    fieldConfig: {
      defaults: {
        unit,
        ...(type === 'timeseries'
          ? { custom: { lineWidth: 1, fillOpacity: stacked ? 30 : 5, showPoints: 'never' } }
          : {}),
        ...(stacked
          ? { custom: { lineWidth: 1, fillOpacity: 30, showPoints: 'never', stacking: { mode: 'normal' } } }
          : {}),
        ...(mappings === undefined ? {} : { mappings: [{ type: 'value', options: mappings }] }),
      },
      overrides: [],
    },
    options: optionsOf(type),
    ...(type === 'table' ? { transformations: joinTransformations(names, hide) } : {}),
  }
}

function optionsOf(type) {
  if (type === 'timeseries') {
    return { legend: { displayMode: 'list', placement: 'bottom' }, tooltip: { mode: 'multi', sort: 'desc' } }
  }
  if (type === 'stat') return { reduceOptions: { calcs: ['lastNotNull'] }, colorMode: 'value', graphMode: 'none' }
  return {}
}

/** Grafana transformations that join several queries into one row per member. */
function joinTransformations(names, hide) {
  const excludeByName = Object.fromEntries(hide.map((name) => [name, true]))
  return [
    { id: 'joinByField', options: { byField: 'instance', mode: 'outer' } },
    { id: 'organize', options: { excludeByName, renameByName: names } },
  ]
}

function dashboard() {
  const panels = []
  let y = 0
  for (const { title, panels: inRow } of rows) {
    panels.push({ title, type: 'row', collapsed: false, gridPos: { x: 0, y, w: columns, h: 1 }, panels: [] })
    y += 1
    let x = 0
    let height = 0
    for (const panel of inRow) {
      const { w = 8, h = 7 } = panel
      if (x + w > columns) {
        x = 0
        y += height
        height = 0
      }
      panels.push({ ...panelOf(panel), gridPos: { x, y, w, h } })
      x += w
      height = Math.max(height, h)
    }
    y += height
  }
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
      list: annotations.map(({ name, expr, color }) => ({
        name,
        expr: expandSelectors(expr),
        iconColor: color,
        enable: true,
        datasource: source,
        titleFormat: name,
        step: '60s',
      })),
    },
    panels: panels.map((panel, i) => ({ id: i + 1, ...panel })),
  }
}

/**
 * Many programs export `process_*`, `grpc_*` and `etcd_*` metrics, and may share a job with Keelson. So "All" clusters and pods
 * are the values that their queries find, and never `.*`. The queries find Keelson's instances, and etcd's only on request.
 */
function variables() {
  const offered = 'instance=~"$keelson|$etcd"'
  return [
    { name: 'datasource', type: 'datasource', query: 'prometheus', label: 'data source' },
    { ...variable('keelson', 'label_values(keelson_member_info, instance)'), hide: hidden, skipUrlSync: true },
    choice('etcd', 'include etcd', { no: 'none', yes: '.+' }),
    // Outside Kubernetes, no series has this label.
    { ...variable('namespace', `label_values(etcd_server_has_leader{${offered}}, namespace)`), allValue: '.*' },
    variable('cluster', `label_values(etcd_server_has_leader{${offered},namespace=~"$namespace"}, job)`),
    variable(
      'pod',
      `label_values(etcd_server_has_leader{${offered},namespace=~"$namespace",job=~"$cluster"}, instance)`,
    ),
  ]
}

/** A drop-down list of the keys of `values`, which starts at the first. */
function choice(name, label, values) {
  const options = Object.entries(values).map(([text, value], i) => ({ text, value, selected: i === 0 }))
  const query = options.map(({ text, value }) => `${text} : ${value}`).join(', ')
  return { name, label, type: 'custom', query, options, current: options[0] }
}

function variable(name, query) {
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
export function dashboardText() {
  return `${JSON.stringify(dashboard(), null, 2)}\n`
}

export const dashboardPath = fileURLToPath(new URL('../../deploy/grafana/keelson.json', import.meta.url))
