import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type CommandLine, parseCommandLine } from './command-line.ts'
import type { Environment } from './environment.ts'

function parse(file: string, argv: readonly string[] = [], env: Environment = {}): CommandLine {
  return parseCommandLine(['--config-file=f', ...argv], env, () => file)
}

function findError({ kind, log }: CommandLine): string | undefined {
  return kind === 'exit' ? String(log.at(-1)?.fields['error']) : undefined
}

const client = (urls: string, more = ''): string =>
  `listen-client-urls: ${urls}\nadvertise-client-urls: https://h:1\nclient-transport-security:\n  cert-file: c\n  key-file: k\n${more}`
const peer = (urls: string, more = ''): string =>
  `listen-peer-urls: ${urls}\npeer-transport-security:\n  cert-file: c\n  key-file: k\n${more}`

const secure = 'https://0.0.0.0:1'
const plain = 'http://0.0.0.0:1'
const auth = ['--client-cert-auth', '--trusted-ca-file=ca']

type Start = readonly [file: string, argv?: readonly string[], env?: Environment]

// biome-ignore format: a table
const rejected: Readonly<Record<string, Start>> = {
  'dropped flags':                      [client(secure), auth],
  'a dropped CA file':                  [client(secure), ['--trusted-ca-file=ca']],
  'a dropped variable':                 [client(secure, '  client-cert-auth: false'), [], { KEELSON_CLIENT_CERT_AUTH: '1' }],
  'a retired variable':                 [client(secure), [], { ETCD_CA_FILE: 'ca' }],
  'a key at the top level':             [client(secure, 'Client-Cert-Auth: yes')],
  'a retired key':                      [client(secure, '  ca-file: ca')],
  'dropped URLs with TLS':              [client(plain), [...auth, `--listen-client-urls=${secure}`]],
  'dropped URLs on another port':       [client(plain), [...auth, '--client-listen=https://0.0.0.0:2']],
  'dropped flags for peers':            [peer(secure), ['--peer-client-cert-auth']],
  "a flag's name in the peer section":  [peer(secure, '  peer-trusted-ca-file: ca')],
  'a retired key for peers':            [peer(secure, '  ca-file: ca')],
  'a section within the other one':     [peer(secure, 'client-transport-security:\n  peer-transport-security:\n    client-cert-auth: true')],
}

// biome-ignore format: a table
const accepted: Readonly<Record<string, Start>> = {
  'only loopback is served':                     [client('https://127.0.0.1:1,unixs://s:1'), [...auth, `--listen-client-urls=${secure}`]],
  'the file requires certificates too':          [client(secure, '  trusted-ca-file: other'), auth],
  'the port has no TLS in either case':          [client(plain), auth],
  'the flags would leave the same port open':    [client(`${plain},https://127.0.0.1:2`), auth],
  'the settings are for the other side':         [client(secure), ['--peer-client-cert-auth'], { ETCD_PEER_CA_FILE: 'ca' }],
  'the settings require nothing':                [client(secure, 'client-cert-auth: false'), ['--client-cert-auth=false', '--trusted-ca-file=']],
  'the key belongs to another program':          [client(secure, 'backup:\n  ca-file: ca')],
  'other flags and invalid variables are given': [client(secure), ['--force-new-cluster'], { ETCD_LISTEN_CLIENT_URLS: 'x://' }],
}

for (const [name, start] of Object.entries(rejected)) {
  test(`a member does not start with a port that is open because of ${name}`, () => {
    assert.match(
      findError(parse(...start)) ?? '',
      /^anyone can connect to https?:\/\/0\.0\.0\.0:1 without a certificate/,
    )
  })
}

for (const [name, start] of Object.entries(accepted)) {
  test(`a member starts with ignored settings if ${name}`, () => assert.equal(findError(parse(...start)), undefined))
}

test('the error names the ignored settings and their keys', () => {
  assert.match(
    findError(parse(client(secure), ['--client-cert-auth'], { ETCD_CA_FILE: 'ca' })) ?? '',
    /no effect: ETCD_CA_FILE, --client-cert-auth\..* set client-transport-security\.trusted-ca-file, client-transport-security\.client-cert-auth in f /,
  )
})

test('a retired variable stops the start without a config file too', () => {
  const argv = [`--listen-client-urls=${secure}`, '--advertise-client-urls=https://h:1', '--auto-tls']
  assert.match(
    findError(parseCommandLine(argv, { ETCD_CA_FILE: 'ca' }, () => '')) ?? '',
    /set --trusted-ca-file instead/,
  )
})

test('a warning names each dropped flag and variable without its value', () => {
  const findWarnings = ({ log }: CommandLine) => log.filter(({ msg }) => msg.startsWith('ignoring flags'))
  const unrelated = { HOME: '/', ETCD_CONFIG_FILE: 'f', ETCD_NAME: '', KEELSON_SERVICE_HOST: 'h' }
  assert.deepEqual(findWarnings(parse('name: a', [], unrelated)), [])
  const env = { ...unrelated, ETCD_DISCOVERY_TOKEN: 'secret' }
  assert.deepEqual(
    findWarnings(parse('name: a', ['--force-new-cluster', '--name=b'], env)).map(({ level, fields }) => [
      level,
      fields,
    ]),
    [['warn', { path: 'f', ignored: ['ETCD_DISCOVERY_TOKEN', '--force-new-cluster', '--name'] }]],
  )
})
