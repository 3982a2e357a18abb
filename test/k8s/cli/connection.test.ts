/** How the plugin reaches the API server, with the real kubectl and a real member behind a fake API server. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import type { TLSSocket } from 'node:tls'
import { withDeadline } from '../../support/deadline.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { leaf, pairOf } from '../../support/issue-certificate.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { root } from '../../support/kubernetes/chart.ts'
import { programsFolder } from '../../support/kubernetes/control-plane.ts'
import {
  clusterCaPem,
  FakeApiServer,
  issueCertificate,
  privateHost,
  proxyLogin,
  startProxy,
} from '../../support/kubernetes/fake-api-server.ts'
import { LoggedProcess } from '../../support/logged-process.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { commandOutput, runCommand } from '../../support/run-command.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { Terminal } from '../../support/terminal.ts'

const kubectl = join(programsFolder(), 'kubectl')
const skip = !existsSync(kubectl) && `${kubectl} is missing: npm run suite -- kubernetes --build`
const variant = { skip: skip || fullFormOnly }
const plugin = [process.execPath, join(root, 'dist/cli/kubectl-keelson.js')] as const
const execVersion = 'client.authentication.k8s.io/v1'

const dataDir = testDirectory({ after })
let member: KeelsonProcess | undefined
before(async () => {
  if (!skip) member = await KeelsonProcess.start({ dataDir })
})
after(() => member?.kill())

/** The server is reached directly, through a proxy, or from a machine without kubectl. */
type Route = 'kubectl' | 'no kubectl' | 'http' | 'https' | 'socks5'

async function setUp(t: TestContext, route: Route = 'kubectl') {
  const home = testDirectory(t)
  const api = await FakeApiServer.start(t, Number(member?.endpoint.split(':')[1]))
  const bin = join(home, 'bin')
  const tmp = join(home, 't')
  const kubeconfig = join(home, 'config')
  const ca = join(home, 'ca.crt')
  for (const directory of [bin, tmp]) mkdirSync(directory)
  if (route !== 'no kubectl') symlinkSync(kubectl, join(bin, 'kubectl'))
  writeFileSync(ca, clusterCaPem)
  const isProxied = route !== 'kubectl' && route !== 'no kubectl'
  const server = isProxied ? `https://${privateHost}` : `https://127.0.0.1:${api.port}`
  const env: Record<string, string> = {
    ...minimalEnv,
    PATH: bin,
    HOME: home,
    TMPDIR: tmp,
    KUBECONFIG: kubeconfig,
    SSL_CERT_FILE: ca,
    KEELSONCTL_COMMAND_TIMEOUT: '60s',
    ...(isProxied && { HTTPS_PROXY: `${route}://${proxyLogin}@127.0.0.1:${await startProxy(t, route, api.port)}` }),
  }
  const configure = (user: object = { token: 'sesame' }, cluster: object = {}): void => {
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': 'production',
      contexts: [{ name: 'production', context: { cluster: 'c', user: 'u', namespace: 'shop' } }],
      clusters: [{ name: 'c', cluster: { server: server + api.prefix, 'certificate-authority': ca, ...cluster } }],
      users: [{ name: 'u', user }],
    }
    writeFileSync(kubeconfig, JSON.stringify(config))
  }
  /** Configures a credential plugin. Its script may set `token`. */
  const logInWith = (script: string, status = '"token":"\'$token\'"'): void => {
    const print = `printf %s '{"apiVersion":"${execVersion}","kind":"ExecCredential","status":{${status}}}'`
    const args = ['-c', `echo >>"$HOME/logins"; token=sesame; ${script}; ${print}`]
    configure({ exec: { apiVersion: execVersion, command: '/bin/sh', args, interactiveMode: 'IfAvailable' } })
  }
  configure()
  const [node, program] = plugin
  return {
    api,
    env,
    home,
    tmp,
    kubeconfig,
    server,
    configure,
    logInWith,
    countLogins: () => readFileSync(join(home, 'logins'), 'utf8').length,
    run: (...words: string[]) => runCommand(node, [program, ...words], { env }),
    output: (...words: string[]) => commandOutput(node, [program, ...words], { env }),
  }
}

/** The running processes whose arguments or environment name this directory. */
function findProcesses(home: string): { readonly pid: number; readonly command: string }[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      const [command = '', variables = ''] = ['cmdline', 'environ'].map((name) =>
        readFileSync(`/proc/${pid}/${name}`, 'latin1'),
      )
      return /^\d+$/.test(pid) && `${command}${variables}`.includes(home) ? [{ pid: Number(pid), command }] : []
    } catch {
      // The entry is no process, or the process has exited.
      return []
    }
  })
}

for (const route of ['kubectl', 'http', 'no kubectl'] as const) {
  const options = route === 'http' ? { skip } : variant
  test(`a credential plugin prompts once for all members (${route})`, options, async (t) => {
    const { api, env, server, logInWith, countLogins } = await setUp(t, route)
    api.prefix = '/clusters/one'
    logInWith("printf 'Code: ' >&2; read token")
    const variables = Object.entries(env).map((pair) => pair.join('='))
    await using terminal = new Terminal('env', [...variables, ...plugin, 'endpoint', 'status'])
    await withDeadline('the prompt', terminal.until(/Code: /))
    terminal.type('sesame\n')
    assert.equal(await withDeadline('the command exits', terminal.exited), 0, terminal.shown)
    assert.match(terminal.shown, /^Code: sesame\r\n(?:http:\/\/keelson-\d.*\r\n){3}$/)
    assert.equal(countLogins(), 1)
    assert.deepEqual(new Set(api.requests.map(({ headers }) => `https://${headers.host}`)), new Set([server]))
  })
}

for (const route of ['socks5', 'https'] as const) {
  test(`a proxy in the kubeconfig carries calls and tunnels (${route})`, variant, async (t) => {
    const { env, configure, output } = await setUp(t, route)
    configure(undefined, { 'proxy-url': env['HTTPS_PROXY'] })
    env['HTTPS_PROXY'] = ''
    assert.equal(await output('put', 'a', 'b'), 'OK\n')
  })
}

for (const route of ['http', 'socks5'] as const) {
  test(`a proxy that rejects the login is named, and its password is not (${route})`, variant, async (t) => {
    const { env, run } = await setUp(t, route)
    env['HTTPS_PROXY'] = env['HTTPS_PROXY']?.replace(proxyLogin, 'me:wrong') ?? ''
    const { stderr } = await run('get', 'a')
    assert.match(
      stderr,
      /cannot connect through the proxy 127.0.0.1:\d+: (it responded with 407|Socks5 Authentication failed)/,
    )
    assert.doesNotMatch(stderr, /wrong/)
  })
}

for (const route of ['kubectl', 'http'] as const) {
  const options = route === 'kubectl' ? { skip } : variant
  test(`an expired OIDC token is refreshed in the kubeconfig (${route})`, options, async (t) => {
    const { api, home, server, kubeconfig, configure, output } = await setUp(t, route)
    const jwt = (exp: number): string => `e30.${Buffer.from(JSON.stringify({ exp })).toString('base64url')}.c2ln`
    const fresh = jwt(Math.floor(Date.now() / 1000) + 3600)
    api.admits = ({ headers }) => headers.authorization === `Bearer ${fresh}`
    api.intercept = ({ url = '' }, response) => {
      if (!url.startsWith('/issuer')) return false
      const body = {
        token_endpoint: `${server}/issuer/token`,
        access_token: 'a',
        id_token: fresh,
        refresh_token: 'next',
      }
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body))
      return true
    }
    const issuer = { 'idp-issuer-url': `${server}/issuer`, 'idp-certificate-authority': join(home, 'ca.crt') }
    const config = { ...issuer, 'client-id': 'kubectl', 'id-token': jwt(1), 'refresh-token': 'first' }
    configure({ 'auth-provider': { name: 'oidc', config } })
    assert.equal(await output('put', 'a', 'b'), 'OK\n')
    assert.match(readFileSync(kubeconfig, 'utf8'), /refresh-token: next/)
  })
}

for (const route of ['kubectl', 'socks5', 'no kubectl'] as const) {
  test(`impersonation and a throttled call work (${route})`, variant, async (t) => {
    const { api, configure, output } = await setUp(t, route)
    configure({ token: 'sesame', as: 'me', 'as-uid': '7', 'as-groups': ['a', 'b'], 'as-user-extra': { 'x/y': ['z'] } })
    api.intercept = (_, response) =>
      api.requests.length === 1 && !!response.writeHead(429, { 'retry-after': '0' }).end()
    assert.equal(await output('put', 'a', 'b'), 'OK\n')
    for (const { headersDistinct: headers } of api.requests) {
      const sent = ['user', 'uid', 'group', 'extra-x%2fy'].map((name) => headers[`impersonate-${name}`])
      assert.deepEqual(sent, [['me'], ['7'], ['a', 'b'], ['z']])
    }
  })

  test(
    `a credential plugin may return a certificate, and a missing one gives its hint (${route})`,
    variant,
    async (t) => {
      const { api, configure, logInWith, output, run } = await setUp(t, route)
      const { cert, key } = issueCertificate()
      api.admits = ({ socket }) => (socket as TLSSocket).getPeerX509Certificate()?.toString() === cert
      logInWith(':', JSON.stringify({ clientCertificateData: cert, clientKeyData: key }).slice(1, -1))
      assert.equal(await output('put', 'a', 'b'), 'OK\n')
      configure({
        exec: { apiVersion: execVersion, command: 'none', interactiveMode: 'Never', installHint: 'Ask Ada' },
      })
      assert.match((await run('get', 'a')).stderr, /^Error: no access to Kubernetes: .*Ask Ada/ms)
    },
  )
}

test("kubectl verifies a tunnel's certificate also if the kubeconfig names no CA", variant, async (t) => {
  const { api, configure, run } = await setUp(t)
  configure(undefined, { 'certificate-authority': undefined })
  api.intercept = () => {
    api.server.setSecureContext(pairOf([leaf()]))
    return false
  }
  assert.match((await run('get', 'a', '--dial-timeout=1s')).stderr, /certificate signed by unknown authority/)
  assert.deepEqual(
    api.requests.filter(({ url }) => url?.includes('portforward')),
    [],
  )
})

test('without kubectl the proxy variables do not apply, and a broken kubectl is only a warning', variant, async (t) => {
  const { api, env, home, configure, output, run } = await setUp(t, 'no kubectl')
  // This name for loopback is not exempt from proxies. The proxy would reject the missing login.
  configure(undefined, { server: `https://0.0.0.0:${api.port}`, 'tls-server-name': privateHost })
  env['HTTPS_PROXY'] = `127.0.0.1:${await startProxy(t, 'http', api.port)}`
  assert.equal(await output('put', 'a', 'b'), 'OK\n')
  env['NO_PROXY'] = '0.0.0.0/8'
  writeFileSync(join(home, 'bin/kubectl'), '#!/bin/sh\nexit 3', { mode: 0o755 })
  const stderr = 'Warning: kubectl proxy exited with code 3, so this command connects without it\n'
  assert.deepEqual(await run('put', 'a', 'b'), { status: 0, stdout: 'OK\n', stderr })
})

test('a user without credentials is not asked for any', variant, async (t) => {
  const { api, env, configure } = await setUp(t)
  api.admits = () => true
  configure({})
  const variables = Object.entries(env).map((pair) => pair.join('='))
  await using terminal = new Terminal('env', [...variables, ...plugin, 'put', 'a', 'b'])
  await withDeadline('the result', terminal.until(/^OK/m))
})

test('a TMPDIR that is too long for a socket, or missing, is not used', variant, async (t) => {
  const { env, tmp, run } = await setUp(t)
  mkdirSync(join(tmp, 'x'.repeat(100)))
  for (const name of ['x'.repeat(100), 'none']) {
    env['TMPDIR'] = join(tmp, name)
    assert.deepEqual(await run('put', 'a', 'b'), { status: 0, stdout: 'OK\n', stderr: '' })
  }
})

const volume = JSON.stringify({ freeBytes: 1, kept: [{ name: 'kept-1.1', bytes: 1 }] })

for (const route of ['kubectl', 'http'] as const) {
  const options = route === 'kubectl' ? { skip } : variant
  test(`kubectl exec shares the login, and stays on the cluster (${route})`, options, async (t) => {
    const { api, tmp, configure, logInWith, countLogins, run } = await setUp(t, route)
    const other = await FakeApiServer.start(t, 0)
    logInWith(':')
    api.execOutput = volume
    const statuses: Promise<number>[] = []
    api.intercept = ({ url = '' }) => {
      configure(undefined, { server: `https://127.0.0.1:${other.port}` })
      if (!url.endsWith('/pods/keelson-0')) return false
      const [relay = ''] =
        /http:[^"]+/.exec(readFileSync(join(tmp, readdirSync(tmp).join(), 'kubeconfig'), 'utf8')) ?? []
      statuses.push(fetch(new URL(url, relay)).then(({ status }) => status))
      return false
    }
    const { stdout, stderr } = await run('backups')
    assert.equal(stdout.match(/^kept-1.1 /gm)?.length, 3, stderr)
    assert.deepEqual([countLogins(), other.requests.length], [1, 0])
    assert.deepEqual(await Promise.all(statuses), [404], 'the relay requires its key')
  })
}

test('backups takes its kubeconfig from a pipe', variant, async (t) => {
  const { api, env, kubeconfig } = await setUp(t)
  api.execOutput = volume
  const words = [plugin[1], 'backups', '--kubeconfig=/dev/stdin']
  assert.match(await commandOutput(plugin[0], words, { env, stdin: readFileSync(kubeconfig, 'utf8') }), /kept-1.1/)
})

for (const signal of ['SIGKILL', 'SIGTERM', 'SIGINT'] as const) {
  test(
    `a watch listens only on private sockets, and ${signal} leaves nothing behind`,
    signal === 'SIGKILL' ? { skip } : variant,
    async (t) => {
      const { api, env, home, tmp } = await setUp(t)
      await using watch = new LoggedProcess([...plugin, 'watch', 'a'], { env })
      await eventually('a tunnel', () => api.requests.find(({ headers }) => headers.upgrade))
      const processes = findProcesses(home)
      assert.ok(processes.some(({ command }) => command.includes('kubectl\0proxy')))
      const listeners = await commandOutput('ss', ['--listening', '--tcp', '--processes'])
      for (const { pid } of processes) assert.ok(!listeners.includes(`pid=${pid},`), listeners)
      assert.equal(statSync(join(tmp, readdirSync(tmp).join())).mode & 0o777, 0o700)
      watch.signal(signal)
      await watch.ended()
      await eventually(
        'no process and no file',
        () => findProcesses(home).length + readdirSync(tmp).length === 0 || undefined,
      )
    },
  )
}

for (const route of ['kubectl', 'no kubectl'] as const) {
  test(`a login that is still waiting exits with the command (${route})`, variant, async (t) => {
    const { env, home, logInWith } = await setUp(t, route)
    logInWith('echo waiting >&2; /bin/sleep 1000')
    await using command = new LoggedProcess([...plugin, 'backups'], { env })
    await command.waitForLine(({ msg }) => msg === 'waiting')
    command.signal(route === 'kubectl' ? 'SIGINT' : 'SIGKILL')
    await command.ended()
    await eventually('no process', () => findProcesses(home).length === 0 || undefined)
  })
}

test('kubectl survives Ctrl-C, and after SIGTERM it restarts on the same context', variant, async (t) => {
  const { api, env, home, kubeconfig, logInWith, countLogins } = await setUp(t)
  logInWith(':')
  await using watch = new LoggedProcess([...plugin, 'watch', 'a', '--pod=keelson-0', '--user='], { env })
  const tunnels = () => api.requests.filter(({ headers }) => headers.upgrade)
  await eventually('a tunnel', () => tunnels()[0])
  writeFileSync(kubeconfig, readFileSync(kubeconfig, 'utf8').replace('"production"', '"staging"'))
  const { pid } = findProcesses(home).find(({ command }) => command.includes('kubectl\0proxy')) ?? assert.fail()
  assert.match(readFileSync(`/proc/${pid}/status`, 'utf8'), /^SigIgn:\s+\w*[2367abef]$/m)
  process.kill(pid, 'SIGTERM')
  await eventually('a second tunnel', () => tunnels()[1])
  assert.deepEqual([countLogins(), watch.exit], [2, undefined])
})

test('an advised command names the current context and its namespace', variant, async (t) => {
  const { api, output, run } = await setUp(t)
  assert.match((await run('backup')).stderr, /'kubectl keelson -n shop --context production snapshot save FILE'/)
  assert.match(
    (await run('member', 'remove', '1')).stderr,
    /'kubectl keelson -n shop --context production member list'/,
  )
  await output('member', 'add', 'new', '--learner', `--peer-urls=http://127.0.0.1:${api.port}`)
  assert.match((await run('doctor')).stdout, /kubectl keelson -n shop --context production member remove/)
})
