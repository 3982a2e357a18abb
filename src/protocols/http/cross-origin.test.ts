import assert from 'node:assert/strict'
import type { IncomingMessage } from 'node:http'
import test from 'node:test'
import { isUntrustedOrigin } from './cross-origin.ts'

interface Row {
  readonly headers: Record<string, string>
  readonly foreign: boolean
  readonly secure?: boolean
  readonly auth?: boolean
}

const ownHosts = new Set(['etcd.example.com'])
const rows: Readonly<Record<string, Row>> = {
  'a program': { headers: { host: '127.0.0.1:2379' }, foreign: false },
  'a page of somebody else': { headers: { host: '127.0.0.1:2379', origin: 'https://news.example' }, foreign: true },
  'a file, or a page in a sandbox': { headers: { host: 'localhost:2379', origin: 'null' }, foreign: true },
  'another port of the same machine': {
    headers: { host: 'localhost:2379', origin: 'http://localhost:3000' },
    foreign: true,
  },
  'a page of this member': { headers: { host: '127.0.0.1:2379', origin: 'http://127.0.0.1:2379' }, foreign: false },
  'over IPv6': { headers: { host: '[::1]:2379', origin: 'http://[::1]:2379' }, foreign: false },
  'on the port of its scheme': { headers: { host: 'etcd:443', origin: 'https://etcd' }, foreign: false },
  'through a service of Kubernetes': {
    headers: { host: 'etcd.db.svc:2379', origin: 'http://etcd.db.svc:2379' },
    foreign: false,
  },
  'under a name that the member advertises': {
    headers: { host: 'etcd.example.com', origin: 'http://etcd.example.com' },
    foreign: false,
  },
  'a page whose own name was pointed here': {
    headers: { host: 'evil.example', origin: 'http://evil.example' },
    foreign: true,
  },
  'the same, where a certificate would have stopped it': {
    headers: { host: 'any.example', origin: 'https://any.example' },
    secure: true,
    foreign: false,
  },
  'with authentication a page needs a token': {
    headers: { host: 'a', origin: 'http://b' },
    auth: true,
    foreign: false,
  },
  'and one in a cookie is none': {
    headers: { host: 'a', origin: 'http://b', cookie: 'token=x' },
    auth: true,
    foreign: true,
  },
}
for (const [name, { headers, foreign, secure = false, auth = false }] of Object.entries(rows)) {
  test(`pages: ${name}`, () => {
    const request = { headers, socket: { encrypted: secure } } as unknown as IncomingMessage
    assert.equal(isUntrustedOrigin({ isAuthDisabled: () => !auth, ownHosts }, request), foreign)
  })
}
