/** `npm run generate -- docs`: writes the reference pages and the Grafana dashboard. Tests fail if they are out of date. */
import { readFileSync, writeFileSync } from 'node:fs'
import { metricsPage, metricsPagePath } from '../src/platform/telemetry/metrics-page.ts'
import { configurationPage } from '../src/server/config/configuration-page.ts'
import { referencePage } from '../src/tools/keelsonctl/help/reference-page.ts'
import { program } from '../src/tools/keelsonctl/program.ts'
import { loadCommands } from '../src/tools/keelsonctl/shared/lazy-program.ts'
import { withAlertSections } from './alert-sections.ts'
import { benchmarkPage } from './benchmark-page.ts'
import { bitnamiValuesPage } from './bitnami-values-page.ts'
import { bitnamiVariablesPage } from './bitnami-variables-page.ts'
import { clientApiPage } from './client-api-page.ts'
import { dataDirectoryPage } from './data-directory-page.ts'
import { doctorPage } from './doctor-page.ts'
import { errorsPage } from './errors-page.ts'
import { withExitCodes } from './exit-codes-table.ts'
import { dashboardPath, dashboardText } from './grafana/write-dashboard.ts'
import { ignoredPage } from './ignored-page.ts'
import { inputLimitsPage } from './input-limits-page.ts'
import { kubernetesPage } from './kubernetes-page.ts'
import { memberStatesPage } from './member-states-page.ts'
import { programsPage } from './programs-page.ts'

const reference = new URL('../docs/reference/', import.meta.url)

writeFileSync(new URL('client-api.md', reference), clientApiPage())
writeFileSync(new URL('configuration.md', reference), configurationPage())
writeFileSync(new URL('keelsonctl-reference.md', reference), referencePage(await loadCommands(program)))
writeFileSync(new URL('kubernetes.md', reference), kubernetesPage())
writeFileSync(new URL('input-limits.md', reference), inputLimitsPage())
writeFileSync(new URL('benchmark-results.md', reference), benchmarkPage())
writeFileSync(new URL('errors.md', reference), errorsPage())
writeFileSync(new URL('ignored.md', reference), ignoredPage())
writeFileSync(new URL('bitnami-values.md', reference), bitnamiValuesPage())
writeFileSync(new URL('programs.md', reference), await programsPage())
writeFileSync(new URL('doctor.md', reference), doctorPage())
writeFileSync(new URL('bitnami-variables.md', reference), bitnamiVariablesPage())
writeFileSync(new URL('data-directory.md', reference), dataDirectoryPage())
const operationsPage = new URL('../guides/operations.md', reference)
writeFileSync(operationsPage, withExitCodes(readFileSync(operationsPage, 'utf8')))
writeFileSync(new URL('member-states.md', reference), memberStatesPage())
const runbooksPage = new URL('../runbooks.md', reference)
writeFileSync(runbooksPage, withAlertSections(readFileSync(runbooksPage, 'utf8')))
writeFileSync(metricsPagePath, metricsPage())
writeFileSync(dashboardPath, dashboardText())
