import type { ClusterMember } from '../../messages.ts'
import { memberName } from '../server/cluster.ts'
import { InlineCommand } from '../ui/commands.tsx'
import { Heading } from '../ui/parts.tsx'

function ConsoleLink({ member }: { member: ClusterMember }) {
  const url = member.clientUrls.find((each) => /^https?:\/\//.test(each))
  return (
    <li>
      {memberName(member)} {url && <a href={`${url}/ui/`}>{url}/ui/</a>}
    </li>
  )
}

/** Replaces the screens once the member that serves them has left the cluster, about which it then knows nothing. */
export function RemovedMember({ others }: { others: readonly ClusterMember[] }) {
  return (
    <main class="stack removed">
      <Heading
        title="This member has been removed"
        about="The member that served this page no longer belongs to the cluster. Open the console of another member."
      />
      <ul>
        {others.map((member) => (
          <ConsoleLink key={member.id} member={member} />
        ))}
      </ul>
      <p class="muted">
        With <InlineCommand text="keelsonctl console" />, this page continues by itself if the command has the endpoint
        of another member.
      </p>
    </main>
  )
}
