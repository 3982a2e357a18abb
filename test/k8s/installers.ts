/** The two ways in which teams change a release: with Helm, and by applying rendered manifests as Flux and Argo CD do. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { chartFolder, type Manifest, parseManifests } from '../support/kubernetes/chart.ts'
import { asFlags, type ChartRelease } from './chart-release.ts'

export interface Installer {
  /** Adds these settings to the current ones. */
  upgrade(...settings: readonly string[]): Promise<unknown>
  /** Returns to the first revision. */
  undo(): Promise<unknown>
}

type Install = (release: ChartRelease, directory: string, settings: readonly string[]) => Promise<Installer>

export const installWithHelm: Install = async (release, _directory, settings) => {
  await release.install(...settings)
  return { upgrade: (...more) => release.upgrade(...more), undo: () => release.plane.helm('rollback', 'keelson', '1') }
}

export const installWithManifests: Install = async ({ plane }, directory, first) => {
  const file = join(directory, 'manifests.yaml')
  const nameOf = ({ kind, metadata }: Manifest): string => `${kind}/${metadata.name}`
  let current = first
  let applied: string[] = []
  const apply = async (settings: readonly string[]): Promise<void> => {
    const text = await plane.helm('template', 'keelson', chartFolder, '--skip-tests', ...asFlags(settings))
    await writeFile(file, text)
    await plane.kubectl('apply', '--server-side', '--force-conflicts', '--filename', file)
    // The chart's annotations keep these tools from pruning a claim.
    const names = parseManifests(text)
      .filter(({ kind }) => kind !== 'PersistentVolumeClaim')
      .map(nameOf)
    const dropped = applied.filter((name) => !names.includes(name))
    if (dropped.length > 0) await plane.kubectl('delete', ...dropped)
    applied = names
    current = settings
  }
  await apply(first)
  return { upgrade: (...more) => apply([...current, ...more]), undo: () => apply(first) }
}
