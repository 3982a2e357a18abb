/** Decides where clients are worse off on one server than on another. README.md explains the tolerances. */
import {
  callDeadlineMs,
  callIntervalMs,
  type Experience,
  findExperience,
  lossesOf,
  type Outcome,
  recoveryMs,
  states,
} from './outcome.ts'
import type { Situation } from './situations.ts'

export interface Finding extends Pick<Experience, 'client' | 'connection'> {
  /** The same in every run that has the finding. */
  readonly topic: string
  readonly detail: string
}

const strayCalls = 2
const extraFailuresShare = 0.2
/** gRPC's longest pause between two connection attempts, as a share of the time for which they have failed. */
const backoffShare = 0.8
/** A member's start adds about this much to its downtime. */
const memberStartMs = 2000
/** From this time into a fault of one member, the Go client must use the others. */
const goDetectionMs = 10_000

/** The latest run of a server in a situation, and its repeat if it has one. */
export function latestRuns(outcomes: readonly Outcome[], server: string, { fault, seconds }: Situation): Outcome[] {
  const runs = outcomes.filter((run) => run.server === server && run.fault === fault.name && run.seconds === seconds)
  return runs.slice(runs.at(-1)?.isRepeat ? -2 : -1)
}

/** The findings that every run has against every run of the reference. */
export function worseThan(situation: Situation, runs: readonly Outcome[], references: readonly Outcome[]): Finding[] {
  const compareRuns = (run: Outcome, reference: Outcome): Finding[] =>
    run.experiences.flatMap((ours) => {
      const theirs = findExperience(reference, ours)
      return theirs === undefined ? [] : [...compareFates(ours, theirs), ...compareCalls(situation, ours, theirs)]
    })
  return commonFindings(runs.flatMap((run) => references.map((reference) => compareRuns(run, reference))))
}

export function brokenRequirements(
  situation: Situation,
  runs: readonly Outcome[],
  etcd: readonly Outcome[],
): Finding[] {
  return [...worseThan(situation, runs, etcd), ...commonFindings(runs.map((run) => lateGoFailures(situation, run)))]
}

function commonFindings([first = [], ...others]: readonly Finding[][]): Finding[] {
  const identify = ({ client, connection, topic }: Finding): string => `${client} ${connection} ${topic}`
  return first.filter((found) => others.every((findings) => findings.map(identify).includes(identify(found))))
}

function finding({ client, connection }: Experience, topic: string, detail: string): Finding {
  return { client, connection, topic, detail }
}

function compareFates(ours: Experience, theirs: Experience): Finding[] {
  return lossesOf(ours).flatMap(([name, { state, reason }]) => {
    const reference = theirs.fates[name]?.state
    if (reference === undefined || states.indexOf(state) <= states.indexOf(reference)) return []
    return finding(ours, name, `${state} instead of ${reference} (${reason})`)
  })
}

function compareCalls({ fault, seconds }: Situation, ours: Experience, theirs: Experience): Finding[] {
  const findings: Finding[] = []
  const downMs = fault.downShare === undefined ? 0 : fault.downShare * seconds * 1000 + memberStartMs
  const backoffMs = ours.connection === 'one' ? backoffShare * downMs : 0
  const failuresMax = (1 + extraFailuresShare) * theirs.failures.length + strayCalls + backoffMs / callIntervalMs
  if (ours.failures.length > failuresMax)
    findings.push(finding(ours, 'failed calls', `${ours.failures.length} instead of ${theirs.failures.length}`))
  const limitMs = recoveryMs(theirs) + callDeadlineMs + backoffMs
  if (ours.failures.filter(({ startMs }) => startMs >= limitMs).length > strayCalls)
    findings.push(finding(ours, 'recovery', `after ${recoveryMs(ours)} ms instead of ${recoveryMs(theirs)}`))
  return findings
}

function lateGoFailures({ fault, seconds }: Situation, { experiences, dropsMs }: Outcome): Finding[] {
  if (fault.affects !== 'one member' || seconds * 1000 <= goDetectionMs) return []
  return experiences.flatMap((ours) => {
    if (ours.client !== 'go' || ours.connection === 'one') return []
    const limitMs = Math.max(
      goDetectionMs,
      ours.connection === 'service' ? (dropsMs.find((atMs) => atMs >= 0) ?? 0) : 0,
    )
    const late = ours.failures.filter(({ startMs }) => startMs >= limitMs)
    const [first] = late
    if (first === undefined) return []
    return finding(
      ours,
      'late failures',
      `${late.length}, first a ${first.kind} at ${first.startMs} ms (${first.error})`,
    )
  })
}
