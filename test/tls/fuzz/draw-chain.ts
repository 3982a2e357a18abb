/**
 * Draws the certificate fuzzer's inputs: a nearly valid chain with a few mutations.
 *
 * A mutation is usually made before the certificate is signed. Otherwise the signature check would reject every input,
 * and hide what the other checks miss.
 */
import { generateKeyPairSync } from 'node:crypto'
import {
  ecKeys,
  type Issued,
  issue,
  type Keys,
  nameOf,
  rsaKeys,
  type Template,
} from '../../support/issue-certificate.ts'
import type { SeededEntropy } from '../../support/simulated/entropy.ts'
import { drawExtensions, hosts, type Theme } from './draw-extensions.ts'
import { mutateDer, pick } from './mutate-der.ts'

export interface ChainCase {
  readonly trusted: readonly Buffer[]
  /** The leaf comes first. */
  readonly presented: readonly Buffer[]
  /** Undefined when a client is verified. */
  readonly serverHost: string | undefined
  readonly nowMs: number
}

const nowMs = Date.UTC(2030, 0, 1)
const hourMs = 3_600_000

const commonKeys = [ecKeys(), ecKeys(), generateKeyPairSync('ed25519'), generateKeyPairSync('ed25519'), rsaKeys(1024)]
/** Slow, weak or unsupported keys. */
const rareKeys = [
  ...['P-224', 'P-384', 'P-521', 'secp256k1'].map((curve) => ecKeys(curve)),
  ...[768, 2048].map(rsaKeys),
  generateKeyPairSync('ed448'),
  generateKeyPairSync('ml-dsa-44'),
  generateKeyPairSync('ml-dsa-65'),
  generateKeyPairSync('ml-dsa-87'),
]
/** Keys that never sign. */
const subjectOnlyKeys = [
  generateKeyPairSync('x25519'),
  generateKeyPairSync('dsa', { modulusLength: 1024, divisorLength: 160 }),
]

export function drawChain(random: SeededEntropy): ChainCase {
  const theme = pick<Theme>(random, ['names', 'policies', 'mixed'])
  const length = pick(random, [1, 2, 2, 2, 3, 3, 3, 4, 5])
  const mutatedDepth = random.chance(theme === 'mixed' ? 1 : 0.5) ? random.below(length + 1) : -1
  const path: Issued[] = []
  for (let depth = length - 1; depth >= 0; depth--) {
    const template = drawTemplate(random, path[0], depth === 0, theme)
    path.unshift(issue(path[0], depth === mutatedDepth ? mutateTemplate(random, template) : template))
  }
  const presented = path.slice(0, random.chance(0.8) ? Math.max(1, length - 1) : length)
  const trusted = [path.at(random.chance(0.9) ? -1 : random.below(length)) as Issued]
  // A second certificate for one CA opens another path, or a loop.
  if (random.chance(0.15)) {
    const { name, keys } = pick(random, path)
    const issuer = pick(random, path)
    pick(random, [presented, trusted]).push(
      issue(issuer, { ...drawTemplate(random, issuer, false, theme), name, keys }),
    )
  }
  // A certificate that no path needs is still parsed.
  if (mutatedDepth === length) {
    const issuer = pick(random, path)
    const template = drawTemplate(random, issuer, true, theme)
    const keys = pick(random, [template.keys, ...subjectOnlyKeys])
    presented.push(issue(issuer, mutateTemplate(random, { ...template, keys })))
  }
  const host = pick(random, random.chance(0.7) ? hosts.slice(0, 2) : hosts)
  const encode = ({ encoded }: Issued): Buffer => (random.chance(0.03) ? mutateDer(random, encoded) : encoded)
  return {
    trusted: trusted.map(({ encoded }) => encoded),
    presented: presented.map(encode),
    serverHost: random.chance(0.5) ? host : undefined,
    nowMs,
  }
}

type DrawnTemplate = Template & Required<Pick<Template, 'name' | 'keys' | 'extensions'>>

function drawTemplate(random: SeededEntropy, issuer: Issued | undefined, isLeaf: boolean, theme: Theme): DrawnTemplate {
  const keys: Keys = pick(random, random.chance(0.96) ? commonKeys : rareKeys)
  const signsWithRsa = (issuer?.keys ?? keys).privateKey.asymmetricKeyType === 'rsa'
  const hoursFromNow = (usual: number): Date =>
    new Date(nowMs + hourMs * (random.chance(0.95) ? usual : pick(random, [-1, 0, 1, 1000 * usual])))
  return {
    name: nameOf(`ca${10 + random.below(12)}`, pick(random, [0x0c, 0x0c, 0x0c, 0x13, 0x14, 0x16, 0x1e])),
    keys,
    version: random.chance(0.02) ? 1 : 3,
    serial: Buffer.of(1 + random.below(127)),
    validity: [hoursFromNow(-200), hoursFromNow(200)],
    ...(signsWithRsa && random.chance(0.4)
      ? { pssSaltBytes: random.chance(0.9) ? 32 : 20 }
      : { hash: random.chance(0.95) ? 'sha256' : pick(random, ['sha1', 'sha224', 'sha384', 'sha512'] as const) }),
    extensions: drawExtensions(random, isLeaf, theme),
  }
}

/** The name and the algorithm each appear twice in a chain, so they are mutated before they are copied. */
function mutateTemplate(random: SeededEntropy, template: DrawnTemplate): Template {
  const mutate = (encoded: Buffer): Buffer => {
    const once = mutateDer(random, encoded)
    return random.chance(0.2) ? mutateDer(random, once) : once
  }
  const { name, extensions } = template
  const target = random.fraction()
  if (target < 0.08) return { ...template, name: mutate(name) }
  if (target < 0.18) return { ...template, editAlgorithm: mutate }
  if (target < 0.55 || extensions.length === 0) return { ...template, editBody: mutate }
  const chosen = pick(random, extensions)
  return {
    ...template,
    extensions: extensions.map((each) => (each === chosen ? { ...each, value: mutate(each.value) } : each)),
  }
}
