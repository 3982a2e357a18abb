import type { Bytes } from '../../../../operations/key-files/bytes.ts'
import { KeyText } from './parts.tsx'

/** Deeper levels are shown together as the last item. */
const levelsMax = 32

/** A path in which each parent folder is a link. */
export function Breadcrumbs({ path, to }: { path: Bytes; to: (prefix: Bytes) => string }) {
  if (path === '') return <>All keys</>
  const folders = path
    .slice(0, -1)
    .split('/')
    .slice(0, -1)
    .slice(0, levelsMax)
    .map((name) => `${name}/`)
  return (
    <span class="breadcrumbs">
      <a href={to('')}>All keys</a>
      {folders.map((folder, i) => (
        <a key={i} href={to(folders.slice(0, i + 1).join(''))}>
          <KeyText bytes={folder} />
        </a>
      ))}
      <KeyText bytes={path.slice(folders.join('').length)} />
    </span>
  )
}
