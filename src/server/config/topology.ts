/** The initial members of each region, as given by `--c-raft-initial-topology`: `east=m1,m2,m3;west=m4,m5,m6`. */
export type Topology = readonly { readonly region: string; readonly members: readonly string[] }[]

export const regionNameRule = 'a region name must have 1 to 63 letters, digits, dots, dashes or underscores'

export function isRegionName(name: string): boolean {
  return /^[\w.-]{1,63}$/.test(name)
}

/** Formats a topology in sorted order, so that equivalent topologies compare equal. */
export function formatTopology(topology: Topology): string {
  return topology
    .map(({ region, members }) => `${region}=${members.toSorted().join(',')}`)
    .sort()
    .join(';')
}

/** Returns an error message unless the topology lists exactly these members. */
export function topologyProblem(topology: Topology, names: readonly string[]): string | undefined {
  const placed = topology.flatMap(({ members }) => members)
  const flag = `--c-raft-initial-topology "${formatTopology(topology)}"`
  const cluster = `the members of the initial cluster are ${names.toSorted().join(',')}`
  const unknown = placed.find((name) => !names.includes(name))
  if (unknown !== undefined) return `${flag} names the unknown member "${unknown}": ${cluster}`
  const missing = names.find((name) => !placed.includes(name))
  return missing === undefined ? undefined : `${flag} leaves out the member "${missing}": ${cluster}`
}
