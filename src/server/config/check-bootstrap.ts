/** Validates the bootstrap settings, treating URLs that resolve to the same address as equal. */

import { errorMessage } from '../../base/error-message.ts'
import { resolveUrlHosts, type UrlResolveOptions } from '../../platform/io/resolved-urls.ts'
import { type Bootstrap, checkInitialCluster } from './initial-cluster.ts'

/**
 * Queries DNS only if the URLs differ as written.
 * @returns etcd's error message if no cluster can be bootstrapped from these settings
 */
export async function checkBootstrapConfig(
  bootstrap: Bootstrap,
  resolveOptions?: UrlResolveOptions,
): Promise<string | undefined> {
  const problem = checkInitialCluster(bootstrap)
  const isUnrelatedToUrls = checkInitialCluster(bootstrap, () => 'any URL') !== undefined
  if (problem === undefined || isUnrelatedToUrls) return problem
  const own = bootstrap.initialCluster.find(({ name }) => name === bootstrap.name)
  const urls = [...(own?.peerUrls ?? []), ...bootstrap.advertisePeerUrls.map(({ text }) => text)]
  try {
    const normalizeUrl = await resolveUrlHosts(urls, resolveOptions)
    return checkInitialCluster(bootstrap, normalizeUrl) === undefined ? undefined : problem
  } catch (error) {
    return `${problem}; ${errorMessage(error)}`
  }
}
