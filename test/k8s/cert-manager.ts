/** Imitates cert-manager: applies rendered manifests, and turns each Certificate into its Secret. */
import { X509Certificate } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually } from '../support/eventually.ts'
import { at, chartFolder, type Manifest, parseManifests } from '../support/kubernetes/chart.ts'
import type { ControlPlane } from '../support/kubernetes/control-plane.ts'
import { commandOutput } from '../support/run-command.ts'

export interface CertificateSpec {
  readonly secretName: string
  readonly commonName: string
  readonly isCA?: boolean
  readonly dnsNames?: readonly string[]
  readonly ipAddresses?: readonly string[]
  readonly privateKey?: { readonly rotationPolicy?: string }
  readonly issuerRef: { readonly name: string }
}

export interface TlsFiles {
  readonly cert: string
  readonly key: string
  readonly ca: string
}

const certificateDefinition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'certificates.cert-manager.io' },
  spec: {
    group: 'cert-manager.io',
    scope: 'Namespaced',
    names: { kind: 'Certificate', plural: 'certificates' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
}

export class CertManager {
  readonly #plane: ControlPlane
  readonly #directory: string
  #manifests: readonly Manifest[] = []

  constructor(plane: ControlPlane, directory: string) {
    this.#plane = plane
    this.#directory = directory
  }

  /** Like cert-manager, keeps an existing Secret unless its common name differs. */
  async sync(rendered: string): Promise<void> {
    this.#manifests = parseManifests(rendered)
    await this.#apply(this.#manifests.filter(({ kind }) => kind !== 'Certificate' && kind !== 'Issuer'))
    for (const spec of this.#certificates()) {
      const stored = await this.read(spec.secretName)
      if (stored === undefined || new X509Certificate(stored.cert).subject !== `CN=${spec.commonName}`)
        await this.issue(spec)
    }
  }

  /** Installs the release `keelson` with Helm, whose later upgrades then see the cluster. */
  async install(values: string): Promise<void> {
    const args = ['keelson', chartFolder, `--set=${values}`]
    await this.#apply([certificateDefinition])
    await this.#plane.kubectl('wait', '--for=condition=Established', `crd/${certificateDefinition.metadata.name}`)
    this.#manifests = parseManifests(await this.#plane.helm('template', ...args))
    for (const spec of this.#certificates()) await this.issue(spec)
    await this.#plane.helm('install', ...args)
  }

  /** Renews the rendered Certificates that have these Secrets. */
  async renew(...secrets: readonly string[]): Promise<void> {
    for (const spec of this.#certificates()) if (secrets.includes(spec.secretName)) await this.issue(spec)
  }

  async issue(spec: CertificateSpec): Promise<TlsFiles> {
    const path = (name: string): string => join(this.#directory, name)
    const openssl = (...words: string[]) => commandOutput('openssl', words)
    const stored = spec.privateKey?.rotationPolicy === 'Never' ? await this.read(spec.secretName) : undefined
    const key = stored?.key ?? (await openssl('genpkey', '-algorithm', 'EC', '-pkeyopt', 'ec_paramgen_curve:P-256'))
    const ca = spec.isCA ? undefined : await this.#authority(spec.issuerRef.name)
    const files = { key, 'ca.crt': ca?.cert ?? '', 'ca.key': ca?.key ?? '' }
    for (const [name, text] of Object.entries(files)) await writeFile(path(name), text)
    const hosts = [
      ...(spec.dnsNames ?? []).map((name) => `DNS:${name}`),
      ...(spec.ipAddresses ?? []).map((ip) => `IP:${ip}`),
    ]
    const cert = await openssl(
      ...['req', '-x509', '-days', '3650', '-key', path('key'), '-subj', `/CN=${spec.commonName}`],
      ...['-addext', `basicConstraints=critical,CA:${spec.isCA === true}`],
      ...(hosts.length === 0 ? [] : ['-addext', `subjectAltName=${hosts.join()}`]),
      ...(ca === undefined ? [] : ['-CA', path('ca.crt'), '-CAkey', path('ca.key')]),
    )
    const stringData = { 'tls.crt': cert, 'tls.key': key, 'ca.crt': ca?.cert ?? cert }
    const metadata = { name: spec.secretName }
    await this.#apply([{ apiVersion: 'v1', kind: 'Secret', type: 'kubernetes.io/tls', metadata, stringData }])
    return { cert, key, ca: stringData['ca.crt'] }
  }

  async read(name: string): Promise<TlsFiles | undefined> {
    const text = await this.#plane.kubectl('get', 'secret', name, '--ignore-not-found', '-o', 'jsonpath={.data}')
    if (text === '') return undefined
    const data = JSON.parse(text)
    return { cert: atob(data['tls.crt']), key: atob(data['tls.key']), ca: atob(data['ca.crt'] ?? '') }
  }

  #certificates(): CertificateSpec[] {
    return this.#manifests.filter(({ kind }) => kind === 'Certificate').map((each) => at<CertificateSpec>(each, 'spec'))
  }

  /** An issuer that is not rendered has its CA in the Secret of the same name. */
  #authority(name: string): Promise<TlsFiles> {
    const issuer = this.#manifests.find(({ kind, metadata }) => kind === 'Issuer' && metadata.name === name)
    const secret = issuer === undefined ? name : at<string>(issuer, 'spec', 'ca', 'secretName')
    return eventually(`the CA ${secret} exists`, () => this.read(secret))
  }

  async #apply(items: readonly object[]): Promise<void> {
    const file = join(this.#directory, 'objects.json')
    await writeFile(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
    await this.#plane.kubectl('apply', '--server-side', '--force-conflicts', '--filename', file)
  }
}
