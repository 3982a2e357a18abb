/** Configures a real kube-apiserver on a store with mutual TLS. No other part of a control plane is needed. */
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type PairFiles, TestCa, writePair } from '../certificates.ts'
import { freePorts } from '../free-port.ts'
import { programsFolder } from './control-plane.ts'

const program = join(programsFolder(), 'kube-apiserver')

export interface StoreAccess extends PairFiles {
  readonly urls: readonly string[]
  readonly ca: string
}

/** Returns why no API server can run, or undefined if one can. */
export function apiServerMissing(): string | undefined {
  return existsSync(program)
    ? undefined
    : `${program} is missing: run npm run tools -- kubernetes, or set KEELSON_K8S_BIN to its directory`
}

/** Writes the server's certificates and a kubeconfig into `directory`. The server never compacts its store. */
export async function prepareApiServer(
  directory: string,
  store: StoreAccess,
): Promise<{ readonly command: readonly [string, ...string[]]; readonly kubeconfig: string }> {
  const [port] = await freePorts(1)
  const authority = new TestCa('kubernetes')
  const ca = join(directory, 'kubernetes-ca.pem')
  await writeFile(ca, authority.cert)
  const serving = await writePair(directory, 'kubernetes', authority.issue({ hosts: ['127.0.0.1'] }))
  const base64 = (pem: string): string => Buffer.from(pem).toString('base64')
  const { cert, key } = authority.issue({ cn: 'test' })
  const cluster = { server: `https://127.0.0.1:${port}`, 'certificate-authority-data': base64(authority.cert) }
  const kubeconfig = join(directory, 'kubeconfig')
  await writeFile(
    kubeconfig,
    JSON.stringify({
      clusters: [{ name: 'local', cluster }],
      users: [{ name: 'local', user: { 'client-certificate-data': base64(cert), 'client-key-data': base64(key) } }],
      contexts: [{ name: 'local', context: { cluster: 'local', user: 'local' } }],
      'current-context': 'local',
    }),
  )
  const command = [
    program,
    `--etcd-servers=${store.urls.join()}`,
    `--etcd-cafile=${store.ca}`,
    `--etcd-certfile=${store.cert}`,
    `--etcd-keyfile=${store.key}`,
    '--etcd-compaction-interval=0',
    '--bind-address=127.0.0.1',
    '--advertise-address=127.0.0.1',
    '--endpoint-reconciler-type=none',
    `--secure-port=${port}`,
    `--tls-cert-file=${serving.cert}`,
    `--tls-private-key-file=${serving.key}`,
    `--client-ca-file=${ca}`,
    '--service-cluster-ip-range=10.0.0.0/24',
    '--service-account-issuer=https://kubernetes.default.svc.cluster.local',
    `--service-account-key-file=${serving.cert}`,
    `--service-account-signing-key-file=${serving.key}`,
  ] as const
  return { command, kubeconfig }
}
