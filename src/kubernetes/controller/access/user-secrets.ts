/**
 * Reads the users' Secrets, and keeps the generated ones complete: the endpoints, the CA, and a password or a certificate.
 *
 * Only a copy of a password is ever overwritten. If a generated Secret is deleted, clients may still hold its password, so the
 * controller restores the password that it last read. If it has restarted since, it waits for the operator.
 */
import { X509Certificate } from 'node:crypto'
import { BrokenInvariant } from '../../../base/assert.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { formatName } from '../../../base/format-key.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import type { Entropy } from '../../../platform/io/entropy.ts'
import { issueKeyPair, type KeyPair } from '../../../platform/io/x509.ts'
import { trimSecret } from '../../../platform/kubernetes/member-pod.ts'
import { certificatesIn } from '../../../platform/tls/pem.ts'
import { readKeyPair, validity } from '../keepers/certificate-keeper.ts'
import { findUsableCertificate, isRenewalDue } from '../keepers/renewal.ts'
import type { KubeSecret, KubeSecrets } from '../model/kube.ts'
import { planCertificateCopy } from './certificate-copy.ts'
import type { Connection, UserSecret } from './release-access.ts'

export interface UserSecretsOptions {
  readonly kube: KubeSecrets
  readonly clock: Clock
  readonly entropy: Entropy
  /** The lifetime of a client certificate. */
  readonly certificateMs: number | undefined
}

/** The part that all generated Secrets share. */
export interface SharedFiles {
  readonly endpoints: string
  readonly tls: KubeSecret | undefined
  /** PEM. */
  readonly trustedCas: string | undefined
  readonly issuer: KeyPair | undefined
  readonly certificateSuffix: string | undefined
}

export interface SecretLogin {
  /** Undefined for a user with a certificate. */
  readonly password?: string | undefined
  /** Says why the Secret lacks a current certificate from cert-manager. */
  readonly warning?: string | undefined
}

export interface SecretOwner {
  readonly name: string
  readonly usesCertificate: boolean
  readonly secret: UserSecret
  /** True if an earlier pass has generated this Secret's password. */
  readonly wasGenerated: boolean
}

/** A Secret that only an operator can correct. */
export class UnusableSecret extends Error {}

const passwordBytes = 24

export class UserSecrets {
  readonly #options: UserSecretsOptions
  readonly #lastPasswords = new Map<string, string>()

  constructor(options: UserSecretsOptions) {
    this.#options = options
  }

  /** @throws Error if a Secret is missing */
  async readShared({
    endpoints,
    tlsSecret,
    trustedCas,
    issuerSecret,
    certificateSuffix,
  }: Connection): Promise<SharedFiles> {
    const read = (name: string | undefined) => (name === undefined ? undefined : this.#require(name))
    const tls = await read(tlsSecret)
    return {
      endpoints,
      tls,
      trustedCas: trustedCas ?? tls?.data['ca.crt'],
      issuer: readKeyPair(await read(issuerSecret)),
      certificateSuffix,
    }
  }

  /** @throws Error that says what is wrong with the Secret, without quoting it */
  async reconcile(owner: SecretOwner, shared: () => Promise<SharedFiles>): Promise<SecretLogin> {
    const { name, secret, usesCertificate } = owner
    if (secret.generate) return this.#complete(owner, await shared())
    if (usesCertificate) return {}
    const { data } = await this.#require(secret.name)
    const username = trimSecret(data['username'] ?? name)
    if (username !== name)
      throw new UnusableSecret(`the key username of the Secret ${secret.name} is not ${formatName(name)}`)
    const password = trimSecret(data[secret.key] ?? '')
    if (password === '') throw new UnusableSecret(`the Secret ${secret.name} has no value for the key ${secret.key}`)
    if (secret.copyTo !== undefined) await this.#copy(password, secret.copyTo, await shared())
    return { password }
  }

  /** Leaves a password that an operator has put there. The controller's own Secrets are those with `endpoints`. */
  async #copy(password: string, to: { name: string; key: string }, { endpoints }: SharedFiles): Promise<void> {
    const found = await this.#options.kube.readSecret(to.name)
    const stored = found?.data[to.key]
    if (stored === password || (stored !== undefined && found?.data['endpoints'] === undefined)) return
    await this.#update(to.name, { endpoints, [to.key]: password }, found)
  }

  /** Writes only if the copy differs. */
  async keepCopy(name: string, data: Readonly<Record<string, string>>): Promise<void> {
    await this.#update(name, data, await this.#options.kube.readSecret(name))
  }

  async #update(
    name: string,
    data: Readonly<Record<string, string>>,
    found: KubeSecret | undefined,
    annotations: KubeSecret['annotations'] = {},
  ): Promise<void> {
    if (Object.entries(data).every(([file, value]) => found?.data[file] === value)) return
    if (!(await this.#options.kube.writeSecret(name, { isLogin: true, data, annotations }, found))) {
      throw new Error(`the Secret ${name} changed while the controller wrote it`)
    }
  }

  async #require(name: string): Promise<KubeSecret> {
    const found = await this.#options.kube.readSecret(name)
    if (found === undefined) throw new UnusableSecret(`the Secret ${name} does not exist`)
    return found
  }

  async #complete(owner: SecretOwner, shared: SharedFiles): Promise<SecretLogin> {
    const { kube } = this.#options
    const { name, key } = owner.secret
    const found = await kube.readSecret(name)
    const stored = owner.usesCertificate ? undefined : this.#choosePassword(owner, found)
    const ca = shared.trustedCas
    const pair = await this.#renewCertificate(owner, readKeyPair(found), shared)
    const copy = await this.#readIssued(owner, found, shared)
    const data = {
      endpoints: shared.endpoints,
      username: owner.name,
      ...(stored !== undefined && { [key]: stored }),
      ...(ca && { 'ca.crt': ca }),
      ...(pair && { 'tls.crt': pair.cert, 'tls.key': pair.key }),
      ...copy.data,
    }
    await this.#update(name, data, found, copy.annotations)
    if (stored !== undefined) this.#lastPasswords.set(name, stored)
    return { password: stored && trimSecret(stored), warning: copy.warning }
  }

  /** A failure is only a warning, so that neither cert-manager nor an earlier release's Role can delay a password or a restore. */
  async #readIssued(
    { name: user, usesCertificate, secret }: SecretOwner,
    target: KubeSecret | undefined,
    { certificateSuffix }: SharedFiles,
  ): Promise<Partial<Pick<KubeSecret, 'data' | 'annotations'>> & Pick<SecretLogin, 'warning'>> {
    if (certificateSuffix === undefined) return {}
    const { kube, clock } = this.#options
    const name = secret.name + certificateSuffix
    try {
      const source = await kube.readSecret(name)
      const plan = planCertificateCopy({ user, usesCertificate, source, target, nowMs: clock.wallMs() })
      if (plan.kind === 'copy') return plan
      return plan.kind === 'keep' ? {} : { warning: `cert-manager has not issued the Certificate ${name} yet` }
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error
      return { warning: `cannot copy the certificate in the Secret ${name}: ${errorMessage(error)}` }
    }
  }

  #choosePassword({ secret: { name, key }, wasGenerated }: SecretOwner, found: KubeSecret | undefined): string {
    const known = found === undefined ? this.#lastPasswords.get(name) : found.data[key]
    if (known !== undefined && trimSecret(known) !== '') return known
    if (found === undefined && wasGenerated) {
      throw new UnusableSecret(
        `the Secret ${name} was deleted. Create it again: with the key ${key} to keep a password, or empty to get a new one`,
      )
    }
    return this.#options.entropy.bytes(passwordBytes).toString('hex')
  }

  /** The certificate of a user with a password has no common name, so that it only admits the connection. */
  async #renewCertificate(
    owner: SecretOwner,
    current: KeyPair | undefined,
    { tls, trustedCas, issuer }: SharedFiles,
  ): Promise<KeyPair | undefined> {
    const { clock, certificateMs } = this.#options
    if (issuer === undefined || certificateMs === undefined) return undefined
    const nowMs = clock.wallMs()
    const usable = findUsableCertificate(current, certificatesIn(trustedCas ?? ''), nowMs)
    const commonName = owner.usesCertificate ? owner.name : undefined
    const isValid = usable !== undefined && usable.toLegacyObject().subject.CN === commonName
    // Members present a certificate of a new CA only once all of them trust it.
    const issuerKey = new X509Certificate(issuer.cert).publicKey
    const isIssuerTrusted = new X509Certificate(tls?.data['tls.crt'] ?? '').verify(issuerKey)
    if (isValid) {
      // A client must have its certificate of a new CA before the old CA is removed.
      const isDue = isRenewalDue(usable, nowMs) || !usable.verify(issuerKey)
      const mustWait = !isIssuerTrusted && Date.parse(usable.validTo) - nowMs > certificateMs / 6
      if (!isDue || mustWait) return current
    }
    const subject = commonName === undefined ? { O: owner.name } : { CN: commonName }
    return issueKeyPair({ subject, ...validity(nowMs, certificateMs), purposes: ['client'], issuer })
  }
}
