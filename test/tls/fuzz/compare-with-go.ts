/** Compares the verdicts of `verifyChain` with those of Go's `crypto/x509`. */
import { runInNewContext } from 'node:vm'
import { CertificateError } from '../../../src/platform/tls/der.ts'
import { TrustStore } from '../../../src/platform/tls/trust-store.ts'
import { verifyChain } from '../../../src/platform/tls/verify-chain.ts'
import { toPem } from '../../support/issue-certificate.ts'
import { SeededEntropy } from '../../support/simulated/entropy.ts'
import { type ChainCase, drawChain } from './draw-chain.ts'
import { formatCase, type GoVerifier } from './go-verifier.ts'

export const casesPerSeed = 2000
/** The cases of one seed take a few seconds. Only a verifier that hangs reaches this limit. */
const hangMs = 600_000
/** Go 1.27 does not parse a certificate with such an address. Keelson accepts it, like an etcd that was built with Go 1.26. */
const knownDifference = 'IPv4-mapped IPv6 address'

export interface Comparison {
  readonly acceptedByBoth: number
  readonly rejectedByBoth: number
  /** Our reason for rejecting each chain that Go accepts. Being stricter than Go is safe. */
  readonly stricter: readonly string[]
  /** Each chain that only we accept, with Go's reason for rejecting it, except for `knownDifference`. */
  readonly findings: readonly { readonly reason: string; readonly input: string }[]
}

/**
 * The seed determines the chains and their mutations. Keys and signatures are new in each process, so a finding includes
 * its complete input.
 * @throws Error if the verifier hangs, or throws anything but a rejection
 */
export function compareWithGo(verifyInGo: GoVerifier, seed: number): Comparison {
  const seeds = new SeededEntropy(seed)
  const cases = Array.from({ length: casesPerSeed }, () => drawChain(new SeededEntropy(seeds.below(2 ** 32))))
  const ours = verifyAll(cases, seed)
  const theirs = verifyInGo(cases)
  const verdicts = cases.map((input, i) => ({ input, own: ours[i] ?? '', go: theirs[i] ?? '' }))
  const where = (weAccept: boolean, goAccepts: boolean) =>
    verdicts.filter(({ own, go }) => (own === '') === weAccept && (go === '') === goAccepts)
  return {
    acceptedByBoth: where(true, true).length,
    rejectedByBoth: where(false, false).length,
    stricter: where(false, true).map(({ own }) => own),
    findings: where(true, false)
      .filter(({ go }) => !go.includes(knownDifference))
      .map(({ input, go }) => ({ reason: go, input: formatCase(input) })),
  }
}

function verifyAll(cases: readonly ChainCase[], seed: number): string[] {
  const reasons: string[] = []
  const run = (): void => {
    for (const input of cases) reasons.push(verify(input))
  }
  try {
    // Only a script's timeout can interrupt synchronous code.
    runInNewContext('run()', { run }, { timeout: hangMs })
  } catch (cause) {
    throw new Error(`seed ${seed}: no verdict on ${formatCase(cases[reasons.length] as ChainCase)}`, { cause })
  }
  return reasons
}

/** Returns the reason for a rejection, or the empty string. */
function verify({ trusted, presented, serverHost, nowMs }: ChainCase): string {
  const anchors = new TrustStore(toPem(trusted.map((encoded) => ({ encoded }))))
  try {
    verifyChain(presented, { anchors, serverHost, nowMs })
    return ''
  } catch (error) {
    if (error instanceof CertificateError) return error.message
    throw error
  }
}
