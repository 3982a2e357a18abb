/** Draws well-formed extensions. Names and policies come from small sets, so that constraints often apply to them. */
import {
  altNames,
  authorityKeyId,
  basicConstraints,
  der,
  directory,
  dns,
  type Extension,
  email,
  extendedKeyUsage,
  ip,
  keyUsage,
  loopback,
  oid,
  policies,
  sequence,
  subjectKeyId,
  uri,
} from '../../support/issue-certificate.ts'
import type { SeededEntropy } from '../../support/simulated/entropy.ts'
import { pick } from './mutate-der.ts'

const zeros = (count: number): number[] => Array<number>(count).fill(0)
const ones = (count: number): number[] => Array<number>(count).fill(0xff)
const mappedIp = [...zeros(10), ...ones(2), 10, 0, 0, 1]
const domains = ['test', 'db.test', 'a.db.test', 'B.db.Test', 'adb.test', 'a-b.test', 'other']

const names = [
  ...[...domains, '*.db.test', '*.test', '*', 'a.db.test.', ''].map(dns),
  ...['a@db.test', 'A@DB.test', '"a b"@a.db.test', 'a\\@b@test', 'a@*.test'].map(email),
  ...[
    'spiffe://db.test/a',
    'https://u:p@a.db.test:80/a%20b?c#d',
    'x://[fd00::1%25e]:1',
    'urn:a:b',
    '//test',
    'a/b',
    'x://10.0.0.1',
    'x://*.test',
  ].map(uri),
  ...[loopback, ip(10, 0, 0, 1), ip(10, 1, 0, 9), ip(...mappedIp), ip(0xfd, ...zeros(14), 1)],
  directory('a'),
]

const subtrees = [
  [...domains, '.test', '.db.test', ''].map(dns),
  ['db.test', '.test', 'test', 'a@db.test', '"a b"@a.db.test', ''].map(email),
  ['db.test', '.db.test', 'test', ''].map(uri),
  [
    ip(...zeros(8)),
    ip(127, 0, 0, 0, 255, 0, 0, 0),
    ip(127, 0, 0, 9, 255, 0, 0, 0),
    ip(10, 0, 0, 0, 255, 255, 0, 0),
    ip(10, 1, 0, 10, 255, 0, 0, 0),
    ip(10, 0, 0, 1, ...ones(4)),
    ip(...zeros(32)),
    ip(0xfd, ...zeros(15), 0xff, ...zeros(15)),
    ip(...mappedIp, ...ones(13), ...zeros(3)),
  ],
  [directory('a'), dns('test')],
]

const policyIds = ['1.2.3.1', '1.2.3.2', '1.2.3.3', '2.5.29.32.0']
const location = uri('http://db.test/ca')

/** The hosts that a leaf may be verified for. Every leaf is issued for the first two. */
export const hosts = [
  '127.0.0.1',
  'a.db.test',
  'A.db.test.',
  'x.db.test',
  'x.test',
  '10.0.0.1',
  '[fd00::1]',
  '::ffff:10.0.0.1',
  '*.db.test',
]

/** What most extensions of one chain are about. A constraint matters only if other certificates have matching fields. */
export type Theme = 'names' | 'policies' | 'mixed'

export function drawExtensions(random: SeededEntropy, isLeaf: boolean, theme: Theme): Extension[] {
  const some = <T>(choices: readonly T[]): T[] =>
    Array.from({ length: 1 + random.below(3) }, () => pick(random, choices))
  const count = (tag: number): Buffer => der(tag, Buffer.of(random.below(3)))
  const optional = (part: Buffer): Buffer[] => (random.chance(0.6) ? [part] : [])
  const subtreeList = (tag: number): Buffer[] =>
    optional(der(tag, ...some(pick(random, subtrees)).map((name) => sequence(name))))
  const mapping = (): Buffer => sequence(oid(pick(random, policyIds)), oid(pick(random, policyIds)))
  const nameChance = theme === 'names' ? 0.6 : 0.08
  const policyChance = theme === 'policies' ? 0.45 : 0.05
  const candidates: readonly (readonly [chance: number, draw: () => Extension])[] = [
    [
      isLeaf ? 0.2 : 0.97,
      () => basicConstraints(random.chance(0.97), random.chance(0.2) ? random.below(3) : undefined),
    ],
    [0.3, () => keyUsage(random.chance(0.9) ? 'keyCertSign' : 'digitalSignature')],
    [0.2, () => extendedKeyUsage(...some(['server', 'client', 'any', 'any', 'code'] as const))],
    [isLeaf ? 0.97 : 0.1, () => altNames(loopback, dns('a.db.test'), ...some(names))],
    [nameChance, () => ({ id: '2.5.29.30', value: sequence(...subtreeList(0xa0), ...subtreeList(0xa1)) })],
    [2 * policyChance, () => policies(...new Set(some(policyIds)))],
    [policyChance, () => ({ id: '2.5.29.33', value: sequence(mapping(), ...optional(mapping())) })],
    [policyChance, () => ({ id: '2.5.29.36', value: sequence(...optional(count(0x80)), ...optional(count(0x81))) })],
    [policyChance, () => ({ id: '2.5.29.54', value: count(0x02) })],
    [0.15, () => subjectKeyId(random.below(2))],
    [0.15, () => authorityKeyId(random.below(2))],
    [0.1, () => ({ id: '2.5.29.31', value: sequence(sequence(der(0xa0, der(0xa0, location, location)))) })],
    [0.1, () => ({ id: '1.3.6.1.5.5.7.1.1', value: sequence(sequence(oid('1.3.6.1.5.5.7.48.2'), location)) })],
    [0.05, () => ({ id: '1.3.6.1.4.1.99999.1', value: der(0x05) })],
  ]
  return candidates
    .flatMap(([chance, draw]) => (random.chance(chance) ? [draw()] : []))
    .map((extension) => (random.chance(0.03) ? { ...extension, critical: extension.critical !== true } : extension))
}
