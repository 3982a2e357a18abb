import { assert, defined } from '../../../base/assert.ts'
import type { BoundAddress } from '../../../consensus/peer/peer-server.ts'
import type { PeerTransport } from '../../../consensus/peer/transport.ts'
import { supportedLevel } from '../../../state/cluster/protocol-level.ts'
import type { MemberIdentity } from '../directory/bootstrap.ts'
import type { HostOptions } from './options.ts'
import { Peers, type PeersOptions } from './peers.ts'

type Receivers = Pick<
  PeersOptions,
  'member' | 'onSnapshot' | 'onSnapshotStatus' | 'onSnapshotOffer' | 'onRemoved' | 'onOutvoted' | 'onWrongDirectory'
> & {
  /** False if the member must not ask its peers to find it at other URLs. */
  readonly mayMove: () => boolean
  readonly clusterVersion: () => string | undefined
}

/** The process's peer transport. It is created once the log has revealed the identity, and outlives each member. */
export class PeerPort {
  identity: MemberIdentity | undefined
  peers: Peers | undefined
  readonly #options: HostOptions
  readonly #receivers: Receivers
  #bound: readonly BoundAddress[] | undefined
  #interim: PeerTransport<never> | undefined

  constructor(options: HostOptions, receivers: Receivers) {
    this.#options = options
    this.#receivers = receivers
  }

  connect(identity: MemberIdentity): Peers {
    const { memberId } = this.identity ?? identity
    assert(
      memberId === identity.memberId,
      'the member id does not change within a process',
      memberId,
      identity.memberId,
    )
    this.identity = identity
    this.peers ??= this.#create(identity)
    return this.peers
  }

  /** Opens the port, unless it is open already. */
  async listen(): Promise<readonly BoundAddress[]> {
    if (this.#bound !== undefined) return this.#bound
    const { config, logger } = this.#options
    await this.#closeInterim()
    this.#options.releasePeerPorts?.()
    this.#bound = await defined(this.peers, 'the identity is known').transport.listen(config.listenPeerUrls)
    for (const { url, host, port } of this.#bound)
      logger.info('now serving peer', { address: url, bound: `${host}:${port}` })
    return this.#bound
  }

  /** Opens the port for the controller alone until `listen`, because the identity may be unknown. */
  async listenInterim(): Promise<void> {
    if (this.#bound !== undefined || this.#interim !== undefined) return
    this.#interim = this.#options.createInterimTransport?.()
    await this.#interim?.listen(this.#options.config.listenPeerUrls)
  }

  async close(): Promise<void> {
    await this.#closeInterim()
    await this.peers?.close()
  }

  async #closeInterim(): Promise<void> {
    await this.#interim?.close()
    this.#interim = undefined
  }

  #create(identity: MemberIdentity): Peers {
    const { config, clock, entropy, logger, tls, tracer, peerSecret, observePeers } = this.#options
    const { member, clusterVersion, onSnapshot, onSnapshotOffer, onRemoved, onOutvoted, onWrongDirectory } =
      this.#receivers
    return new Peers({
      identity,
      version: config.serverVersion,
      maxRequestBytes: config.maxRequestBytes,
      clock,
      entropy,
      logger: logger.child('consensus/peer/transport.ts'),
      tls,
      secret: peerSecret,
      peerUrls: () =>
        member()
          ?.machine.membership.storedMembers()
          .find(({ id }) => id === identity.memberId)?.peerUrls ?? config.advertisePeerUrls,
      advertisedUrls: this.#receivers.mayMove() ? config.advertisePeerUrls : [],
      initialCluster: config.managed ? [] : config.initialCluster,
      member,
      versions: () => ({
        etcdserver: config.serverVersion,
        etcdcluster: clusterVersion() ?? 'not_decided',
        storage: member()?.maintenance.storageVersion() ?? 'unknown',
        rules: supportedLevel,
        release: config.release,
      }),
      onRemoved: () => {
        member()?.cluster.onRemovedByOthers()
        onRemoved()
      },
      onOutvoted,
      onWrongDirectory,
      onFatal: this.#options.onFatal,
      onSnapshotStatus: this.#receivers.onSnapshotStatus,
      onSnapshotOffer,
      onSnapshot,
      observe: observePeers,
      tracer,
      extraCalls: { ...this.#options.serviceCalls, ...this.#options.accessCalls, ...this.#options.lifecycle },
    })
  }
}
