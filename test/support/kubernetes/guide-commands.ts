/** The examples of the Kubernetes guides, which the nightly tests run as they are written. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'

const guides = new URL('../../../docs/guides/', import.meta.url)

/** Each section works on the release that the earlier ones leave, so the backup runs with TLS and a login. */
const sectionOrder = [
  'Install',
  'Connect a client',
  'Scale',
  'Replace a compromised CA',
  'Switching TLS on or off',
  'Authentication',
  'Back up to a volume',
  'Monitoring',
  'Network access',
]

/** The commands of all `sh` blocks in `docs/guides/kubernetes*.md`. Throws if a section has no place in the order. */
export function kubernetesGuideCommands(): string[] {
  const sections = readdirSync(guides)
    .filter((name) => /^kubernetes.*\.md$/.test(name))
    .flatMap((name) => readFileSync(new URL(name, guides), 'utf8').split(/^## /m))
    .map((text) => ({
      heading: text.slice(0, text.indexOf('\n')),
      blocks: text.match(/(?<=```sh\n)[^`]+(?=\n```)/g) ?? [],
    }))
    .filter(({ blocks }) => blocks.length > 0)
    .toSorted((a, b) => sectionOrder.indexOf(a.heading) - sectionOrder.indexOf(b.heading))
  assert.deepEqual(
    sections.map(({ heading }) => heading),
    sectionOrder,
  )
  return sections.flatMap(({ blocks }) => blocks).flatMap((block) => block.split(/(?<!\\)\n/))
}

/** The commands of the README's section on Kubernetes. */
export function readmeKubernetesCommands(): string[] {
  const sections = readFileSync(new URL('../../README.md', guides), 'utf8').split(/^## /m)
  const section = sections.find((text) => text.startsWith('On Kubernetes\n')) ?? assert.fail('no such section')
  return (section.match(/(?<=```sh\n)[^`]+(?=\n```)/g) ?? []).flatMap((block) => block.split(/(?<!\\)\n/))
}

type GuideStep = { readonly command: string } | { readonly yaml: string }

export function backupGuideSections(): Map<string, GuideStep[]> {
  return guideSections('kubernetes-backup.md')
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
