/** Helm prints the chart's notes only on an install, so tests render them as a manifest. */
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { at, chartFolder, parseManifests, template, valuesFiles } from '../support/kubernetes/chart.ts'

type NotesRenderer = (set: string, options?: { values?: string; apiVersions?: readonly string[] }) => Promise<string>

/** Copies the chart into the empty directory `folder`. */
export function notesRenderer(folder: string): NotesRenderer {
  cpSync(chartFolder, folder, { recursive: true })
  const body =
    'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: notes }\ndata:\n  notes: {{ include "keelson.notes" . | toJson }}\n'
  writeFileSync(join(folder, 'templates/notes.yaml'), body)
  return async (set, { values = valuesFiles().get('default') ?? '', apiVersions = [] } = {}) => {
    const manifests = parseManifests(await template(values, { chart: folder, set, apiVersions }))
    const found = manifests.find(({ metadata }) => metadata.name === 'notes')
    return at(found, 'data', 'notes')
  }
}
