/** Starts a real kube-apiserver that stores its objects in the cluster. No other part of a control plane runs. */
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { TestCa, writePair } from '../../support/certificates.ts'
import { freePorts } from '../../support/free-port.ts'
import { programsFolder } from '../../support/kubernetes/control-plane.ts'
import { KubeApi } from '../../support/kubernetes/kube-api.ts'
import type { Site } from './site.ts'

const program = join(programsFolder(), 'kube-apiserver')
const connections = 4

/** Returns why no API server can run, or undefined if one can. */
export function apiServerMissing(): string | undefined {
  return existsSync(program) ? undefined : `${program} is missing: run npm run tools -- kubernetes`
}

export async function startApiServer({ scope, processes, directory, credentials, urls }: Site): Promise<KubeApi> {
  const [port] = await freePorts(1)
  const store = credentials.files('kube-apiserver')
  const authority = new TestCa('kubernetes')
  const ca = join(directory, 'kubernetes-ca.pem')
  await writeFile(ca, authority.cert)
  const serving = await writePair(directory, 'kubernetes', authority.issue({ hosts: ['127.0.0.1'] }))
  processes.startUnlimited('kube-apiserver', [
    program,
    `--etcd-servers=${urls.join()}`,
    `--etcd-cafile=${credentials.ca}`,
    `--etcd-certfile=${store.cert}`,
    `--etcd-keyfile=${store.key}`,
    // The rehearsal compacts, so that it knows which relists a compaction explains.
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
  ])
  const base64 = (pem: string): string => Buffer.from(pem).toString('base64')
  const { cert, key } = authority.issue({ cn: 'rehearsal' })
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
  const api = new KubeApi(kubeconfig, connections)
  scope.defer(() => api[Symbol.dispose]())
  await scope.until('the API server is ready', () => api.text('/readyz'))
  return api
}
