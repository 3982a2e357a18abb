/** Faults that break the invariants of `operations/access/plan.ts`, and the rules of the controller's access keeper. */
import { type Mutant, mutate } from './mutate.ts'

const keeper = 'kubernetes/controller/access'
const keeperTest = `src/${keeper}/access-keeper.test.ts`

// biome-ignore format: one row per fault
export const accessMutants: readonly Mutant[] = [
  ...mutate('operations/access/plan.ts', {
    'a matching password is set again': ["(check === 'differs' ||", '(check !== undefined ||'],
    'a user with a problem is changed': ['!problems.some(({ user }) => user === name)', 'true'],
    'authentication locks out a declared user': [' && problems.length === 0', ''],
    'root loses a role': ['name === rootName ? [] : held', 'held'],
    'root is recreated': ['name === rootName && mustRecreate(', 'false && mustRecreate('],
    'root loses an unchecked password': ['name === rootName && replacesPassword', 'false'],
    'a user is created before it is recorded': ["[...ledger.add('user', name), add]", "[add, ...ledger.add('user', name)]"],
    'an adopted user keeps its access': ["ledger.add('grant', grantName(name, role))", '[]'],
  }),
  ...mutate('operations/access/leftovers.ts', {
    'root is deleted': [' && name !== rootName', ''],
    'an adopted object is deleted': ['if (!ledger.has(kind, name))', 'if (false)'],
    'a role that is held is deleted': ['holder !== undefined', 'false'],
    'a role that was granted by hand is revoked': ['ledger.grantsOf(name).includes(role)', 'true'],
    "another declaration's user loses its roles": ['other !== undefined', 'false'],
    'a released object is deleted': ["leftovers === 'release'", 'false'],
  }, 'src/operations/access/plan.test.ts'),
  ...mutate(`${keeper}/plan-pass.ts`, {
    "a promoted replica loses its source's users": ["!record.ownsLedger ? 'release' : ", ''],
    'a rollback of authentication deletes the users': ["isAuthUndeclared ? 'keepLogins' : ", ''],
    'authentication that was never declared keeps removed users': ['record.declaredAuth === true && ', ''],
    "an outdated Secret replaces root's password": ['!record.managesRoot', 'false'],
  }, keeperTest),
  ...mutate(`${keeper}/access-keeper.ts`, {
    'a controller without the lease writes': ['!this.#options.isLeading()', 'false'],
    'a restored cluster serves after a failed change': [' && hasAppliedUsers', ''],
    'a restored cluster serves after a failed read': [' && !this.#logins.hasTransientProblem', ''],
    'a restored cluster gets cached passwords': ['isRestored || ', ''],
    'a cached password replaces a newer one': [" || check === 'differs'", ''],
  }),
  ...mutate(`${keeper}/user-secrets.ts`, { 'a deleted Secret changes a password': ['found === undefined && wasGenerated', 'false'] }, keeperTest),
  ...mutate(`${keeper}/release-access.ts`, { 'outdated ConfigMaps remove users': ['!== parts.sha256', "=== ''"] }, keeperTest),
]
