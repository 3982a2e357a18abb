/**
 * The passwords of the declared users. They are checked and hashed here, so that none leaves this process.
 *
 * Secrets cannot be watched by name together, and watching all of them would take the permission to read every Secret of the
 * namespace. They are therefore polled in turn, so that a pass costs the same for any number of users.
 */
import { BrokenInvariant, defined } from '../../../base/assert.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { formatName } from '../../../base/format-key.ts'
import { rootName } from '../../../operations/access/declaration.ts'
import type { PasswordCheck } from '../../../operations/access/plan.ts'
import { findPasswordProblem, findPasswordWarning } from '../../../platform/io/password-text.ts'
import { type Passwords, passwordBytesMax } from '../../../platform/io/passwords.ts'
import { memberItself } from '../../../resources/clients.ts'
import { ApiError } from '../../api/api-error.ts'
import type { AccessRecord, ReleaseAccess } from './release-access.ts'
import {
  type SecretLogin,
  type SharedFiles,
  UnusableSecret,
  UserSecrets,
  type UserSecretsOptions,
} from './user-secrets.ts'

export interface LoginsOptions extends UserSecretsOptions {
  readonly openPasswords: (cost: number) => Passwords
}

/** What a user's Secret gives: a password, a problem, or neither for a user with a certificate. */
interface Login extends SecretLogin {
  readonly problem?: string
  /** True if a retry may solve the problem. */
  readonly isTransient?: boolean
}

export const secretsPerPass = 50
/** The API server's responses to a missing permission, an exceeded quota and an immutable Secret. */
const lastingStatuses = [400, 403, 422]
const requester = { client: memberItself, isWanted: () => true }

export class Logins {
  readonly #options: LoginsOptions
  readonly #secrets: UserSecrets
  /** By user, the least recently read first. */
  readonly #logins = new Map<string, Login>()
  /** Each user's last comparison, so that bcrypt runs only after a change. */
  readonly #compared = new Map<
    string,
    { readonly password: string; readonly hash: string; readonly matches: boolean }
  >()
  #bcrypt: { readonly cost: number; readonly threads: Passwords } | undefined
  #trustedCas: string | undefined
  #copyWarnings: readonly string[] = []

  constructor(options: LoginsOptions) {
    this.#options = options
    this.#secrets = new UserSecrets(options)
  }

  passwordOf(user: string): string | undefined {
    return this.#logins.get(user)?.password
  }

  get hasTransientProblem(): boolean {
    return [...this.#logins.values()].some(({ isTransient }) => isTransient)
  }

  /** Makes the next poll read every Secret. */
  invalidate(): void {
    this.#logins.clear()
  }

  /** Reads the Secrets that are due, and returns their users. Root comes first, because the members wait for its Secret. */
  async poll(release: ReleaseAccess, record: AccessRecord): Promise<ReadonlySet<string>> {
    const users = [...release.secrets.keys()]
    for (const user of this.#compared.keys()) if (!release.secrets.has(user)) this.#compared.delete(user)
    const known = [...this.#logins.keys()].filter((user) => user !== rootName)
    const due = new Set([
      rootName,
      ...users.filter((user) => !this.#logins.has(user)),
      ...known.slice(0, secretsPerPass),
      ...known.filter((user) => this.#logins.get(user)?.problem !== undefined).slice(0, secretsPerPass),
    ])
    const trustedBefore = this.#trustedCas
    await this.read(due, release, record)
    if (this.#trustedCas === trustedBefore) return due
    // Every client must trust a new CA before the members use it.
    await this.read(
      users.filter((user) => !due.has(user)),
      release,
      record,
    )
    return new Set(users)
  }

  /** Reads these users' Secrets, and completes the generated ones. */
  async read(
    users: Iterable<string>,
    { declaration, secrets, connection }: ReleaseAccess,
    record: AccessRecord,
  ): Promise<void> {
    let shared: Promise<SharedFiles> | undefined
    const readShared = async (): Promise<SharedFiles> => {
      shared ??= this.#secrets.readShared(connection)
      this.#trustedCas = (await shared).trustedCas
      return shared
    }
    const generated = new Set(record.generated)
    for (const name of users) {
      const secret = secrets.get(name)
      const user = declaration.users.get(name)
      if (secret === undefined || user === undefined) continue
      const owner = {
        name,
        secret,
        usesCertificate: user.login === 'certificate',
        wasGenerated: generated.has(secret.name),
      }
      const login = await this.#secrets
        .reconcile(owner, readShared)
        .then((read) => toLogin(read, secret.name), toProblem)
      this.#logins.delete(name)
      this.#logins.set(name, login)
    }
  }

  /**
   * Copies root's login for the Jobs of a revision that declares none. A failure blocks nothing, because a Role that was written
   * for an earlier release lacks this Secret.
   */
  async copyRoot({ rootCopy }: ReleaseAccess): Promise<void> {
    const password = this.passwordOf(rootName)
    this.#copyWarnings = []
    if (rootCopy === undefined || password === undefined) return
    try {
      await this.#secrets.keepCopy(rootCopy, { username: rootName, password })
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error
      this.#copyWarnings = [`backups would fail after a rollback of auth.enabled: ${errorMessage(error)}`]
    }
  }

  /** Compares the passwords with the cluster's hashes, by user. */
  async compare(hashes: ReadonlyMap<string, string>, cost: number): Promise<Map<string, PasswordCheck>> {
    const checks = new Map<string, PasswordCheck>()
    for (const [user, { password, problem }] of this.#logins) {
      if (problem !== undefined) checks.set(user, { problem })
      if (password === undefined) continue
      const hash = hashes.get(user) ?? ''
      let last = this.#compared.get(user)
      if (last?.password !== password || last.hash !== hash) {
        const threads = await this.#threadsFor(cost)
        last = { password, hash, matches: hash !== '' && (await threads.matches(password, hash, requester)) }
        this.#compared.set(user, last)
      }
      checks.set(user, last.matches ? 'matches' : checkNewPassword(password))
    }
    return checks
  }

  async hash(user: string, cost: number): Promise<string> {
    const password = defined(this.passwordOf(user), 'a plan sets only a password that was read', user)
    const hash = await (await this.#threadsFor(cost)).hash(password, requester)
    this.#compared.set(user, { password, hash, matches: true })
    return hash
  }

  listProblems(): string[] {
    return this.#describe(({ problem }) => problem)
  }

  listWarnings(): string[] {
    const ofPasswords = this.#describe(({ password }) => {
      const warning = password && findPasswordWarning(password)
      return warning && `the password in its Secret ${warning}`
    })
    return [...this.#copyWarnings, ...this.#describe(({ warning }) => warning), ...ofPasswords]
  }

  async close(): Promise<void> {
    await this.#bcrypt?.threads.close()
  }

  #describe(textOf: (login: Login) => string | undefined): string[] {
    const texts = [...this.#logins].map(([user, login]) => [user, textOf(login)] as const)
    return texts.flatMap(([user, text]) => (text ? [`user ${formatName(user)}: ${text}`] : [])).sort()
  }

  async #threadsFor(cost: number): Promise<Passwords> {
    if (this.#bcrypt?.cost !== cost) {
      await this.close()
      this.#bcrypt = { cost, threads: this.#options.openPasswords(cost) }
    }
    return this.#bcrypt.threads
  }
}

function toLogin(login: SecretLogin, secret: string): Login {
  const { password } = login
  if (password === undefined) return login
  const subject = `the password in the Secret ${secret}`
  // Decoding replaces invalid bytes with U+FFFD, and UTF-16 text has NUL bytes.
  if (password.includes('\ufffd') || password.includes('\0')) return { problem: `${subject} is not UTF-8 text` }
  if (Buffer.byteLength(password) > passwordBytesMax)
    return { problem: `${subject} is longer than ${passwordBytesMax} bytes` }
  return login
}

function toProblem(error: unknown): Login {
  if (error instanceof BrokenInvariant) throw error
  const isLasting =
    error instanceof UnusableSecret || (error instanceof ApiError && lastingStatuses.includes(error.code))
  return { problem: errorMessage(error), isTransient: !isLasting }
}

function checkNewPassword(password: string): PasswordCheck {
  const problem = findPasswordProblem(password)
  return problem === undefined ? 'differs' : { problem: `the password in its Secret ${problem}` }
}
