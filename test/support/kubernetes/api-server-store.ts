/**
 * A control plane whose API server stores its objects in a Keelson cluster. Provides the binaries that `up.sh` expects,
 * with two of them replaced.
 */

import { readdir, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile, TestCa, writePair } from '../certificates.ts'
import type { TestCluster } from '../cluster.ts'
import { startCluster } from '../cluster.ts'
import { freePorts } from '../free-port.ts'
import { temporaryDirectory } from '../temporary-directory.ts'
import { programsFolder } from './control-plane.ts'

/** A stub suffices, because `up.sh` waits for no output from etcd and stops it with a signal. */
const noEtcd = `#!/bin/sh
exec sleep infinity
`

/** Repeated --etcd-servers flags are merged, so the wrapper drops the first one, which points to the stub. */
const apiServer = (flags: readonly string[]) => `#!/bin/sh
[ "$1" = --etcd-servers ] || { echo "not the words of up.sh that this expects: $*" >&2; exit 2; }
shift 2
exec '${join(programsFolder(), 'kube-apiserver')}' ${flags.map((flag) => `'${flag}'`).join(' ')} "$@"
`

/**
 * Creates a temporary directory of binaries for `up.sh`. `flags` are for the API server and include `--etcd-servers`.
 */
export async function programsWithStore(
  flags: readonly string[],
): Promise<AsyncDisposable & { readonly path: string }> {
  const folder = await temporaryDirectory()
  const replaced = { etcd: noEtcd, 'kube-apiserver': apiServer(flags) }
  for (const name of await readdir(programsFolder())) {
    if (!(name in replaced)) await symlink(join(programsFolder(), name), join(folder.path, name))
  }
  for (const [name, text] of Object.entries(replaced)) {
    await writeFile(join(folder.path, name), text, { mode: 0o755 })
  }
  return folder
}

/** Three members that serve an API server over mutual TLS, as in production. Tests use a second, plaintext port. */
export class ApiServerStore implements AsyncDisposable {
  readonly cluster: TestCluster
  /** The directory of binaries for `up.sh`. */
  readonly programs: string
  readonly #folders: readonly AsyncDisposable[]

  private constructor(cluster: TestCluster, programs: string, folders: readonly AsyncDisposable[]) {
    this.cluster = cluster
    this.programs = programs
    this.#folders = folders
  }

  /** `flags` are additional API server flags. */
  static async start(flags: readonly string[]): Promise<ApiServerStore> {
    const certificates = await temporaryDirectory()
    const authority = new TestCa('store')
    const ca = await replaceFile(join(certificates.path, 'ca.pem'), authority.cert)
    const server = await writePair(certificates.path, 'server', authority.issue({ hosts: ['127.0.0.1'] }))
    const client = await writePair(certificates.path, 'client', authority.issue({ cn: 'kube-apiserver' }))
    const secured = (await freePorts(3)).map((port) => `https://127.0.0.1:${port}`)
    const cluster = await startCluster({
      members: secured.length,
      args: ['--client-cert-auth', `--trusted-ca-file=${ca}`, `--cert-file=${server.cert}`, `--key-file=${server.key}`],
      prepare: ({ members }) => {
        for (const [i, member] of members.entries()) {
          member.args = [...member.args, `--listen-client-urls=http://${member.endpoint},${secured[i]}`]
        }
      },
    })
    const programs = await programsWithStore([
      `--etcd-servers=${secured.join(',')}`,
      `--etcd-cafile=${ca}`,
      `--etcd-certfile=${client.cert}`,
      `--etcd-keyfile=${client.key}`,
      ...flags,
    ])
    return new ApiServerStore(cluster, programs.path, [programs, certificates])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]()
    for (const folder of this.#folders) await folder[Symbol.asyncDispose]()
  }
}
