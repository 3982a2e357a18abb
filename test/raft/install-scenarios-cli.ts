/** `npm run tools -- raft-scenarios`: copies the scenario files from the Go module of etcd's Raft library into the tool cache. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { cachedScenarios, etcdModule } from '../support/etcd-scenarios.ts'
import { installOnce } from '../support/install.ts'
import { commandOutput } from '../support/run-command.ts'
import { scenarioFiles } from './run-stanzas.ts'

const directories = { interaction: 'testdata', confchange: 'confchange/testdata', quorum: 'quorum/testdata' }

const download = await commandOutput('go', ['mod', 'download', '-json', 'go.etcd.io/raft/v3'], { cwd: etcdModule })
const { Dir: library } = JSON.parse(download) as { readonly Dir: string }

installOnce(cachedScenarios, () => {
  for (const [kind, directory] of Object.entries(directories)) {
    mkdirSync(join(cachedScenarios, kind), { recursive: true })
    for (const path of scenarioFiles(join(library, directory)))
      writeFileSync(join(cachedScenarios, kind, basename(path)), readFileSync(path))
  }
  return true
})
