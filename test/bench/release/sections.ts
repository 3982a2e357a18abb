/** The measurements of docs/reference/benchmarks.md. Each command is an npm script with its arguments. */

/** In a command, stands for the directory of the results. */
export const resultsVariable = 'RESULTS'

type Sections = Readonly<Record<string, readonly string[]>>

const goClient = (flags: string): string[] => [`bench -- go-client --only ${flags}`]

export const sectionGroups: Readonly<Record<string, Sections>> = {
  main: {
    zones: [...goClient('steady --pairs 3 --scale 0.35'), ...goClient('steady-5 --pairs 3 --scale 0.3')],
    'small-cluster': goClient('everyday --pairs 3'),
    kubernetes: goClient('leases-3,api-server --pairs 3'),
    'object-sizes': goClient('objects --object-bytes 2000,7000,20000 --scale 0.25 --pairs 3'),
    pods: goClient('pods --object-bytes 30000 --scale 0.25 --pairs 3'),
    neighbor: goClient('neighbor-3 --pairs 3'),
    unrelated: ['bench -- --only unrelated'],
    'whole-store': goClient('1gb --scale 0.35 --pairs 3'),
    starts: ['bench -- --only overheads:start,get,image-start,image-get --rounds 9'],
    overheads: ['bench -- --only overheads:start,login,get,scrape,connections,events --rounds 3'],
    failover: ['bench -- --nodes 3 --only failover --starts 10'],
    outages: [
      `bench -- sick-member --only outages --jobs 4 --save ${resultsVariable}/outages.jsonl`,
      `bench -- chart ${resultsVariable}/outages.jsonl ${resultsVariable}/hung-disk.svg`,
    ],
  },
  features: {
    slowdowns: ['bench -- sick-member --only slowdowns --jobs 4'],
    'large-lists': [22, 27, 33, 40].map((situation) => `bench -- compare --seed 981971 --situation ${situation}`),
    'large-store': ['bench -- --only large-store:start,kill'],
    'memory-limits': [...goClient('everyday-384'), ...goClient('everyday-128,memory-512 --overloads all --scale 0.2')],
    'early-commit': ['bench -- --nodes 3 --only early-commit --seconds 2'],
    'fast-path': ['bench -- --nodes 5 --only fast-path --seconds 2'],
    regions: ['bench -- --only regions --seconds 6'],
    migration: ['bench -- replica'],
    costs: goClient('cost --no-etcd --pairs 3'),
    tracing: goClient('tracing-1 --no-etcd --pairs 3'),
    archive: ['bench -- archive 30'],
    'archive-age': ['bench -- archive-age'],
    revert: ['bench -- revert'],
    encryption: ['bench -- snapshot --megabytes 300'],
    client: ['bench -- client --in-flight 1,100'],
  },
  long: {
    damage: ['chaos -- damage --seed 894330754 --trials 300', 'chaos -- damage --seed 1 --trials 50 --etcd'],
    repair: goClient('repair'),
    'largest-store': goClient('20gb-3'),
    'most-keys': goClient('keys --pairs 1'),
  },
}

/**
 * Returns the commands of each named section, or of each section of a named group, in the order of the names.
 * @throws Error for an unknown name
 */
export function selectSections(names: readonly string[]): Map<string, readonly string[]> {
  const all = Object.entries(sectionGroups).flatMap(([group, sections]) =>
    Object.entries(sections).map(([section, commands]) => ({ group, section, commands })),
  )
  return new Map(
    names.flatMap((name) => {
      const found = all.filter(({ group, section }) => name === group || name === section)
      if (found.length === 0) throw new Error(`--only takes the names below, got "${name}"`)
      return found.map(({ section, commands }) => [section, commands] as const)
    }),
  )
}
