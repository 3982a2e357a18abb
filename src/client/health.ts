/**
 * Decides which link is healthy. `Balancer` applies the decisions.
 *
 * A member that is frozen, unreachable or cut off from its peers reports no error, so the client must ask. From one
 * connection, though, a dead member looks like a slow link, or like a member that holds writes back with flow control.
 * Three rules keep these cases apart:
 *  1. A link that delivers data is not suspected, unless its member reports a problem, or responds to a later probe
 *     that needs no quorum. Such a member may hear its leader but be unable to send to it.
 *  2. A silent member is asked again on a spare connection, where nothing is queued. Behind a load balancer, that
 *     connection is also the only way to another member.
 *  3. A link is left only for one that has proven to reach a quorum, and only after a grace period. An election, or a
 *     pause of this process, affects all links alike and therefore moves nothing.
 */
import type { Link } from './link.ts'
import type { Reading, Survey } from './probe.ts'

/** The link to use, and the latest probe of it. The link is unhealthy only if all others are too. */
export interface Verdict {
  readonly link: Link
  readonly reading: Reading
}

/** How long the first link to connect may take to prove its health before the others are probed too. */
const headStartMs = 250
/** How long calls are held back while no link is healthy. An election takes up to two seconds by default. */
const holdMsMax = 2500
/** A link that delivers no data for this long, while a probe is pending, is suspected. */
const silenceMsMax = 1000
/** How long a suspected link may take to recover once another link has proven its health. */
const graceMs = 500
/** Less than this is the HTTP/2 overhead of the probes, which a member sends even without a quorum. */
export const dataBytesMin = 1024

/** Tracks for how long a link has delivered no data during a survey. */
export class Silence {
  readonly #survey: Survey
  readonly #link: Link
  #bytes: number
  #sinceMs = 0

  constructor(survey: Survey, link: Link) {
    this.#survey = survey
    this.#link = link
    this.#bytes = link.bytesReceived
  }

  get isTooLong(): boolean {
    const { bytesReceived } = this.#link
    if (bytesReceived - this.#bytes >= dataBytesMin) {
      this.#bytes = bytesReceived
      this.#sinceMs = this.#survey.elapsedMs
    }
    return this.#survey.elapsedMs - this.#sinceMs >= silenceMsMax
  }
}

/**
 * Selects a link for calls that are waiting for one. Without a quorum it selects a connected link, which can still serve
 * serializable reads and report the member's own errors. A learner comes last, because its errors would end watches and
 * sessions.
 * @param links in order of preference
 * @param first a connected link, which is preferred to the others
 * @param failed a link on which a call has just failed, and which is selected only as a last resort
 */
export async function selectLink(
  survey: Survey,
  links: readonly Link[],
  first: Link,
  failed: Link | undefined,
): Promise<Verdict> {
  const isHealthy = (link: Link): boolean => survey.read(link).state === 'healthy'
  const preferred = [...new Set([first, ...links])].filter((link) => link !== failed)
  let selected: Link | undefined
  survey.add(first)
  do {
    const waitedMs = survey.elapsedMs
    selected = preferred.find(isHealthy)
    if (selected !== undefined) break
    if (first === failed || survey.read(first).state === 'unhealthy' || waitedMs >= headStartMs) {
      for (const link of links) survey.add(link)
    }
    const isSettled = links.every((link) => survey.read(link).state !== 'pending')
    if (isSettled || waitedMs >= (links.some(isHealthy) ? graceMs : holdMsMax)) break
  } while (await survey.next())
  const hasResponded = (link: Link): boolean => survey.read(link).state !== 'pending'
  const connected = links.filter(({ isReady }) => isReady)
  const voters = connected.filter((link) => !survey.read(link).isLearner)
  selected ??= links.find(isHealthy) ?? voters.find(hasResponded) ?? voters[0] ?? connected[0] ?? first
  return { link: selected, reading: survey.read(selected) }
}

/**
 * Looks for another member behind a load balancer, because the member in use passes its probes but fails calls.
 * @returns `current` unless the spare connection reaches a different, healthy member
 */
export async function findOtherMember(survey: Survey, current: Verdict, spare: Link): Promise<Verdict> {
  const untilMs = survey.elapsedMs + silenceMsMax
  survey.add(spare)
  while (survey.read(spare).state === 'pending' && survey.elapsedMs < untilMs) if (!(await survey.next())) break
  const reading = survey.read(spare)
  const isOther = reading.memberId !== 0n && reading.memberId !== current.reading.memberId
  return isOther ? { link: spare, reading } : current
}

export interface Alternatives {
  /** A second connection to the endpoint in use. */
  readonly spare: () => Link
  /** The links to the other endpoints, in order of preference. */
  readonly others: () => readonly Link[]
}

/**
 * Probes the link in use until it has proven its health, or until another link must replace it.
 * @param local a survey whose probes are not linearizable
 * @returns undefined if the survey ends first, or if `isNeeded` returns false
 */
export async function checkLink(
  survey: Survey,
  local: Survey,
  link: Link,
  { spare, others }: Alternatives,
  isNeeded: () => boolean,
): Promise<Verdict | undefined> {
  const silence = new Silence(survey, link)
  let replaceAtMs: number | undefined
  survey.add(link)
  while ((await survey.next()) && isNeeded()) {
    const reading = survey.read(link)
    if (reading.state === 'healthy') return { link, reading }
    let candidates: readonly Link[] = []
    // Most elections are over within this wait, and then cost no new connection.
    if (reading.state === 'unhealthy') candidates = survey.elapsedMs < silenceMsMax ? others() : [...others(), spare()]
    else if (silence.isTooLong) candidates = [spare(), ...others()]
    else if (survey.elapsedMs >= silenceMsMax) {
      // A slow link delays both kinds of probe alike, so this one overtakes only if the member waits for a quorum.
      local.add(link)
      if (local.read(link).state === 'healthy') candidates = [...others(), spare()]
    }
    for (const candidate of candidates) survey.add(candidate)
    const healthy = candidates.find((candidate) => survey.read(candidate).state === 'healthy')
    if (healthy === undefined) replaceAtMs = undefined
    else {
      replaceAtMs ??= survey.elapsedMs + graceMs
      if (survey.elapsedMs >= replaceAtMs) return { link: healthy, reading: survey.read(healthy) }
    }
  }
  return undefined
}
