/** Reads the alerts of the Prometheus rule file. */
import { readFileSync } from 'node:fs'
import { parse } from 'yaml'

export interface AlertRule {
  readonly alert: string
  readonly expr: string
  readonly for?: string
  readonly labels: { readonly severity: string }
  readonly annotations: { readonly summary: string; readonly remedy: string; readonly runbook_url: string }
}

export function readAlertRules(): AlertRule[] {
  const text = readFileSync(new URL('../deploy/prometheus/keelson.rules.yaml', import.meta.url), 'utf8')
  const { groups } = parse(text) as { readonly groups: readonly { readonly rules: readonly object[] }[] }
  return groups.flatMap(({ rules }) => rules).filter((rule): rule is AlertRule => 'alert' in rule)
}
