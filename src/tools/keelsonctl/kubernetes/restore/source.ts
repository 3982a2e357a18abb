/** Turns what the user has selected into a verified snapshot, at the place that can read it. */
import { posix, resolve } from 'node:path'
import { hexId } from '../../../../base/bytes.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { formatTime } from '../../../../base/human-time.ts'
import type { RestorePoint } from '../../../../operations/archive/choose-generation.ts'
import { readIdentityKeys } from '../../../../operations/backup/age-keys.ts'
import { isS3 } from '../../../../operations/backup/snapshot-store.ts'
import { badArguments, ExitCode, Failure } from '../../../../platform/command-line/failure.ts'
import { isSharedFile } from '../../../../platform/io/input-file.ts'
import { realFiles } from '../../../../platform/io/real-files.ts'
import { memberPod } from '../../../../platform/kubernetes/member-pod.ts'
import { readSecret } from '../release.ts'
import { copyToReader, type ReaderPod, startReaderPod, volumeTemplate } from './reader-pod.ts'
import { readControllerState } from './request.ts'
import { type ReachedPoint, reachedPoint, type VerifiedSnapshot, verifiedSnapshot } from './results.ts'
import { Runner } from './runner.ts'
import type { MemberVolume, Site } from './site.ts'
import { findArchiveTarget, findSnapshotTarget, listTargetArchive, listTargetSnapshots } from './targets.ts'

type ArchiveSelection = {
  readonly point: RestorePoint
  readonly allowsStaleUsers: boolean
  readonly cluster?: string | undefined
}
export type Selection = { readonly name: string } | ArchiveSelection

export interface Source extends VerifiedSnapshot {
  readonly description: string
  /** The highest revision of the backups next to this one. Clients may have seen it, even if no member is left that has it. */
  readonly highestRevision: number
  /** Yields the unencrypted file. */
  read(): AsyncIterable<Buffer>
}

/** Never names a time before a restored change, because users compare it with the time of their mistake. */
export function describeArchivePoint({ time, complete_until: completeUntil = time }: ReachedPoint): string {
  return Date.parse(completeUntil) < Date.parse(time)
    ? `the archive at ${time} (changes after ${completeUntil} may be missing)`
    : `the archive at ${completeUntil}`
}

/** In a reader pod. */
const scratchFile = '/tmp/restore.db'

/** Owns the pods that its sources are read from. */
export class SourceOpener implements AsyncDisposable {
  readonly #site: Site
  readonly #identities: Buffer | undefined
  readonly #readers: ReaderPod[] = []

  /** @param identities the content of an identity file, which reaches a pod only through stdin */
  private constructor(site: Site, identities: Buffer | undefined) {
    this.#site = site
    this.#identities = identities
  }

  static async create(site: Site, identityFiles: readonly string[]): Promise<SourceOpener> {
    return new SourceOpener(site, await readPrivateKeys(site, identityFiles))
  }

  async open(selection: Selection, volumes: readonly MemberVolume[]): Promise<Source> {
    if ('point' in selection) return this.#openArchive(selection)
    const { name } = selection
    if ((await realFiles.stat(name))?.isDirectory === false) {
      if (!isSharedFile(name))
        throw badArguments(
          `the snapshot ${name} must be a regular file, because it is read several times: save it to a file first`,
        )
      const { session, signal } = this.#site
      return this.#verify(Runner.local(session, signal), [resolve(name)], `the local file ${name}`)
    }
    const keepers = volumes.filter(({ kept }) => kept.some((each) => each.name === name))
    return keepers.length > 0 ? this.#openKept(name, keepers) : this.#openSnapshot(name)
  }

  async #openSnapshot(given: string): Promise<Source> {
    const target = await findSnapshotTarget(this.#site)
    if (target === undefined)
      throw badArguments(
        `${given} is not a local file, and the release has no backup target: set backup.enabled, with the bucket or volume that holds the snapshot`,
      )
    const { runner } = await this.#startReader(target.template)
    const listed = await listTargetSnapshots(runner, target)
    const isFullName = isS3(given) || given.startsWith(`${posix.dirname(target.location)}/`)
    const name = isFullName ? given : listed.find((each) => posix.basename(each.name) === given)?.name
    if (name === undefined)
      throw badArguments(
        `${given} is neither a local file nor a backup of this release: see '${this.#site.plugin} backups'`,
      )
    const revisions = listed.map(({ revision }) => revision)
    return this.#verify(runner, [name, ...target.storeFlags], `the snapshot ${name}`, revisions)
  }

  async #openArchive({ point: { timeMs, revision }, allowsStaleUsers, cluster }: ArchiveSelection): Promise<Source> {
    const target = await findArchiveTarget(this.#site)
    if (target === undefined)
      throw badArguments(
        `the release has no archive, because backup.archive.enabled is not set: name a snapshot from '${this.#site.plugin} backups'`,
      )
    const { runner } = await this.#startReader(target.template)
    const flags = [
      '--write-out=json',
      `--allow-stale-users=${allowsStaleUsers}`,
      ...target.storeFlags,
      ...this.#identityFlags,
    ]
    if (timeMs !== undefined) flags.push(`--to-time=${formatTime(timeMs)}`)
    if (revision !== undefined) flags.push(`--to-revision=${revision}`)
    const { generations } = await listTargetArchive(runner, target)
    const clusterId = hexId((await readControllerState(this.#site)).record?.clusterId ?? 0n)
    const hasOthers = generations.some((each) => each.cluster_id !== clusterId)
    if (cluster !== undefined) flags.push(`--cluster=${cluster}`)
    else if (hasOthers && generations.some((each) => each.cluster_id === clusterId))
      flags.push(`--cluster=${clusterId}`)
    const reached = await runner.json(reachedPoint, ['archive', 'restore', target.location, scratchFile, ...flags], {
      input: this.#identities,
    })
    const revisions = generations.flatMap((each) => [each.from_revision, each.to_revision])
    return this.#verify(runner, [scratchFile], describeArchivePoint(reached), revisions)
  }

  /** The members stopped one after another, so their copies can end at different revisions. */
  async #openKept(name: string, keepers: readonly MemberVolume[]): Promise<Source> {
    const { session, signal, members } = this.#site
    const sources: Source[] = []
    for (const member of keepers) {
      try {
        const { template, hasVolume } = await volumeTemplate(this.#site, member)
        const reader = await this.#startReader(template)
        const path = hasVolume ? posix.join(member.dataDir, name) : await copyToReader(this.#site, member, name, reader)
        await reader.runner.run(['snapshot', 'save', `--data-dir=${path}`, scratchFile])
        sources.push(await this.#verify(reader.runner, [scratchFile], `${name} of ${member.name}`))
      } catch (error) {
        signal.throwIfAborted()
        session.printStderr(`Warning: cannot read ${name} of ${member.name}: ${errorMessage(error)}`)
      }
    }
    const [newest] = sources.sort((a, b) => b.revision - a.revision)
    if (newest === undefined) throw new Failure(ExitCode.Error, `no copy of ${name} can be read`)
    if (sources.length < members.length)
      session.printStderr(
        `Warning: ${name} was read in ${sources.length} of ${members.length} pods. Another volume may have later writes.`,
      )
    return newest
  }

  async #verify(
    runner: Runner,
    file: readonly string[],
    description: string,
    revisions: readonly unknown[] = [],
  ): Promise<Source> {
    const step = (name: string): string[] => ['k8s', 'agent', name, ...file, ...this.#identityFlags]
    const options = { input: this.#identities }
    const verified = await runner.json(verifiedSnapshot, step('verify'), options)
    const highestRevision = Math.max(verified.revision, ...revisions.filter((each) => typeof each === 'number'))
    return { ...verified, description, highestRevision, read: () => runner.stream(step('send'), options) }
  }

  get #identityFlags(): string[] {
    return this.#identities === undefined ? [] : ['--identity=-']
  }

  async #startReader(template: Parameters<typeof startReaderPod>[1]): Promise<ReaderPod> {
    const reader = await startReaderPod(this.#site, template)
    this.#readers.push(reader)
    return reader
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#readers.map((reader) => reader[Symbol.asyncDispose]()))
  }
}

/** Returns the content of an identity file with the keys of `--identity`, or else of the chart's `restore.identitySecret`. */
export async function readPrivateKeys(
  { namespace, members }: Site,
  files: readonly string[],
): Promise<Buffer | undefined> {
  if (files.length > 0) return Buffer.from((await readIdentityKeys(files)).join('\n'))
  const { volume, file } = memberPod.restoreIdentity
  const name = members.flatMap(({ pod }) => pod.spec?.volumes ?? []).find((each) => each.name === volume)
    ?.secret?.secretName
  return name === undefined ? undefined : (await readSecret(namespace, name, 'pass --identity'))?.get(file)
}
