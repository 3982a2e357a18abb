/** The certificates, users and roles of the rehearsal. A client certificate's common name is its user. */
import { join } from 'node:path'
import { Client, type ClientOptions, readTlsFiles } from '../../../src/client/index.ts'
import { type PairFiles, replaceFile, TestCa } from '../../support/certificates.ts'
import { watchedPrefix } from '../watcher.ts'

const administrators = ['root', 'kube-apiserver', 'standby', 'archiver'] as const
/** The prefix that each other user may write. */
const tenants = { tenant: watchedPrefix, quiet: 'quiet/', noisy: '/noisy/' } as const
export type User = (typeof administrators)[number] | keyof typeof tenants

export const tenantLogin = { user: 'tenant', password: 'rehearsal' }

export class Credentials {
  /** Holds `ca.crt`, `NAME.crt` and `NAME.key`, as the Go programs expect. */
  readonly directory: string
  readonly ca: string
  /** Both are trusted throughout, because the Go client reads its trust file only once. */
  readonly #authorities = [new TestCa('first'), new TestCa('second')] as const
  #rotations = 0

  private constructor(directory: string) {
    this.directory = directory
    this.ca = join(directory, 'ca.crt')
  }

  static async create(directory: string): Promise<Credentials> {
    const credentials = new Credentials(directory)
    await replaceFile(credentials.ca, credentials.#authorities.map(({ cert }) => cert).join(''))
    for (const name of ['member', ...administrators, ...(Object.keys(tenants) as User[])] as const) {
      await credentials.#issue(name, credentials.#authorities[0])
    }
    return credentials
  }

  files(name: User | 'member'): PairFiles {
    return { cert: join(this.directory, `${name}.crt`), key: join(this.directory, `${name}.key`) }
  }

  /** The flags `--cacert`, `--cert` and `--key`, with `prefix` after the dashes. */
  flags(user: User, prefix = ''): string[] {
    const { cert, key } = this.files(user)
    return [`--${prefix}cacert=${this.ca}`, `--${prefix}cert=${cert}`, `--${prefix}key=${key}`]
  }

  connect(user: User, options: ClientOptions): Client {
    return new Client({ ...options, tls: readTlsFiles({ ca: this.ca, ...this.files(user) }) })
  }

  /** Replaces the members' certificate with one from the other CA, and returns its serial number. */
  rotateMemberCertificate(): Promise<string> {
    return this.#issue('member', this.#authorities[++this.#rotations % 2 === 0 ? 0 : 1])
  }

  async #issue(name: User | 'member', authority: TestCa): Promise<string> {
    const { cert, key, serial } = authority.issue({ cn: name, hosts: ['127.0.0.1', 'localhost'] })
    await replaceFile(this.files(name).key, key)
    await replaceFile(this.files(name).cert, cert)
    return serial
  }
}

export async function enableAuthentication({ auth }: Client): Promise<void> {
  await auth.addRole('root')
  for (const name of administrators) {
    await auth.addUser(name, undefined)
    await auth.grantRole(name, 'root')
  }
  for (const [name, prefix] of Object.entries(tenants)) {
    await auth.addUser(name, name === tenantLogin.user ? tenantLogin.password : undefined)
    await auth.addRole(name)
    await auth.grantPermission(name, 'readwrite', prefix, { prefix: true })
    await auth.grantRole(name, name)
  }
  // The neighbor replays the API server's history too.
  await auth.grantPermission('noisy', 'read', '/', { prefix: true })
  await auth.enable()
}
