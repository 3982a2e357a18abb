/**
 * `npm run generate -- chart`: writes the files that derive from the chart: its README and value names, its copies of the alert rules and dashboards,
 * `deploy/manifests`, and the golden files of the tests. Review the diff before you commit it.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as chart from '../test/support/kubernetes/chart.ts'

writeFileSync(chart.readmeFile, chart.readme())
writeFileSync(chart.valueNamesFile, chart.valueNames())
for (const { to, wanted, there } of chart.copies()) {
  for (const name of there.keys()) rmSync(join(to, name))
  if (wanted.size > 0) mkdirSync(to, { recursive: true })
  for (const [name, text] of wanted) writeFileSync(join(to, name), text)
}
mkdirSync(chart.goldenFolder, { recursive: true })
mkdirSync(dirname(chart.manifestsFile), { recursive: true })
for (const [name, file] of chart.valuesFiles()) {
  const rendered = await chart.template(file)
  if (name === 'manifests') writeFileSync(chart.manifestsFile, chart.manifests(rendered))
  else writeFileSync(join(chart.goldenFolder, `${name}.yaml`), chart.golden(rendered))
}
