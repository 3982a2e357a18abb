/** The examples of the Kubernetes guides, which the nightly tests run as they are written. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'

const guides = new URL('../../../docs/guides/', import.meta.url)

/** The sections whose `sh` blocks run on one release. Each works on the release that the earlier ones leave. */
const sectionOrder: readonly (readonly [page: string, heading: string])[] = [
  ['kubernetes.md', 'Install'],
  ['kubernetes.md', 'Connect a client'],
  ['kubernetes.md', 'Scale'],
  ['kubernetes-certificates.md', 'Replace a CA'],
  ['kubernetes-certificates.md', 'Turn TLS on or off'],
  ['access.md', 'Turn authentication on'],
  // The backup runs with TLS and a login.
  ['backup.md', 'Back up to a volume'],
  // The monitors scrape a release with TLS.
  ['monitoring.md', 'On Kubernetes'],
  // A load balancer needs TLS and authentication.
  ['kubernetes-production.md', 'Network access'],
]

const readGuide = (page: string): string => readFileSync(new URL(page, guides), 'utf8')

function listShellCommands(text: string): string[] {
  return (text.match(/(?<=```sh\n)[^`]+(?=\n```)/g) ?? []).flatMap((block) => block.split(/(?<!\\)\n/))
}

/** The text under a heading of any level below the title, with its subsections. */
function readSection(page: string, heading: string): string {
  const text = readGuide(page)
  const start = new RegExp(`^(##+) ${RegExp.escape(heading)}\n`, 'm').exec(text) ?? assert.fail(`${page}: ${heading}`)
  const [section = ''] = text.slice(start.index + start[0].length).split(new RegExp(`^#{2,${start[1]?.length}} `, 'm'))
  return section
}

/** The commands of `sectionOrder`. Throws if an `sh` block in `docs/guides/kubernetes*.md` is in none of its sections. */
export function kubernetesGuideCommands(): string[] {
  const commands = sectionOrder.flatMap(([page, heading]) => {
    const found = listShellCommands(readSection(page, heading))
    assert.notDeepEqual(found, [], `${page} has no commands under ${heading}`)
    return found
  })
  const documented = readdirSync(guides)
    .filter((page) => /^kubernetes.*\.md$/.test(page))
    .flatMap((page) => listShellCommands(readGuide(page)))
  assert.deepEqual(
    documented.filter((command) => !commands.includes(command)),
    [],
  )
  return commands
}

/** The commands of the README's section on Kubernetes. */
export function readmeKubernetesCommands(): string[] {
  const sections = readFileSync(new URL('../../README.md', guides), 'utf8').split(/^## /m)
  const section = sections.find((text) => text.startsWith('On Kubernetes\n')) ?? assert.fail('no such section')
  return listShellCommands(section)
}

type GuideStep = { readonly command: string } | { readonly yaml: string }

/** The steps for Kubernetes in the guides to backups, reverts and restores, which also have steps for servers. */
export function backupGuideSections(): Map<string, GuideStep[]> {
  const usesKubernetes = (step: GuideStep): boolean => 'command' in step && /^(helm|kubectl) /.test(step.command)
  // Where a command of a server continues on a second line, that line is indented.
  const usesServers = (step: GuideStep): boolean => 'command' in step && /^(keelson| )/.test(step.command)
  const sections = [...guideSections('backup.md', 'undo.md', 'restore.md')]
  return new Map(
    sections
      .filter(([, steps]) => steps.some(usesKubernetes))
      .map(([heading, steps]) => [heading, steps.filter((step) => !usesServers(step))]),
  )
}

/** The commands and the files of values in these guides, by heading. */
export function guideSections(...names: readonly string[]): Map<string, GuideStep[]> {
  const toSteps = ([, language, block = '']: RegExpMatchArray): GuideStep[] => {
    if (language === 'yaml') return [{ yaml: block }]
    return (block.match(language === 'sh' ? /.+/g : /(?<=^\$ )(?:.*\\\n)*.+/gm) ?? []).map((command) => ({ command }))
  }
  const sections = names
    .flatMap((name) => readFileSync(new URL(name, guides), 'utf8').split(/^## /m))
    .map(
      (text) =>
        [text.slice(0, text.indexOf('\n')), [...text.matchAll(/```(\w+)\n([^`]+)```/g)].flatMap(toSteps)] as const,
    )
  return new Map(sections.filter(([, steps]) => steps.length > 0))
}
