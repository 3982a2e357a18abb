/**
 * `--initial-cluster`: the members of a new cluster, such as `n1=http://a:2380,n1=http://b:2380,n2=http://c:2380`.
 *
 * The flag only matters before a log exists. A restarted member ignores it, even if it is invalid. Parsing therefore
 * never fails, and a member calls `checkInitialCluster` before it bootstraps a cluster.
 */
import { completeUrl, localhost } from '../../base/address.ts'
import { errorMessage } from '../../base/error-message.ts'
import { canonicalUrl } from '../../platform/io/canonical-url.ts'
import { parseUrl, type Url, urlStrings } from './urls.ts'

export interface InitialMember {
  readonly name: string
  /** Sorted, because the member id is derived from them. */
  readonly peerUrls: readonly string[]
}

/** Returns the members in order of first appearance. An entry without `=` gets an empty URL. */
export function parseInitialCluster(text: string): readonly InitialMember[] {
  const members = new Map<string, Set<string>>()
  for (const entry of text.split(',').map((part) => part.trim())) {
    if (entry === '') continue
    const equals = entry.indexOf('=')
    const name = equals < 0 ? entry : entry.slice(0, equals)
    const urls = members.get(name) ?? new Set()
    urls.add(equals < 0 ? '' : completeUrl(entry.slice(equals + 1), localhost))
    members.set(name, urls)
  }
  return [...members].map(([name, urls]) => ({ name, peerUrls: [...urls].toSorted() }))
}

/** Formats members in the flag's syntax, sorted by name. */
export function formatInitialCluster(members: readonly InitialMember[]): string {
  return members
    .flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`))
    .toSorted()
    .join(',')
}

export interface Bootstrap {
  readonly name: string
  readonly initialCluster: readonly InitialMember[]
  readonly advertisePeerUrls: readonly Url[]
}

/**
 * Returns etcd's error message if no cluster can be bootstrapped from these settings, otherwise undefined.
 *
 * @param normalizeUrl normalizes this member's URLs for comparison, possibly using DNS results
 */
export function checkInitialCluster(
  { name, initialCluster, advertisePeerUrls }: Bootstrap,
  normalizeUrl: (url: string) => string = canonicalUrl,
): string | undefined {
  const all = initialCluster.flatMap(({ peerUrls }) => peerUrls)
  try {
    for (const url of all) parseUrl(url)
  } catch (error) {
    // A comma in a password splits its URL, so the item that failed may end with part of the password.
    const hasLogin = formatInitialCluster(initialCluster).includes('@')
    return `error setting up initial cluster: ${hasLogin ? 'every peer URL must have the form http[s]://HOST:PORT, without a login' : errorMessage(error)}`
  }
  if (new Set(all).size !== all.length) {
    return `initial cluster ${formatInitialCluster(initialCluster)} has duplicate url`
  }
  const own = initialCluster.find((member) => member.name === name)
  if (own === undefined) {
    return `couldn't find local name ${JSON.stringify(name)} in the initial cluster configuration`
  }
  return checkAdvertisedUrls(name, own.peerUrls, urlStrings(advertisePeerUrls), normalizeUrl)
}

function checkAdvertisedUrls(
  name: string,
  initial: readonly string[],
  advertised: readonly string[],
  normalizeUrl: (url: string) => string,
): string | undefined {
  const missing = (from: readonly string[], within: readonly string[]): string[] => {
    const known = new Set(within.map(normalizeUrl))
    return from.filter((url) => !known.has(normalizeUrl(url)))
  }
  const notAdvertised = missing(initial, advertised)
  if (notAdvertised.length > 0) {
    const entries = notAdvertised.map((url) => `${name}=${url}`).join(',')
    const why = difference(advertised, initial)
    return `--initial-cluster has ${entries} but missing from --initial-advertise-peer-urls=${advertised.join(',')} (${why})`
  }
  const notInCluster = missing(advertised, initial)
  if (notInCluster.length === 0) return undefined
  const wanted = advertised.map((url) => `${name}=${url}`).join(',')
  return `--initial-advertise-peer-urls has ${notInCluster.join(',')} but missing from --initial-cluster=${wanted}`
}

function difference(a: readonly string[], b: readonly string[]): string {
  if (a.length !== b.length) return `len(${goList(a)}) != len(${goList(b)})`
  const sortedB = b.toSorted()
  const at = a.toSorted().findIndex((url, i) => canonicalUrl(url) !== canonicalUrl(sortedB[i] ?? ''))
  return `resolved urls: ${JSON.stringify(a.toSorted()[at])} != ${JSON.stringify(sortedB[at])}`
}

/** Formats a list like Go's %q. */
function goList(urls: readonly string[]): string {
  return `[${urls.map((url) => JSON.stringify(url)).join(' ')}]`
}
