/** Names that the runner and the scenarios share. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { projectRoot } from '../../support/installation.ts'

const { version } = JSON.parse(readFileSync(join(projectRoot, 'package.json'), 'utf8')) as { version: string }

/** What the chart's default image resolves to. */
export const chartImage = `docker.io/library/keelson:${version}`
/** What `keelson` in compose.yaml and the installation guide resolves to. */
export const dockerImage = 'docker.io/library/keelson:latest'
export const systemdImage = 'localhost/systemd:local'

export const script = (name: string): string => join(projectRoot, `test/containers/scripts/${name}.sh`)
