/** The command line of `npm run release`. */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { release } from './release.ts'

const usage = `usage: npm run release -- TAG --registry HOST/PATH [--out DIR] [--no-image]

Builds the images (amd64 and arm64), the chart and the npm packages of a tag into DIR (release/TAG).
DIR/publish.sh publishes them. Needs git, Helm, Debian 12's g++-aarch64-linux-gnu, and Docker with emulation (QEMU).
The variables HELM and BUILDER name other programs: BUILDER=podman.`

function tell(line: string): void {
  process.stdout.write(`${line}\n`)
}

function main(): void {
  const {
    values,
    positionals: [tag, ...surplus],
  } = parseArgs({
    allowPositionals: true,
    options: {
      registry: { type: 'string' },
      out: { type: 'string' },
      'no-image': { type: 'boolean' },
      help: { type: 'boolean' },
    },
  })
  if (values.help) {
    tell(usage)
    return
  }
  if (tag === undefined || surplus.length > 0 || values.registry === undefined)
    throw new Error(`specify one tag and a registry\n${usage}`)
  const out = resolve(values.out ?? `release/${tag}`)
  const builder = values['no-image'] ? undefined : process.env['BUILDER'] || 'docker'
  release({ repository: '.', tag, out, registry: values.registry, helm: process.env['HELM'] || 'helm', builder, tell })
  tell(`done; to publish: ${out}/publish.sh`)
}

try {
  main()
} catch (error) {
  process.stderr.write(`release: ${error instanceof Error ? error.message : String(error)}\n`)
  process.exitCode = 1
}
