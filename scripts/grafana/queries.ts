/**
 * Building blocks for the dashboard's PromQL.
 *
 * A target may have any further labels, such as a node or a zone, and has no `namespace` or `pod` outside Kubernetes. So every
 * aggregation lists the labels to keep. A missing label counts as the empty string, in selectors and in joins.
 */

import type { Query } from './types.ts'

/** The labels that identify a cluster. */
export const cluster = 'namespace, job'
/** The labels that identify a process. A replaced pod keeps its `pod`, but gets a new `instance`. */
export const target = 'namespace, job, instance, pod'

const selectors: Readonly<Record<string, string>> = {
  /** The chosen members. */
  members: 'namespace=~"$namespace",job=~"$cluster",instance=~"$pod"',
  /** All members of the chosen clusters, because the choice of a member must not change the verdict on its cluster. */
  clusters: 'namespace=~"$namespace",job=~"$cluster",instance=~"$keelson|$etcd"',
  controllers: 'namespace=~"$namespace",job=~"($cluster)(-controller)?"',
  archivers: 'namespace=~"$namespace",job=~"($cluster)-archive"',
  components: 'namespace=~"$namespace",job=~"($cluster)(-controller|-archive)?"',
}

/** Expands `$members` and the other names of `selectors`. */
export function expandSelectors(expr: string): string {
  return expr.replaceAll(/\$(\w+)/g, (text, name: string) => selectors[name] ?? text)
}

export const rate = (metric: string): string => `rate(${metric}{$members}[$__rate_interval])`

export const p99 = (metric: string, by = target): string =>
  `histogram_quantile(0.99, sum by (le, ${by}) (${rate(`${metric}_bucket`)}))`

/** Sets the label `to` to the label `from`, in the series that have one. */
export const copyLabel = (expr: string, from: string, to: string): string =>
  `label_replace(${expr}, "${to}", "$1", "${from}", "(.+)")`

/** Sets the label `name` to the pod, or else to the address. */
export const nameByTarget = (expr: string): string => copyLabel(copyLabel(expr, 'instance', 'name'), 'pod', 'name')

/** One series for each cluster, with the job of its members, from the series of a controller or an archiver. */
export const ofComponent = (expr: string): string =>
  `max by (${cluster}) (label_replace(${expr}, "job", "$1", "job", "(.+)-(controller|archive)"))`

/** A gauge of the active controller, as one series across failovers. A standby does not observe the cluster. */
export const ofActiveController = (metric: string, ...labels: string[]): string =>
  `max by (${[cluster, ...labels].join(', ')}) (${metric}{$controllers} and on (job, instance) keelson_controller_lease_held{$controllers} == 1)`

/**
 * Turns the series of processes into one series for each member, with the label `name`: its pod, or else its `--name`, or for
 * etcd its address. `topk` keeps the join from failing while Prometheus has two identities for one target.
 *
 * @param labels further labels to keep
 * @param info the series that tell the names
 */
export function perMember(
  expr: string,
  labels: readonly string[] = [],
  info = 'keelson_member_info{$members}',
): string {
  const known = `${info} or on (instance) ${copyLabel('etcd_server_id{$members}', 'instance', 'name')}`
  const names = `topk by (job, instance, pod) (1, ${copyLabel(known, 'pod', 'name')})`
  return `max by (${[cluster, 'name', ...labels].join(', ')}) ((${expr}) * on (job, instance, pod) group_left (name) ${names})`
}

/** The names of members that may be down now. */
export const recentInfo = (selector: string): string => `last_over_time(keelson_member_info{${selector}}[1h])`

/** Adds the label `peer`, with the name of the member whose ID is in `label`. A member whose name is unknown keeps its ID. */
function withPeer(expr: string, label: string): string {
  const byName = copyLabel(copyLabel(recentInfo('$clusters'), 'member_id', label), 'name', 'peer')
  const byId = copyLabel(copyLabel('etcd_network_known_peers{$members}', 'Remote', label), 'Remote', 'peer')
  const key = `${cluster}, ${label}`
  return `(${expr}) * on (${key}) group_left (peer) topk by (${key}) (1, ${byName} or on (${key}) ${byId})`
}

/** Completes a query whose legend has `{{member}}`, `{{To}}` or `{{From}}`, so that the legend shows names. */
export function nameMembers([expr, legend = '']: Query): Query {
  const [, peerLabel] = /\{\{(To|From)\}\}/.exec(legend) ?? []
  const named = legend.replace(/\{\{(To|From)\}\}/, '{{peer}}')
  const labels = [...named.matchAll(/\{\{(\w+)\}\}/g)]
    .map(([, label = '']) => label)
    .filter((label) => label !== 'member')
  const series = peerLabel === undefined ? expr : withPeer(expr, peerLabel)
  if (legend.includes('{{member}}')) return [perMember(series, labels), named.replace('{{member}}', '{{name}}')]
  return [peerLabel === undefined ? expr : `max by (${cluster}, ${labels.join(', ')}) (${series})`, named]
}
