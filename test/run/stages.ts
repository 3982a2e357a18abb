/** The stages of `.ci/run`: what each runs, and what it needs. */
import assert from 'node:assert/strict'
import { sep } from 'node:path'
import { releases } from '../support/releases.ts'

export interface Stage {
  readonly summary: string
  /** Runs with `.ci/run nightly`, and not for every change. */
  readonly nightly?: true
  /** Runs on the image's RocksDB, and needs the tools of the stage `engine`. Only a nightly stage has the work tree to itself. */
  readonly usesImageEngine?: true
  /** Set if the stage has test files: those in these directories, and those that are named `NAME.STAGE.test.ts`. */
  readonly directories?: readonly string[]
  /** Arguments of `npm run`, one string for each command. They run before the test files. */
  readonly commands?: readonly string[]
  /** Arguments of `npm run tools`, one string for each call. */
  readonly tools?: readonly string[]
  /** Other stages whose tools and packages this stage needs. */
  readonly toolsOf?: readonly string[]
  /** Programs that must be on the PATH, or absolute paths of files, each with its Debian package. */
  readonly packages?: Readonly<Record<string, string>>
}

/** The stage whose tests plain `npm test` runs. It needs only Node.js, and no root. */
export const firstStage = 'quick'

const controlPlane = { tools: ['etcd', 'helm', 'kubernetes'], packages: { ip: 'iproute2', curl: 'curl' } }

export const stages: Readonly<Record<string, Stage>> = {
  quick: {
    summary: 'lint, types and `npm test`',
    commands: ['lint'],
    directories: [],
  },
  integration: {
    summary: 'slower tests that need only Node.js: whole members, sockets, RocksDB and models',
    directories: ['test/peer/', 'test/run/'],
  },
  e2e: {
    summary: 'real processes, faults, memory limits, packaging, and unit tests that need other programs',
    directories: ['test/e2e/', 'test/rpc/'],
    tools: ['etcd', 'generators', 'consumers moto'],
    packages: {
      age: 'age',
      cc: 'build-essential',
      curl: 'curl',
      etcdctl: 'etcd-client',
      fish: 'fish',
      ip: 'iproute2',
      'mkfs.ext4': 'e2fsprogs',
      'systemd-notify': 'systemd',
      tini: 'tini',
      zsh: 'zsh',
    },
  },
  conformance: {
    summary: 'the API, TLS, live moves and Raft, compared with etcd',
    directories: ['test/conformance/', 'test/tls/'],
    tools: ['etcd', 'older-etcd', 'raft-scenarios'],
  },
  simulation: { summary: 'the simulations, with fixed seeds', directories: ['test/sim/'] },
  console: {
    summary: 'the web console in a browser',
    directories: ['test/console/'],
    tools: ['etcd'],
    packages: { 'chromium-headless-shell': 'chromium-headless-shell' },
  },
  chart: {
    summary: 'the chart, the alert rules and the Compose file',
    directories: ['test/helm/'],
    tools: ['helm', 'consumers compose'],
    packages: { promtool: 'prometheus' },
  },
  kubernetes: { summary: 'the short form of the Kubernetes tests', directories: ['test/k8s/'], ...controlPlane },
  engine: {
    summary: "the storage engine's tests, on the image's RocksDB",
    commands: ['suite -- image-engine'],
    tools: ['image-engine'],
    packages: { 'g++': 'build-essential', 'mkfs.ext4': 'e2fsprogs' },
  },
  upgrade: {
    summary: 'the upgrade from the previous release, and the return to it',
    directories: ['test/e2e/upgrade/', 'test/sim/differential/'],
    tools: ['release'],
    toolsOf: ['engine'],
  },

  variants: {
    summary: 'the full form of the files whose repeated variants the other stages skip',
    nightly: true,
    usesImageEngine: true,
    commands: ['test -- --full'],
    toolsOf: ['e2e', 'conformance', 'console', 'chart', 'kubernetes', 'upgrade', 'old-releases'],
  },
  'old-releases': {
    summary: 'the programs of all earlier releases: their stored data, and upgrades that skip a release',
    nightly: true,
    directories: ['test/e2e/old-releases/'],
    tools: releases.filter(({ version }) => version !== '0.1.0').map(({ version }) => `release ${version}`),
  },
  consumers: {
    summary: 'grpcurl, Patroni, Prometheus, SeaweedFS, tooz and Vault',
    nightly: true,
    directories: ['test/consumers/'],
    tools: ['etcd', 'consumers grpcurl patroni prometheus seaweedfs tooz vault'],
  },
  clients: {
    summary: 'the Go, Python and Rust clients',
    nightly: true,
    directories: ['test/clients/'],
    tools: ['clients'],
    packages: {
      cc: 'build-essential',
      protoc: 'protobuf-compiler',
      '/usr/include/google/protobuf/descriptor.proto': 'libprotobuf-dev',
    },
  },
  'client-faults': {
    summary: 'what each client loses in a fault, compared with etcd and the last release',
    nightly: true,
    commands: ['bench -- clients'],
    tools: ['etcd', 'release', 'generators', 'consumers patroni', 'client-drivers'],
  },
  interop: {
    summary: 'h2spec and gRPC interoperability',
    nightly: true,
    directories: [],
    tools: ['rpc-suites'],
  },
  mutants: {
    summary: 'injected bugs that the tests and simulations must find',
    nightly: true,
    commands: ['suite -- mutants', 'sim -- mutants', 'sim -- replica --mutants'],
  },
  long: {
    summary:
      "chaos, power loss, fuzzing, ways to install, the longest runs against etcd, and the benchmarks' own tests",
    nightly: true,
    usesImageEngine: true,
    directories: ['test/bench/', 'test/chaos/', 'test/fuzz/', 'test/tls/fuzz/'],
    tools: ['etcd', 'older-etcd', 'generators', 'release', 'release 0.8.0'],
    packages: {
      cc: 'build-essential',
      curl: 'curl',
      etcdctl: 'etcd-client',
      'mkfs.ext4': 'e2fsprogs',
      'systemd-notify': 'systemd',
    },
  },
  damage: {
    summary: 'the long forms of the repair tests, and the damage sweep with new seeds',
    nightly: true,
    usesImageEngine: true,
    directories: [],
    commands: [
      'chaos -- damage',
      'chaos -- damage --trials 36 --keys 10000 --jobs 2',
      'chaos -- damage --trials 36 --absent --jobs 2',
      'chaos -- damage --combined --trials 20',
    ],
  },
  'kubernetes-full': {
    summary: 'the full form of the Kubernetes tests',
    nightly: true,
    usesImageEngine: true,
    commands: ['suite -- kubernetes'],
    ...controlPlane,
    tools: [
      ...controlPlane.tools,
      'kubernetes-addons',
      'cert-manager',
      'consumers argocd kubeadm moto oldest-helm seaweedfs',
      'release',
      'release 0.8.0',
      'release 0.6.0',
    ],
    packages: { ...controlPlane.packages, 'age-keygen': 'age', ipset: 'ipset', iptables: 'iptables' },
  },
  containers: {
    summary: 'the image on Docker and under a real kubelet',
    nightly: true,
    commands: ['suite -- containers'],
    // None of these has a service. The suite unpacks the daemons into the tool cache.
    packages: {
      buildah: 'buildah', // also installs the libraries that dockerd and runc load
      conntrack: 'conntrack',
      curl: 'curl',
      debootstrap: 'debootstrap',
      ip: 'iproute2',
      iptables: 'iptables',
      pgrep: 'procps',
      tini: 'tini',
    },
  },
  rehearsal: {
    summary: 'the production rehearsal, with an aged start and a new seed',
    nightly: true,
    usesImageEngine: true,
    commands: ['chaos -- rehearsal --aged'],
    tools: ['release', 'kubernetes'],
  },
}

export function stageNamed(name: string): Stage {
  return stages[name] ?? assert.fail(`there is no stage ${name}`)
}

const deepestFirst = Object.entries(stages)
  .flatMap(([name, { directories = [] }]) => directories.map((directory) => ({ name, directory })))
  .sort((a, b) => b.directory.length - a.directory.length)

/** The one stage of a test file, given its path from the repository root. Its name decides, or else its directory. */
export function stageOf(file: string): string {
  const path = file.replaceAll(sep, '/')
  const [, suffix = ''] = /\.([\w-]+)\.test\.ts$/.exec(path) ?? []
  if (Object.hasOwn(stages, suffix)) return suffix
  return deepestFirst.find(({ directory }) => path.startsWith(directory))?.name ?? firstStage
}
