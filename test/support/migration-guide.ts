/** The examples of the migration guide, which tests run as they are written. */
import { readFileSync } from 'node:fs'

/** The code blocks of the section with this second-level heading. */
export function migrationExamples(heading: string): string[] {
  const guide = readFileSync(new URL('../../docs/guides/migration.md', import.meta.url), 'utf8')
  const section = guide.split(/^## /m).find((text) => text.startsWith(`${heading}\n`))
  if (section === undefined) throw new Error(`the migration guide has no section "${heading}"`)
  return [...section.matchAll(/```\w+\n(.*?)```/gs)].map(([, block = '']) => block)
}
