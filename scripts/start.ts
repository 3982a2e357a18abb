/**
 * `npm start`: runs one local member with its data in ./keelson-data and prints some commands to try. Options are
 * passed to keelson unchanged: `npm start -- --listen-client-urls=... --advertise-client-urls=...`.
 */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { whenNpmIsGone } from './end-with-npm.ts'
import { serverEnvironment } from './server-environment.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const given = process.argv.slice(2)
const has = (name: string) => given.some((word) => word.replace(/^--?/, '').split('=')[0] === name)
const fromFile = has('config-file') || process.env['ETCD_CONFIG_FILE'] || process.env['KEELSON_CONFIG_FILE']
const set = (name: string) =>
  has(name) || ['ETCD_', 'KEELSON_'].some((p) => process.env[p + name.toUpperCase().replaceAll('-', '_')])
const defaults: string[] = []
if (!fromFile && !set('data-dir')) defaults.push('--data-dir=keelson-data')
if (!fromFile && !set('log-format')) defaults.push('--log-format=text')

const child = spawn(process.execPath, [join(root, 'dist', 'cli', 'keelson.js'), ...defaults, ...given], {
  stdio: ['inherit', 'inherit', 'pipe'],
  env: serverEnvironment(),
})
child.stderr.pipe(process.stderr)

let address = ''
const lines = createInterface({ input: child.stderr })
lines.on('line', async (line) => {
  address ||= / INFO {2}now serving client .* bound=([^\s"]+)/.exec(line)?.[1] ?? ''
  // This is the last startup line, so a hint printed after it stays on the screen. Machine-readable logs get no hint.
  if (address === '' || !line.includes('serving client traffic')) return
  lines.removeAllListeners('line')
  if (line.includes('insecurely')) process.stderr.write(await firstSteps())
})

async function firstSteps(): Promise<string> {
  const here = address.replace(/^(localhost|0\.0\.0\.0|\[::\]):/, '127.0.0.1:')
  const endpoints = here === '127.0.0.1:2379' ? '' : ` --endpoints ${here}`
  const data = defaults.includes('--data-dir=keelson-data') ? ', its data is in ./keelson-data' : ''
  // Whether the member has a console depends on several flags, so ask it.
  const hasConsole = await fetch(`http://${here}/ui`).then(
    async (response) => (await response.text()).includes('<title>Keelson'),
    () => false,
  )
  const web = hasConsole ? `\n  The web console is at http://${here}/ui` : ''
  // Show the path, because in another directory `npx keelsonctl` would fetch a package of that name from the registry.
  return `
  Keelson serves http://${here}${data}. In another terminal:

    node ${join(root, 'dist', 'cli', 'keelsonctl.js')}${endpoints} put greeting hello
    etcdctl${endpoints} get greeting
    curl http://${here}/health
${web}
  Any client of etcd works. Ctrl-C stops it. \`npm start -- --help\` lists all options.

`
}

whenNpmIsGone(() => child.kill('SIGTERM'))
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal))
process.on('SIGHUP', () => child.kill('SIGTERM'))
child.on('exit', (code, signal) => {
  if (signal !== null) process.removeAllListeners(signal)
  if (signal !== null) process.kill(process.pid, signal)
  else process.exit(code ?? 1)
})
