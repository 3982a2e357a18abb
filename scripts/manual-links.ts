/** Turns the paths into the manual that the product prints, such as `docs/runbooks.md#slow-disk`, into Markdown links. */
import { posix } from 'node:path'

const properNames = ['CA', 'cert-manager', 'CORRUPT', 'Kubernetes', 'Raft', 'TLS']

/** The heading that has this anchor: `tls-files-unusable` becomes "TLS files unusable". */
export function toHeading(anchor: string): string {
  const text = properNames.reduce(
    (words, name) => words.replace(new RegExp(`\\b${name.replace('-', ' ')}\\b`, 'i'), name),
    anchor.replaceAll('-', ' '),
  )
  return text.replace(/^./, (letter) => letter.toUpperCase())
}

/** @param page the path of the page that will contain the text, from the root of the repository */
export function linkManualPaths(text: string, page: string): string {
  return text.replaceAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g, (_match, path: string, anchor: string | undefined) => {
    const file = path === page ? '' : posix.relative(posix.dirname(page), path)
    return anchor === undefined
      ? `[${toHeading(posix.basename(path, '.md'))}](${file})`
      : `[${toHeading(anchor)}](${file}#${anchor})`
  })
}
