/** The sections of docs/reference/benchmark-results.md, in the order of the page. */

/** In a command, stands for the directory of the results. */
export const resultsVariable = 'RESULTS'

export interface Section {
  readonly title: string
  /** What a reader must know to read the tables. */
  readonly setup: string
  /** Each is an npm script with its arguments. */
  readonly commands: readonly string[]
  /** An estimate, for two cores. */
  readonly minutes: number
  /** The exit code 1 means that Keelson has failed a check, and that the figures are complete. */
  readonly hasChecks?: true
  /** A file that the commands write to the directory of the results, and that the manual shows. */
  readonly image?: string
  /** The page leaves out the rows with a cell that matches. Never leave out a row because of its result. */
  readonly omit?: RegExp
  /** For rows that are recorded in the order in which concurrent runs finish. */
  readonly isSorted?: true
}

/** Rows of any section that explain a result to a developer. The page leaves them out. */
export const diagnosticRows = /^longest (sync|garbage collection|event loop delay),|^(leader|follower): .* per 100$/

type Sections = Readonly<Record<string, Section>>

const goClient = (flags: string): string[] => [`bench -- go-client --only ${flags}`]
const everydayMix = 'Half of the requests are writes, 45% are gets, and the rest are lists.'
const twoClients = 'Two figures with a slash are for a Go client with all endpoints, and for one behind a Service.'

export const sectionGroups: Readonly<Record<string, Sections>> = {
  main: {
    zones: {
      title: 'Across zones',
      setup: `Three warm members with a simulated round trip of 2 ms serve 100 requests a second. ${everydayMix} Costs are per member.`,
      // The load compacts after 30 seconds, so a shorter turn would have no compaction.
      commands: goClient('steady --pairs 3'),
      minutes: 6.5,
    },
    leases: {
      title: 'Node leases and bulk loads',
      setup:
        'Three members are filled with 50,000 objects, 100 per transaction, and then renew node leases as fast as they can.',
      commands: goClient('leases-3 --pairs 3'),
      minutes: 3,
    },
    'api-server': {
      title: 'Writes through the API server',
      setup: 'A kube-apiserver on three warm members updates Leases and ConfigMaps for 32 clients.',
      commands: goClient('api-server --pairs 3'),
      minutes: 3.5,
    },
    'small-cluster': {
      title: 'A small cluster',
      setup:
        'Three new members on loopback serve 100 requests a second (cold), then 1,500 (burst), and then 100 again (warm). Costs are per member. The restarted follower has missed 40,000 puts.',
      // This is the lowest scale at which the cold and warm phases include a compaction.
      commands: goClient('everyday --pairs 3 --scale 0.8'),
      minutes: 11.5,
    },
    outages: {
      title: 'A member that cannot serve',
      setup: `Each fault lasts 40 seconds. ${twoClients} A failure is early if its request began in the first 5 seconds, or before the Service dropped the member. Each client has one lease and two watches.`,
      commands: [
        `bench -- sick-member --only outages --jobs 4 --save ${resultsVariable}/outages.jsonl`,
        `bench -- chart ${resultsVariable}/outages.jsonl ${resultsVariable}/hung-disk.svg`,
      ],
      minutes: 6,
      hasChecks: true,
      image: 'hung-disk.svg',
      isSorted: true,
    },
    ceiling: {
      title: 'The ceiling of one thread',
      setup:
        "Three members renew node leases. The ceiling is an estimate from the time that the leader's main thread spends on a renewal.",
      commands: goClient('ceiling --scale 0.7 --pairs 3'),
      minutes: 3,
    },
    'api-server-reads': {
      title: 'Consistent reads through the API server',
      setup:
        'One client gets an object after a write to another resource. In the busy phase, 20 resources are listed during 400 writes a second.',
      commands: goClient('api-server-reads --pairs 3 --scale 0.7'),
      minutes: 3,
    },
    'api-server-pods': {
      title: 'Pods through the API server',
      setup:
        'A kube-apiserver on three new members creates 4,800 pods of 30 KB, updates half of them, and is then restarted.',
      commands: goClient('api-server-pods --pairs 3 --scale 0.6'),
      minutes: 3.5,
    },
    'object-sizes': {
      title: 'Object sizes',
      setup: 'One member stores 250 MB of half-compressible objects. A watcher with `prev_kv` follows the updates.',
      commands: goClient('objects --object-bytes 2000,7000,20000 --scale 0.25 --pairs 3'),
      minutes: 4,
    },
    pods: {
      title: 'Pods of 30 KB',
      setup: 'Three members store 250 MB of values that resemble pods. CPU times are those of all members.',
      commands: goClient('pods --object-bytes 30000 --scale 0.25 --pairs 3'),
      minutes: 2,
    },
    failover: {
      title: 'Failover',
      setup: 'The first row has the default timeouts.',
      commands: ['bench -- --nodes 3 --only failover --starts 10'],
      minutes: 1,
    },
    slowdowns: {
      title: 'A slow member',
      setup: `Each fault lasts a minute. ${twoClients} Twelve members share the machine, so only large differences count.`,
      commands: ['bench -- sick-member --only slowdowns --jobs 4'],
      minutes: 6,
      hasChecks: true,
      isSorted: true,
    },
    'whole-store': {
      title: 'Whole-store operations',
      setup: 'One idle member stores about 350 MB.',
      commands: goClient('1gb --scale 0.35 --pairs 3'),
      minutes: 1.5,
    },
    'rare-requests': {
      title: 'Sorted ranges, replays and other rare requests',
      setup: 'One new member stores values of 256 bytes.',
      commands: ['bench -- --only interfaces:keys --keys 13000,45000 --rounds 3'],
      minutes: 2.5,
    },
    starts: {
      title: 'Startup',
      setup:
        "One member has a small store. The rows marked as in the image run the image's scripts and code caches outside a container.",
      commands: ['bench -- --only overheads:start,get,image-start,image-get --rounds 9'],
      minutes: 1,
    },
    overheads: {
      title: 'Logins, scrapes, connections and watch events',
      setup: 'One member has a small store.',
      commands: ['bench -- --only overheads:login,scrape,connections,events --rounds 3'],
      minutes: 1,
    },
    'large-lists': {
      title: 'Large lists',
      setup: 'Lists saturate new members for four seconds, next to other heavy and light clients.',
      commands: goClient('large-lists --pairs 3'),
      minutes: 4,
    },
    unrelated: {
      title: 'Requests beside unrelated data',
      setup: 'One new member stores values of 256 bytes.',
      commands: ['bench -- --only unrelated'],
      minutes: 1,
    },
    neighbor: {
      title: 'A noisy neighbor',
      setup:
        'A well-behaved client uses three new members: alone, next to 16 unpaged lists of 50 MB (lists), next to 16 watchers that replay the history (replay), next to 2,000 watchers on one prefix (fanout), and next to 1,000 puts of 50 KB in flight (flood).',
      commands: goClient('neighbor-3 --pairs 3'),
      minutes: 7.5,
    },
  },
  features: {
    'small-limit': {
      title: 'A small cluster under a limit of 384 MiB',
      setup: 'Three members serve 100 requests a second, with a burst of 1,500. Memory is per member.',
      commands: goClient('everyday-384'),
      minutes: 2,
    },
    'overload-limit': {
      title: 'Overload under a limit of 512 MiB',
      setup: "One member gets all overloads at once for two minutes. Failed requests are the well-behaved client's.",
      commands: goClient('memory-512 --overloads all --scale 0.2'),
      minutes: 2.5,
      omit: /above the guide/,
    },
    migration: {
      title: 'Migration',
      setup: 'Three etcd members (the source) move to three Keelson members (the replica) and back, under puts.',
      commands: ['bench -- replica'],
      minutes: 2.5,
    },
    archive: {
      title: 'The archive',
      setup: 'An archiver follows one member for 30 seconds, while a client offers 5,000 puts of 1 KiB a second.',
      commands: ['bench -- archive 30'],
      minutes: 1,
    },
    revert: {
      title: 'Revert',
      setup: 'One member imports keys, and then reverts their deletion.',
      commands: ['bench -- revert'],
      minutes: 1,
    },
    costs: {
      title: 'The cost of the audit log and of quotas',
      setup: 'One member renews node leases. The audit log has the level `writes`, and three quotas match each write.',
      commands: goClient('cost --no-etcd --pairs 3'),
      minutes: 2.5,
      omit: /^default: requests$/,
    },
    encryption: {
      title: 'Encrypted snapshots',
      setup: 'With `--keep`, a snapshot is also read back, as in a scheduled backup.',
      commands: ['bench -- snapshot --megabytes 300'],
      minutes: 2,
    },
    client: {
      title: 'The TypeScript client',
      setup: "Both clients use one Keelson member. The CPU time is the client's.",
      commands: ['bench -- client --in-flight 1,100'],
      minutes: 1,
    },
    'archive-age': {
      title: 'Old archives',
      setup: 'The archive has a segment for every ten seconds.',
      commands: ['bench -- archive-age --no-previous'],
      minutes: 1.5,
    },
    'early-commit': {
      title: 'Distant members',
      setup: 'The delay between the members is simulated, and applies in each direction.',
      commands: ['bench -- --nodes 3 --only early-commit --seconds 1'],
      minutes: 1.5,
    },
    regions: {
      title: 'C-Raft',
      setup: 'Nine members in three simulated regions run once as plain voters, and once with C-Raft.',
      commands: ['bench -- --only regions --seconds 6'],
      minutes: 2.5,
      omit: /^puts\/s, \w+ region$/,
    },
    'zones-5': {
      title: 'Five members across zones',
      setup:
        'Five warm members with a simulated round trip of 2 ms serve 100 requests a second, in turns that are too short for a compaction. etcd has its defaults in all rows.',
      commands: goClient('steady-5 --pairs 3 --scale 0.3'),
      minutes: 3,
    },
    engines: {
      title: "The image's engine",
      setup: "Keelson runs on conda-forge's build of the image's RocksDB, and on the npm package's.",
      commands: goClient('leases-3,objects --engines --object-bytes 2000,20000 --scale 0.25 --pairs 3'),
      minutes: 4,
    },
    'tiny-limit': {
      title: 'A small cluster under a limit of 128 MiB',
      setup: 'Three members serve 100 requests a second for two minutes. Memory is per member.',
      commands: goClient('everyday-128 --scale 0.2'),
      minutes: 2.5,
    },
    repair: {
      title: 'Repair',
      setup: 'Three members store 1 GB, and serve 500 updates a second.',
      commands: goClient('repair'),
      minutes: 4,
    },
    tracing: {
      title: 'The cost of tracing',
      setup: 'One member renews node leases, and traces 1% of the requests.',
      commands: goClient('tracing-1 --no-etcd --pairs 3'),
      minutes: 5.5,
      omit: /^default: requests$/,
    },
  },
  long: {
    clients: {
      title: 'Clients during a fault',
      setup:
        'Seven faults each last 4 seconds and 40 seconds. Each client connects to one endpoint, to all endpoints if it can, and through a Service.',
      commands: ['bench -- clients'],
      minutes: 50,
      hasChecks: true,
      omit: /^the last release$/,
    },
    damage: {
      title: 'Damaged files',
      setup: "Each trial damages one file of one member of three. Keelson runs on the image's RocksDB.",
      commands: [
        'suite -- image-engine chaos -- damage --seed 400870133 --trials 300',
        'chaos -- damage --seed 1 --trials 50 --etcd',
      ],
      minutes: 25,
    },
    'largest-store': {
      title: 'A store of 20 GB',
      setup: 'Three members store four million keys, and serve 500 updates a second.',
      commands: goClient('20gb-3'),
      minutes: 35,
    },
    'most-keys': {
      title: 'Ten million keys',
      setup: 'One member stores keys of 60 bytes.',
      commands: goClient('keys --pairs 1'),
      minutes: 16,
      omit: /^V8 heap/,
    },
  },
}

/**
 * Returns each named section, or each section of a named group, in the order of the names.
 * @throws Error for an unknown name
 */
export function selectSections(names: readonly string[]): Map<string, Section> {
  const all = Object.entries(sectionGroups).flatMap(([group, sections]) =>
    Object.entries(sections).map(([name, section]) => ({ group, name, section })),
  )
  return new Map(
    names.flatMap((wanted) => {
      const found = all.filter(({ group, name }) => wanted === group || wanted === name)
      if (found.length === 0) throw new Error(`--only takes the names below, got "${wanted}"`)
      return found.map(({ name, section }) => [name, section] as const)
    }),
  )
}

export const allSections: ReadonlyMap<string, Section> = selectSections(Object.keys(sectionGroups))
