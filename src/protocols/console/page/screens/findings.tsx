/** The findings of `keelsonctl doctor`. Problems are always visible, while notes and passed checks are collapsed. */
import type { ClusterFinding } from '../../messages.ts'
import { formatQuantity } from '../formats/units.ts'
import { Notice, type Tone } from '../ui/parts.tsx'

function sentenceOf({ member, finding }: ClusterFinding): string {
  return member === undefined ? finding : `${member} ${finding}`
}

/** Groups findings with the same advice into one notice. */
function notices(findings: readonly ClusterFinding[], tone: Tone) {
  return [...new Set(findings.map(({ advice }) => advice))].map((advice) => (
    <Notice key={advice} tone={tone}>
      {findings
        .filter((one) => one.advice === advice)
        .map((one, i) => (
          <p key={i}>
            <span class="unseen">{one.severity}: </span>
            <b>{sentenceOf(one)}</b>
          </p>
        ))}
      {advice && <p>What to do: {advice}</p>}
    </Notice>
  ))
}

export function Findings({ findings }: { findings: readonly ClusterFinding[] }) {
  const all = (severity: ClusterFinding['severity']) => findings.filter((one) => one.severity === severity)
  const [passed, notes] = [all('ok'), all('note')]
  return (
    <section class="findings" aria-label="Findings">
      {notices(all('critical'), 'bad')}
      {notices(all('warning'), 'warn')}
      <Notice tone={passed.length + notes.length === findings.length ? 'good' : 'plain'}>
        <details>
          <summary>
            {formatQuantity(passed.length, 'check')} passed
            {notes.length > 0 && `, ${formatQuantity(notes.length, 'note')}`}
          </summary>
          {[...notes, ...passed].map((one, i) => (
            <p key={i}>
              <b>{one.check}</b>: {sentenceOf(one)}
              {one.advice && `; ${one.advice}`}
            </p>
          ))}
        </details>
      </Notice>
    </section>
  )
}
