/** Applies `--namespace` to the Quotas service. Clients see only the quotas within the namespace. */
import { type Quota, QuotasService } from '../../generated/keelson/quota.ts'
import { type Rewrite, rewriteEntry } from './forward.ts'

export function quotaRewrites(namespace: string): [string, Rewrite][] {
  const { quotaSet, quotaList, quotaRemove } = QuotasService.methods
  const strip = (quota: Quota): Quota => ({ ...quota, prefix: quota.prefix.slice(namespace.length) })
  const addNamespace = <R extends { readonly prefix: string }>(request: R): R => ({
    ...request,
    prefix: namespace + request.prefix,
  })
  // An empty prefix stays empty and is rejected, so that a client cannot change the quota of the namespace itself.
  const request = <R extends { readonly prefix: string }>(given: R): R =>
    given.prefix === '' ? given : addNamespace(given)
  return [
    rewriteEntry(quotaSet, {
      request,
      response: (response) => ({ ...response, quota: response.quota && strip(response.quota) }),
    }),
    rewriteEntry(quotaList, {
      request: addNamespace,
      response: (response) => ({ ...response, quotas: response.quotas.map(strip) }),
    }),
    rewriteEntry(quotaRemove, { request }),
  ]
}
