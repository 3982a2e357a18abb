/**
 * The subcommands of the npm scripts: `npm run GROUP -- [SUBCOMMAND] [ARGS...]`.
 * A subcommand runs in this process and sees only its own arguments, so signals and exit codes need no forwarding.
 */
import { spawnSync } from 'node:child_process'
import { fileURLToPath, pathToFileURL } from 'node:url'

/** `entry` is relative to the repository root. `args` go before the user's arguments. */
type Command = readonly [entry: string, summary: string, ...args: string[]]

interface Group {
  /** What runs if no subcommand is given: a subcommand, `all` or `help`. */
  readonly byDefault: string
  readonly commands: Readonly<Record<string, Command>>
}

const groups: Readonly<Record<string, Group>> = {
  cluster: {
    byDefault: 'local',
    commands: {
      local: ['scripts/cluster.ts', 'three members on loopback'],
      regions: ['scripts/regions.ts', 'three regions of three members, 40 ms apart'],
    },
  },
  generate: {
    byDefault: 'all',
    commands: {
      proto: ['scripts/proto/main.ts', 'src/generated, from proto/'],
      docs: ['scripts/generate-docs.ts', 'the reference pages and the Grafana dashboard'],
      chart: ['scripts/generate-chart.ts', "the chart's README, deploy/manifests and the golden files (needs Helm)"],
    },
  },
  tools: {
    byDefault: 'all',
    commands: {
      release: ['scripts/build-release.ts', 'build the previous release, or the given versions or git revisions'],
      etcd: ['test/conformance/etcd-cli.ts', 'build etcd, etcdctl and etcdutl (needs Go)'],
      'older-etcd': ['test/conformance/older-etcd-cli.ts', 'build etcd 3.5 and 3.6, for the replica tests (needs Go)'],
      'raft-scenarios': [
        'test/raft/install-scenarios-cli.ts',
        "install the scenarios of etcd's Raft library (needs Go)",
      ],
      helm: ['scripts/build-helm.ts', 'build Helm (needs Go)'],
      'image-engine': [
        'test/deploy/image-engine-cli.ts',
        "build the image's RocksDB binding (needs Linux, g++ and conda)",
        '--build',
      ],
      kubernetes: ['test/k8s/main.ts', 'build a Kubernetes control plane (needs Linux, root and Go)', '--build'],
      'kubernetes-addons': [
        'test/k8s/addons-cli.ts',
        "build the Prometheus Operator, Prometheus and kube-router's NetworkPolicy controller (needs Go)",
      ],
      'cert-manager': ['test/k8s/cert-manager-cli.ts', "build cert-manager's controllers and webhook (needs Go)"],
      clients: [
        'test/clients/clients-cli.ts',
        'build the Go, Python and Rust clients (needs their toolchains, protoc)',
      ],
      generators: ['test/bench/generators-cli.ts', "build the benchmarks' Go programs (needs Go)"],
      'client-drivers': [
        'test/bench/sick-member/clients/install-cli.ts',
        'install the libraries of `bench -- clients` (needs Maven, Python, and `consumers patroni`)',
      ],
      'rpc-suites': ['test/rpc/suites-cli.ts', "build h2spec and grpc-go's interoperability client (needs Go)"],
      consumers: [
        'test/consumers/consumers-cli.ts',
        'install argocd, compose, grpcurl, kubeadm, moto, oldest-helm, patroni, prometheus, seaweedfs, tooz and vault, or the named ones (needs conda)',
      ],
    },
  },
  suite: {
    byDefault: 'help',
    commands: {
      conformance: ['test/conformance/conformance-cli.ts', 'the same API tests against Keelson and etcd'],
      kubernetes: ['test/k8s/main.ts', 'the chart and the controller on a real control plane'],
      arm64: ['test/deploy/arm64-suite.ts', 'the package on arm64, under emulation (needs a cross compiler and QEMU)'],
      image: ['test/deploy/image-suite.ts', 'build and run the container image (needs root, buildah and debootstrap)'],
      'image-engine': [
        'test/deploy/image-engine-cli.ts',
        "the engine's tests, or the given npm script, on the image's RocksDB",
      ],
      containers: [
        'test/containers/containers-cli.ts',
        'the image on Docker and under a real kubelet (needs root and cgroup v1)',
      ],
      mutants: ['test/mutants/main.ts', 'check that the tests find injected bugs'],
      'raft-scenarios': ['test/raft/scenarios-cli.ts', "scenario files in the format of etcd's Raft library"],
      coverage: [
        'node_modules/c8/bin/c8.js',
        'all tests, with a coverage report',
        ...['--include', 'src/**', '--exclude-after-remap', 'node', 'test/run.ts', '--all'],
      ],
    },
  },
  sim: {
    byDefault: 'raft',
    commands: {
      raft: ['test/sim/main.ts', 'simulate the Raft core, or whole members with --whole'],
      mutants: ['test/sim/main.ts', 'check that the simulation finds injected bugs', '--whole', '--mutants'],
      recovery: ['test/sim/cluster/recovery/cli.ts', 'compare repair on and off under up to three faults at once'],
      replica: ['test/sim/replica/cli.ts', 'simulate the promotion and demotion of a replica'],
      regions: ['test/sim/regions/sim-cli.ts', 'simulate a multi-region cluster'],
      differential: ['test/sim/differential/cli.ts', 'compare the Raft core with that of the previous release'],
    },
  },
  chaos: {
    byDefault: 'cluster',
    commands: {
      cluster: ['test/chaos/main.ts', 'inject faults into a real cluster under load'],
      damage: ['test/chaos/damage/main.ts', "damage one member's files in many ways, on Keelson or etcd"],
      rehearsal: ['test/chaos/rehearsal/main.ts', "operators' tasks and faults on a production-like deployment"],
      regions: ['test/chaos/regions.ts', 'inject faults into three regions under load'],
      standby: ['test/chaos/standby.ts', 'follow etcd over a long link that is cut, then lose etcd and promote'],
    },
  },
  fuzz: {
    byDefault: 'http2',
    commands: {
      http2: ['test/rpc/fuzz-cli.ts', 'malformed HTTP/2 frames against the gRPC host'],
      rpcs: ['test/fuzz/rpc-fuzz-cli.ts', 'malformed requests against a three-member cluster'],
      ports: ['test/fuzz/port-fuzz-cli.ts', 'malformed connections to every port of a member'],
      certificates: ['test/tls/fuzz/fuzz-cli.ts', "mutated certificate chains, compared with Go's verdicts (needs Go)"],
    },
  },
  bench: {
    byDefault: 'server',
    commands: {
      server: ['test/bench/main.ts', 'throughput and latency, compared with etcd'],
      release: ['test/bench/release/main.ts', 'the published benchmark results, in over an hour (needs Go)'],
      'go-client': [
        'test/bench/go-client/main.ts',
        'Kubernetes loads through the Go client, compared with etcd (needs Go)',
      ],
      compare: [
        'test/bench/compare/main.ts',
        'find where this build is worse than etcd or the last release (needs Go)',
      ],
      'sick-member': [
        'test/bench/sick-member/main.ts',
        'what clients see of one sick member, compared with etcd (needs Go)',
      ],
      clients: [
        'test/bench/sick-member/clients/main.ts',
        'what each client library loses in a fault, compared with etcd and the last release',
      ],
      chart: ['test/bench/sick-member/chart-main.ts', "draws the README's chart from the results of sick-member"],
      client: ['test/bench/client.ts', 'the TypeScript client, compared with etcd3'],
      archive: ['test/bench/archive.ts', 'the memory and lag of the archiver, and the speed of a restore'],
      revert: ['test/bench/revert.ts', '[KEYS [VALUE_BYTES [ROUNDS]]]: CPU time of a revert, compared with an import'],
      'archive-age': [
        'test/bench/archive-age.ts',
        'restores and starts with an old archive in S3, against the last release',
      ],
      snapshot: ['test/bench/snapshot.ts', 'the time and memory to save and restore 1 GB, with and without encryption'],
      replica: ['test/bench/replica.ts', 'the write pause, lag and cost of a live move from etcd and back'],
      codecs: ['scripts/proto/bench.ts', 'the generated protobuf codecs, compared with protobuf-es'],
    },
  },
}

function usage(groupName: string, { byDefault, commands }: Group): string {
  const rows = Object.entries(commands).map(([name, [, summary]]) => `  ${name.padEnd(19)}${summary}`)
  return [`usage: npm run ${groupName} -- [SUBCOMMAND] [ARGS...]   (default: ${byDefault})`, ...rows].join('\n')
}

function exitWithUsageError(message: string): never {
  console.error(message)
  process.exit(2)
}

/** Runs every subcommand in a process of its own, so that one failure does not stop the others. */
function runAll(groupName: string, { commands }: Group): void {
  for (const name of Object.keys(commands)) {
    const args = [...process.execArgv, fileURLToPath(import.meta.url), groupName, name]
    if (spawnSync(process.execPath, args, { stdio: 'inherit' }).status === 0) continue
    console.error(`npm run ${groupName} -- ${name} failed`)
    process.exitCode = 1
  }
}

/** True for the errors with which `parseArgs` rejects a command line. */
function isArgumentError(error: unknown): error is Error {
  return error instanceof Error && 'code' in error && String(error.code).startsWith('ERR_PARSE_ARGS_')
}

async function run([entry, , ...fixedArgs]: Command, args: readonly string[], groupUsage: string): Promise<void> {
  const path = fileURLToPath(new URL(`../${entry}`, import.meta.url))
  process.argv = [process.execPath, path, ...fixedArgs, ...args]
  try {
    await import(pathToFileURL(path).href)
  } catch (error) {
    if (!isArgumentError(error)) throw error
    const hint = `This subcommand's options are in ${entry}.`
    if (args.includes('--help')) console.log(`${groupUsage}\n${hint}`)
    else exitWithUsageError(`${error.message}\n${hint}`)
  }
}

const [groupName = '', ...args] = process.argv.slice(2)
const group =
  groups[groupName] ?? exitWithUsageError(`unknown group "${groupName}": use ${Object.keys(groups).join(', ')}`)
const name = (args[0]?.startsWith('-') ? undefined : args.shift()) ?? group.byDefault
const command = Object.hasOwn(group.commands, name) ? group.commands[name] : undefined

if (command !== undefined) await run(command, args, usage(groupName, group))
else if (name === 'all' && group.byDefault === 'all' && args.length === 0) runAll(groupName, group)
else if (name === 'help' && args.length === 0) console.log(usage(groupName, group))
else if (args[0] === '--help') console.log(usage(groupName, group))
else exitWithUsageError(`unknown subcommand "${process.argv.slice(3).join(' ')}"\n${usage(groupName, group)}`)
