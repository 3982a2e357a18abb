/** The license texts that must accompany a bundle. */
import { readdirSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'

/** Concatenates the license texts of the packages that the bundled files belong to. */
export function licensesOf(root: string, files: readonly string[]): string {
  const folders = new Set(files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file) ?? []))
  const texts = [...folders].sort().map((folder) => {
    const { name, version } = JSON.parse(readFileSync(resolve(root, folder, 'package.json'), 'utf8'))
    const license = readdirSync(resolve(root, folder)).find((file) => /^licen[cs]e\b/i.test(file))
    if (license === undefined) throw new Error(`cannot bundle ${name}: it has no license file`)
    return `${name} ${version}\n\n${readFileSync(resolve(root, folder, license), 'utf8').trim()}\n`
  })
  return texts.join(`\n${'-'.repeat(80)}\n\n`)
}
