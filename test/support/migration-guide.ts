/** The examples of the migration guides, which tests run as they are written. */
import { readFileSync } from 'node:fs'

/** The code blocks of the section with this second-level heading, in a page of `docs/guides`. */
export function migrationExamples(page: string, heading: string): string[] {
  const guide = readFileSync(new URL(`../../docs/guides/${page}`, import.meta.url), 'utf8')
  const section = guide.split(/^## /m).find((text) => text.startsWith(`${heading}\n`))
  if (section === undefined) throw new Error(`${page} has no section "${heading}"`)
  return [...section.matchAll(/```\w+\n(.*?)```/gs)].map(([, block = '']) => block)
}
