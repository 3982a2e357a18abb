/** The findings of `keelsonctl doctor`. Problems are always visible, while notes and passed checks are collapsed. */
import type { ClusterFinding, ClusterMember, ClusterUpdate } from '../../messages.ts'
import { buildPageUrl } from '../formats/page-url.ts'
import { formatQuantity } from '../formats/units.ts'
import { session } from '../server/requests.ts'
import { TextWithCommands } from '../ui/commands.tsx'
import { Notice, type Tone } from '../ui/parts.tsx'

function sentenceOf({ member, finding }: ClusterFinding): string {
  return member === undefined ? finding : `${member} ${finding}`
}

/** Links to the screen that shows the cause of a finding, if that is not the member's page. */
function NextStep({ check, finding, advice = '' }: ClusterFinding) {
  const weight = <a href={buildPageUrl('weight')}>Find the largest prefixes and their writers</a>
  if (finding.startsWith('NOSPACE')) {
    return (
      <>
        {weight} · <a href={buildPageUrl('operate')}>Compact or disarm under Operate</a>
      </>
    )
  }
  if (check === 'quota' || check === 'memory') return weight
  const isLoad = check === 'cpu' || check === 'overload' || (check === 'disk' && advice.includes('keelsonctl clients'))
  return isLoad && session().admin ? <a href={buildPageUrl('clients')}>Find the heaviest client</a> : null
}

function ReplaceHint({ finding, members }: { finding: ClusterFinding; members: readonly ClusterMember[] }) {
  const member = members.find(({ name, isReplaceable }) => name === finding.member && isReplaceable)
  if (finding.check !== 'members' || member === undefined || !session().admin || session().readOnly) return null
  return (
    <p>
      In the console, the button “Replace” on <a href={buildPageUrl('cluster', member.id)}>the member's page</a> takes
      you through the replacement.
    </p>
  )
}

/** Groups findings with the same advice into one notice. */
function notices(findings: readonly ClusterFinding[], tone: Tone, members: readonly ClusterMember[]) {
  return [...new Set(findings.map(({ advice }) => advice))].map((advice) => {
    const group = findings.filter((one) => one.advice === advice)
    return (
      <Notice key={advice} tone={tone}>
        {group.map((one, i) => {
          const member = members.find(({ name }) => name === one.member)
          return (
            <p key={i}>
              <span class="unseen">{one.severity}: </span>
              <b>
                {member ? <a href={buildPageUrl('cluster', member.id)}>{member.name}</a> : one.member}
                {one.member !== undefined && ' '}
                {one.finding}
              </b>
            </p>
          )
        })}
        {advice && (
          <p>
            What to do: <TextWithCommands text={advice} />
          </p>
        )}
        {group.map((one, i) => (
          <ReplaceHint key={i} finding={one} members={members} />
        ))}
        {group[0] && <NextStep {...group[0]} />}
      </Notice>
    )
  })
}

export function isProblem({ severity }: ClusterFinding): boolean {
  return severity === 'critical' || severity === 'warning'
}

/** @param linked the members whose names link to their pages */
export function Problems({
  findings,
  linked = [],
}: {
  findings: readonly ClusterFinding[]
  linked?: readonly ClusterMember[]
}) {
  const all = (severity: ClusterFinding['severity']) => findings.filter((one) => one.severity === severity)
  return (
    <>
      {notices(all('critical'), 'bad', linked)}
      {notices(all('warning'), 'warn', linked)}
    </>
  )
}

export function Findings({ findings, members }: ClusterUpdate) {
  const all = (severity: ClusterFinding['severity']) => findings.filter((one) => one.severity === severity)
  const passed = all('ok')
  const notes = all('note')
  return (
    <section class="findings" aria-label="Findings">
      <Problems findings={findings} linked={members} />
      <Notice tone={passed.length + notes.length === findings.length ? 'good' : 'plain'}>
        <details>
          <summary>
            {formatQuantity(passed.length, 'check')} passed
            {notes.length > 0 && `, ${formatQuantity(notes.length, 'note')}`}
          </summary>
          {[...notes, ...passed].map((one, i) => (
            <p key={i}>
              <b>{one.check}</b>: {sentenceOf(one)}
              {one.advice && <TextWithCommands text={`; ${one.advice}`} />}
            </p>
          ))}
        </details>
      </Notice>
    </section>
  )
}
