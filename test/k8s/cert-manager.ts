/** Runs cert-manager's controllers and webhook against a test control plane. `cert-manager/go.mod` pins the version. */
import assert from 'node:assert/strict'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { TestCa, writePair } from '../support/certificates.ts'
import { eventually, eventuallyWhileRunning } from '../support/eventually.ts'
import { freePorts } from '../support/free-port.ts'
import { cacheDirectory, isInstalled } from '../support/install.ts'
import { type ControlPlane, skipLong } from '../support/kubernetes/control-plane.ts'
import { LoggedProcess } from '../support/logged-process.ts'

const module = fileURLToPath(new URL('cert-manager', import.meta.url))
const directory = cacheDirectory('cert-manager', ...['go.mod', 'go.sum', 'main.go'].map((name) => join(module, name)))
export const certManagerFiles = {
  module,
  directory,
  program: join(directory, 'cert-manager'),
  definitions: join(directory, 'crds'),
}

export const skipWithoutCertManager: string | false =
  skipLong || (!isInstalled(directory) && 'cert-manager is not built: npm run tools -- cert-manager')

export interface TlsFiles {
  readonly cert: string
  readonly key: string
  readonly ca: string
}

export interface CertificateSpec {
  /** Also the name of the Certificate. */
  readonly secretName: string
  readonly commonName: string
  readonly isCA?: boolean
  readonly dnsNames?: readonly string[]
  readonly issuerRef: { readonly kind?: 'ClusterIssuer'; readonly name: string }
}

const apiVersion = 'cert-manager.io/v1'
/** Holds the Secrets of ClusterIssuers. */
const ownNamespace = 'cert-manager'

export class CertManager implements AsyncDisposable {
  readonly #plane: ControlPlane
  readonly #process: LoggedProcess

  private constructor(plane: ControlPlane, process: LoggedProcess) {
    this.#plane = plane
    this.#process = process
  }

  /** @param flags such as `--enable-certificate-owner-ref` */
  static async start(plane: ControlPlane, ...flags: readonly string[]): Promise<CertManager> {
    await plane.kubectl('apply', '--server-side', '--filename', certManagerFiles.definitions)
    await plane.kubectl('wait', '--for=condition=Established', '--filename', certManagerFiles.definitions)
    const ca = new TestCa('webhook')
    const { cert, key } = await writePair(dirname(plane.kubeconfig), 'webhook', ca.issue({ hosts: ['127.0.0.1'] }))
    const [port] = await freePorts(1)
    const webhook = (kind: string, path: string, operations: string[], resource: string) => ({
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind,
      metadata: { name: 'cert-manager' },
      webhooks: [
        {
          name: 'webhook.cert-manager.io',
          admissionReviewVersions: ['v1'],
          sideEffects: 'None',
          clientConfig: { url: `https://127.0.0.1:${port}/${path}`, caBundle: btoa(ca.cert) },
          rules: [{ apiGroups: ['cert-manager.io'], apiVersions: ['v1'], operations, resources: [resource] }],
        },
      ],
    })
    await plane.apply(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: ownNamespace } },
      webhook('MutatingWebhookConfiguration', 'mutate', ['CREATE'], 'certificaterequests'),
      webhook('ValidatingWebhookConfiguration', 'validate', ['CREATE', 'UPDATE'], '*/*'),
    )
    const serving = [`--secure-port=${port}`, `--tls-cert-file=${cert}`, `--tls-private-key-file=${key}`]
    const process = new LoggedProcess([
      certManagerFiles.program,
      `--kubeconfig=${plane.kubeconfig}`,
      ...serving,
      ...flags,
    ])
    const issuer = { apiVersion, kind: 'ClusterIssuer', metadata: { name: 'self-signed' }, spec: { selfSigned: {} } }
    await eventuallyWhileRunning([process], 'the webhook responds', () => plane.apply(issuer).then(() => true))
    return new CertManager(plane, process)
  }

  /** Creates a ClusterIssuer with a CA of its own, and returns that CA's certificate. */
  async addClusterIssuer(name: string): Promise<string> {
    const issuerRef = { kind: 'ClusterIssuer', name: 'self-signed' } as const
    const { cert } = await this.issue({ secretName: name, commonName: name, isCA: true, issuerRef }, ownNamespace)
    await this.#plane.apply({
      apiVersion,
      kind: 'ClusterIssuer',
      metadata: { name },
      spec: { ca: { secretName: name } },
    })
    return cert
  }

  /** Creates a Certificate, and waits for its files. */
  async issue(spec: CertificateSpec, namespace = 'default'): Promise<TlsFiles> {
    const metadata = { name: spec.secretName, namespace }
    const privateKey = { algorithm: 'ECDSA' }
    await this.#plane.apply({ apiVersion, kind: 'Certificate', metadata, spec: { ...spec, privateKey } })
    return this.read(spec.secretName, namespace)
  }

  /** Renews a Certificate as `cmctl renew` does, and waits for its new files. */
  async renew(name: string, namespace = 'default'): Promise<TlsFiles> {
    const certificate = [`--namespace=${namespace}`, `certificate/${name}`]
    await this.#plane.kubectl('wait', '--for=condition=Ready', '--timeout=2m', ...certificate)
    const secret = await this.#plane.kubectl('get', ...certificate, '--output=jsonpath={.spec.secretName}')
    const before = await this.read(secret, namespace)
    const patch = [{ op: 'add', path: '/status/conditions/-', value: { type: 'Issuing', status: 'True' } }]
    await this.#plane.kubectl(
      'patch',
      ...certificate,
      '--subresource=status',
      '--type=json',
      '-p',
      JSON.stringify(patch),
    )
    return eventually(`${name} is renewed`, async () => {
      const files = await this.read(secret, namespace)
      return files.cert === before.cert ? undefined : files
    })
  }

  /** Waits for a TLS Secret. */
  read(secret: string, namespace = 'default'): Promise<TlsFiles> {
    return eventuallyWhileRunning([this.#process], `the Secret ${secret} exists`, async () => {
      const data = JSON.parse(
        await this.#plane.kubectl('-n', namespace, 'get', 'secret', secret, '-o=jsonpath={.data}'),
      )
      assert.ok(data['tls.crt'])
      return { cert: atob(data['tls.crt']), key: atob(data['tls.key']), ca: atob(data['ca.crt'] ?? '') }
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#process[Symbol.asyncDispose]()
  }
}
