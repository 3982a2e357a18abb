/** A standby of one member, which follows the cluster over the long link. */
import { isDeepStrictEqual } from 'node:util'
import type { Client } from '../../../src/client/index.ts'
import { ReplicaPhase, ReplicaService } from '../../../src/generated/keelson/replica.ts'
import { type ClusterMember, TestCluster } from '../../support/cluster.ts'
import { linkUrls, memberEnv, memberOptions, type Site } from './site.ts'

/** The link is silent for this long at the standby's first start. */
const firstContactMs = 8_000

export class Standby {
  readonly member: ClusterMember
  readonly #site: Site
  readonly #client: Client

  private constructor(site: Site, member: ClusterMember) {
    this.#site = site
    this.member = member
    this.#client = site.scope.use(site.credentials.connect('root', { endpoints: member.clientUrl }))
  }

  static async start(site: Site): Promise<Standby> {
    const { scope, processes, credentials, link } = site
    const { tls, args } = memberOptions(credentials)
    const follow = [`--follow=${linkUrls(link).join()}`, ...credentials.flags('standby', 'follow-')]
    const options = {
      members: 1,
      tls,
      env: memberEnv(site.isAged),
      args: [...args, ...follow],
      supervisor: processes.supervisor('standby '),
    }
    const member = scope.use(await TestCluster.create(options)).member(0)
    link.hold()
    // `start` would time out during the download of a large snapshot.
    const { lines } = member.spawn()
    await scope.pause(firstContactMs)
    link.restore()
    await scope.until('the standby serves', () => lines.some(({ msg }) => msg === 'ready to serve client requests'))
    return new Standby(site, member)
  }

  /** Waits until the standby has the cluster's quotas, with the same usage. */
  async waitForQuotas(): Promise<void> {
    const { scope, admin } = this.#site
    await scope.until("the standby has the cluster's quotas", async () => {
      const copied = await this.#client.quotas.list({ serializable: true })
      const original = await admin.quotas.list()
      return isDeepStrictEqual(copied.quotas, original.quotas)
    })
  }

  /** Returns the last copied revision, once it is at least `revision`. */
  waitFor(revision: number): Promise<number> {
    const { scope } = this.#site
    return scope.until(`the standby reaches revision ${revision}`, async () => {
      const status = await this.#client.call(ReplicaService.methods.status, {})
      if (status.phase !== ReplicaPhase.FOLLOWING) scope.fail(new Error(`the standby stopped: ${status.stopReason}`))
      return status.revision >= revision && status.revision
    })
  }
}
