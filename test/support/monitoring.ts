/** Loads the Prometheus rules and the dashboard, and extracts the metrics that they query. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parse } from 'yaml'

const root = fileURLToPath(new URL('../..', import.meta.url))

export interface Rule {
  readonly record?: string
  readonly alert?: string
  readonly expr: string
  readonly for?: string
  readonly annotations?: Readonly<Record<string, string>>
}

export interface RuleGroup {
  readonly name: string
  readonly rules: readonly Rule[]
}

interface Variable {
  readonly name: string
  readonly query: string | { readonly query: string }
  readonly allValue?: string
  readonly current?: { readonly text: string }
  readonly options?: readonly { readonly text: string; readonly value: string }[]
}

interface Panel {
  readonly id: number
  readonly title: string
  readonly type: string
  readonly targets?: readonly { readonly expr: string }[]
  readonly fieldConfig?: {
    readonly defaults: {
      readonly mappings?: readonly { readonly options: Record<string, { text?: string; color?: string }> }[]
      readonly thresholds?: { readonly steps: readonly { readonly color: string }[] }
    }
  }
  /** The panels of a collapsed row. */
  readonly panels?: readonly Panel[]
}

interface Dashboard {
  readonly templating: { readonly list: readonly Variable[] }
  readonly panels: readonly Panel[]
  readonly annotations: { readonly list: readonly { readonly name: string; readonly expr?: string }[] }
}

export function rules(): readonly Rule[] {
  const file = parse(readFileSync(join(root, 'deploy/prometheus/keelson.rules.yaml'), 'utf8')) as {
    readonly groups: readonly RuleGroup[]
  }
  return file.groups.flatMap((group) => group.rules)
}

export function dashboard(): Dashboard {
  return JSON.parse(readFileSync(join(root, 'deploy/grafana/keelson.json'), 'utf8')) as Dashboard
}

/** Includes the panels of collapsed rows. */
export function allPanels(): Panel[] {
  return dashboard().panels.flatMap((panel) => [panel, ...(panel.panels ?? [])])
}

export function findPanel(title: string): Panel {
  return allPanels().find((panel) => panel.type !== 'row' && panel.title === title) ?? assert.fail(title)
}

/**
 * Resolves the dashboard's variables as Grafana does, and returns a function that expands them in a query.
 *
 * @param labelValues returns the values that a label has in the series of a selector
 * @param chosen the option that the user has chosen for a variable. The others keep their defaults
 */
export async function openDashboard(
  labelValues: (selector: string, label: string) => Promise<string[]> | string[],
  chosen: Readonly<Record<string, string>> = {},
): Promise<(query: string) => string> {
  const values = new Map([['__rate_interval', '1m']])
  const expand = (query: string) =>
    query.replaceAll(/\$([a-z_]+)/g, (text, name) => values.get(name) ?? assert.fail(text))
  for (const { name, query, allValue, current, options } of dashboard().templating.list) {
    if (typeof query === 'string') {
      const option = options?.find(({ text }) => text === (chosen[name] ?? current?.text))
      if (option !== undefined) values.set(name, option.value)
      continue
    }
    const [, selector = '', label = ''] = /^label_values\((.+), (\w+)\)$/.exec(query.query) ?? assert.fail(query.query)
    const found = await labelValues(expand(selector), label)
    values.set(name, chosen[name] ?? allValue ?? `(${found.join('|')})`)
  }
  return expand
}

/** Every query, with the rule or panel that uses it. */
export function queries(): { readonly by: string; readonly expr: string }[] {
  const { annotations } = dashboard()
  return [
    ...rules().map(({ record, alert, expr }) => ({ by: `rule ${record ?? alert}`, expr })),
    ...allPanels().flatMap(({ title, targets = [] }) => targets.map(({ expr }) => ({ by: `panel ${title}`, expr }))),
    ...annotations.list.flatMap(({ expr }) => (expr === undefined ? [] : [{ by: 'an annotation', expr }])),
  ]
}

export function recordedNames(): string[] {
  return rules().flatMap(({ record }) => (record === undefined ? [] : [record]))
}

/** Extracts metric names from a query, ignoring labels, strings and the label lists of `by` and similar clauses. */
export function metricsIn(expr: string): string[] {
  const bare = expr
    .replaceAll(/"[^"]*"/g, '')
    .replaceAll(/\{[^}]*\}/g, '')
    .replaceAll(/\[[^\]]*\]/g, '')
    .replaceAll(/\b(by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)/g, '')
  return [...bare.matchAll(/[a-zA-Z_:][a-zA-Z0-9_:]*/g)]
    .map(([name]) => name)
    .filter((name) => /:|^(etcd|grpc|keelson|process|nodejs|os)_/.test(name))
}
