/** Decides where the build under test is worse than another server. */
import { formatInteger } from '../figures.ts'

/** What a group of clients experienced, as `go/situation` prints it. */
export interface GroupResult {
  readonly completed: number
  readonly failed: number
  readonly firstError: string
  readonly longestWaitMs: number
}

export interface Outcome {
  /** By name. After a death, only the groups that had finished before it. */
  readonly groups: Readonly<Record<string, GroupResult>>
  /** How a member exited, if one did. */
  readonly death?: string | undefined
}

export type Reference = 'previous' | 'etcd'
export type Role = 'build' | Reference

export interface Finding {
  readonly reference: Reference
  /** Names the rule and the group, without figures, so that two runs can agree on it. */
  readonly subject: string
  /** The build's figure, and then the reference's. */
  readonly evidence: string
}

const waitMsMin = 1000
const waitFactor = 10
const throughputShareMin = 0.7
/** Below this many operations, the few that are in flight when the load stops would decide the ratio. */
const completedMin = 30

export function judge(build: Outcome, other: Outcome, reference: Reference): Finding[] {
  const findings: Finding[] = []
  if (build.death !== undefined && other.death === undefined) {
    findings.push({ reference, subject: 'a member dies', evidence: build.death })
  }
  for (const [name, ours] of Object.entries(build.groups)) {
    const theirs = other.groups[name]
    // A server that rejects requests sets no standard, because a rejection can be quick.
    if (theirs === undefined || theirs.failed > 0) continue
    const report = (rule: string, figure: number, against: number, detail = ''): void => {
      const evidence = `${formatInteger(figure)} against ${formatInteger(against)}${detail}`
      findings.push({ reference, subject: `${name}: ${rule}`, evidence })
    }
    if (ours.failed > 0) report('failed requests', ours.failed, 0, ` (${ours.firstError})`)
    if (ours.longestWaitMs > Math.max(waitMsMin, waitFactor * theirs.longestWaitMs)) {
      report('longest wait', ours.longestWaitMs, theirs.longestWaitMs, ' ms')
    }
    const isSlower = theirs.completed >= completedMin && ours.completed < throughputShareMin * theirs.completed
    if (reference === 'previous' && isSlower) report('throughput', ours.completed, theirs.completed, ' operations')
  }
  return findings
}

/**
 * Runs a situation on all three servers, and returns the findings that a second run confirms. The second run has the
 * opposite order, so that a machine that is speeding up or slowing down cannot cause the same finding twice.
 */
export async function confirmedFindings(run: (role: Role) => Promise<Outcome>): Promise<Finding[]> {
  const build = await run('build')
  const suspected: Finding[] = []
  for (const reference of ['previous', 'etcd'] as const)
    suspected.push(...judge(build, await run(reference), reference))
  if (suspected.length === 0) return []

  const others = new Map<Reference, Outcome>()
  for (const { reference } of suspected.toReversed()) {
    if (!others.has(reference)) others.set(reference, await run(reference))
  }
  const buildAgain = await run('build')
  const repeated = [...others].flatMap(([reference, other]) => judge(buildAgain, other, reference))
  return suspected.flatMap((first) =>
    repeated
      .filter(({ reference, subject }) => reference === first.reference && subject === first.subject)
      .map(({ evidence }) => ({ ...first, evidence: `${first.evidence}, then ${evidence}` })),
  )
}
