/**
 * Runs a member in this process, with a real data directory and real ports but without the surrounding program. Tests
 * and benchmarks can inspect its internals and talk to it as a peer.
 */

import { realClock } from '../../src/platform/io/clock.ts'
import { realEntropy } from '../../src/platform/io/entropy.ts'
import { PasswordThreads } from '../../src/platform/io/passwords.ts'
import { realFiles } from '../../src/platform/io/real-files.ts'
import { silentLogger } from '../../src/platform/telemetry/log.ts'
import { Host, type HostOptions } from '../../src/server/member/host.ts'
import { noTokens } from '../../src/state/auth/tokens.ts'

export interface HostInTest extends Partial<Omit<HostOptions, 'config'>> {
  readonly config: Partial<HostOptions['config']> & Pick<HostOptions['config'], 'name' | 'dataDir' | 'initialCluster'>
}

/** Opens the member, which runs once `start` is called. Unspecified options have the flags' defaults. */
export function openHost(options: HostInTest): Promise<Host> {
  return Host.open(hostOptions(options))
}

export function hostOptions({ config, ...options }: HostInTest): HostOptions {
  const own = config.initialCluster.find(({ name }) => name === config.name)?.peerUrls ?? []
  return {
    config: {
      walDir: '',
      storageEngine: 'rocksdb',
      valueCacheBytes: 256 * 1024 * 1024,
      writeBehindBytes: 64 * 1024 * 1024,
      initialClusterToken: 'test',
      initialClusterState: 'new',
      forceNewCluster: false,
      join: [],
      advertisePeerUrls: own,
      listenPeerUrls: own,
      corruptCheckMs: 0,
      compactHashCheckMs: 0,
      strictReconfigCheck: true,
      maxLearners: 1,
      managed: false,
      snapshotCount: 10_000,
      snapshotCatchupEntries: 5_000,
      preVote: true,
      unsafeNoFsync: false,
      advertiseClientUrls: ['http://localhost:2379'],
      heartbeatIntervalMs: 100,
      electionTimeoutMs: 1000,
      quotaBackendBytes: -1,
      autoDisarmNoSpace: true,
      autoRepair: true,
      leaderPriority: 1,
      avoidSlowMembers: true,
      earlyCommit: true,
      compactionBatchLimit: 1000,
      compactionSleepMs: 10,
      maxRequestBytes: 1_572_864,
      maxTxnOps: 128,
      watchProgressNotifyMs: 600_000,
      warningApplyMs: 100,
      autoCompaction: { mode: 'off' },
      compactToFit: 'never',
      leaseCheckpoints: false,
      serverVersion: '3.7.1',
      release: '0.0.0',
      downgradeCheckMs: 0,
      initialElectionTickAdvance: true,
      traceKeys: 'off',
      ...config,
    },
    clock: realClock,
    entropy: realEntropy,
    files: realFiles,
    logger: silentLogger,
    tls: undefined,
    access: { tokens: noTokens, passwords: new PasswordThreads({ cost: 4, waitingMax: 1 }), clientCertAuth: false },
    observePeers: {
      onRoundTrip: () => undefined,
      onSnapshotSent: () => undefined,
      onSnapshotReceived: () => undefined,
    },
    onReplaced: () => undefined,
    onRemoved: () => undefined,
    onFsync: () => undefined,
    onWalWrite: () => undefined,
    onBackendCommit: () => undefined,
    onApplied: () => undefined,
    onFatal: (error) => {
      throw error
    },
    bootstrapProblem: async () => undefined,
    ...options,
  }
}
