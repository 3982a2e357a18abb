/**
 * Builds a release of one tag into one directory: the images, the chart archive, the npm packages, checksums, the tag's
 * section of the changelog, and a script that publishes them. Everything is built from `git archive`, so the working
 * tree has no effect.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { parse, parseDocument } from 'yaml'

export interface ReleaseOptions {
  readonly repository: string
  /** `v1.2.3` or `1.2.3`. */
  readonly tag: string
  /** An absolute path. The directory is created atomically. */
  readonly out: string
  /** The registry for the image and the chart, such as `registry.example/team`. */
  readonly registry: string
  readonly helm: string
  /** `docker` or a compatible program. If undefined, no image is built. */
  readonly builder: string | undefined
  readonly tell: (step: string) => void
}

interface Build extends ReleaseOptions {
  readonly version: string
  /** Directory with the files of the tag. */
  readonly source: string
  /** Staging directory that is renamed to `out`. */
  readonly staged: string
}

/** @throws Error describing the problem, after all temporary files have been removed */
export function release(options: ReleaseOptions): void {
  const version = checkOptions(options)
  mkdirSync(dirname(options.out), { recursive: true })
  const staged = `${options.out}.${process.pid}`
  mkdirSync(staged)
  const build = { ...options, version, staged, source: mkdtempSync(join(tmpdir(), 'keelson-release-')) }
  try {
    for (const step of [
      exportTag,
      checkVersions,
      writeNotes,
      packChart,
      installPackages,
      crossCompileRocksDb,
      buildImages,
      packPackages,
      writePublisher,
      writeChecksums,
    ])
      step(build)
    renameSync(staged, options.out)
  } finally {
    for (const directory of [build.source, staged]) rmSync(directory, { recursive: true, force: true })
  }
}

/** @returns the version */
function checkOptions({ repository, tag, registry, out }: ReleaseOptions): string {
  const version = /^v?(\d+\.\d+\.\d+(?:-[\w.-]+)?)$/.exec(tag)?.[1]
  if (version === undefined) throw new Error(`the tag ${JSON.stringify(tag)} is not a version: use a tag like v1.2.3`)
  if (!/^[a-z0-9][a-z0-9.-]*(:\d+)?(\/[a-z0-9._-]+)*$/.test(registry)) {
    throw new Error(
      `--registry is ${JSON.stringify(registry)}: write a host and a path in lower case, like registry.example/team`,
    )
  }
  if (run(repository, 'git', 'tag', '--list', tag) === '')
    throw new Error(`there is no tag ${tag}: create it with git tag ${tag}`)
  if (existsSync(out)) throw new Error(`${out} already exists: remove it, or choose another --out`)
  return version
}

function run(cwd: string, program: string, ...args: readonly string[]): string {
  const { status, error, stdout, stderr } = spawnSync(program, args, { cwd, encoding: 'utf8', maxBuffer: 2 ** 28 })
  if (error !== undefined) throw new Error(`cannot run ${program} (${error.message}): install it, or see --help`)
  if (status !== 0) throw new Error(`${program} ${args.join(' ')} failed:\n${stdout}${stderr}`)
  return stdout
}

function readSourceFile({ source }: Build, file: string): string {
  return new TextDecoder().decode(readFileSync(join(source, file))).replaceAll('\r\n', '\n')
}

function exportTag({ repository, tag, source }: Build): void {
  const archive = join(source, 'source.tar')
  run(repository, 'git', 'archive', `--output=${archive}`, `refs/tags/${tag}`)
  run(source, 'tar', '-xf', archive)
  rmSync(archive)
}

function checkVersions(build: Build): void {
  const places = [
    ['package.json', 'version'],
    ['helm/keelson/Chart.yaml', 'version'],
    ['helm/keelson/Chart.yaml', 'appVersion'],
  ] as const
  for (const [file, field] of places) {
    const found: unknown = parse(readSourceFile(build, file))[field]
    if (found !== build.version)
      throw new Error(`${field} in ${file} is ${found} at ${build.tag}: set it to ${build.version}, and tag again`)
  }
}

function writeNotes(build: Build): void {
  const { version, tag, staged } = build
  const part = readSourceFile(build, 'CHANGELOG.md')
    .split(/^(?=## )/m)
    .find((text) => /^## (\S+)/.exec(text)?.[1] === version)
  if (part === undefined)
    throw new Error(`CHANGELOG.md has no heading "## ${version}" at ${tag}: add it, and tag again`)
  writeFileSync(join(staged, 'NOTES.md'), `${part.trimEnd()}\n`)
}

/** Packages the chart with the published image as its default, so that it installs without any values. */
function packChart(build: Build): void {
  const { source, staged, registry, helm, version, tell } = build
  tell('packing the chart')
  const file = 'helm/keelson/values.yaml'
  const values = parseDocument(readSourceFile(build, file))
  values.setIn(['image', 'repository'], `${registry}/keelson`)
  writeFileSync(join(source, file), values.toString())
  run(source, helm, 'package', 'helm/keelson', `--destination=${staged}`)
  // Rename the archive, because npm gives its own archive the same name.
  renameSync(join(staged, `keelson-${version}.tgz`), join(staged, `keelson-chart-${version}.tgz`))
}

function installPackages({ source }: Build): void {
  run(source, 'npm', 'ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund')
}

/** The npm package takes the module from the source directory. */
function crossCompileRocksDb({ source, tell }: Build): void {
  tell('cross-compiling RocksDB for arm64')
  run(source, process.execPath, 'deploy/rocksdb/cross-compile.mjs')
}

const architectures = ['amd64', 'arm64'] as const

/** The multi-platform image, and the image of each architecture that it lists. */
function imagesOf({ registry, version }: Build) {
  const list = `${registry}/keelson:${version}`
  const images = architectures.map((arch) => ({
    arch,
    name: `${list}-${arch}`,
    file: `keelson-image-${version}-${arch}.tar`,
  }))
  return { list, images }
}

/** Builds each architecture separately, because Docker's classic image store cannot hold a multi-platform image. */
function buildImages(build: Build): void {
  const { builder, source, staged, version, tell } = build
  if (builder === undefined) return
  for (const { arch, name, file } of imagesOf(build).images) {
    tell(`building ${name}`)
    const options = [`--platform=linux/${arch}`, `--build-arg=VERSION=${version}`, `--tag=${name}`]
    run(source, builder, 'build', '--file=deploy/Dockerfile', ...options, '.')
    run(source, builder, 'save', `--output=${join(staged, file)}`, name)
  }
}

/**
 * With the containerd image store, the default since Docker 29, each image is an index that also lists a provenance attestation.
 * `docker manifest create` rejects an index as a source, while `buildx imagetools create` accepts both forms. Podman has only `manifest`.
 */
function imagePublishCommands(build: Build): string[] {
  const { list, images } = imagesOf(build)
  const names = images.map(({ name }) => name).join(' ')
  return [
    `: "\${BUILDER:=docker}"`,
    ...images.flatMap(({ name, file }) => [`"$BUILDER" load --input=${file}`, `"$BUILDER" push ${name}`]),
    'if "$BUILDER" --version | grep -qi podman; then',
    `  "$BUILDER" manifest create --amend ${list} ${names}`,
    `  "$BUILDER" manifest push ${list}`,
    'else',
    `  "$BUILDER" buildx imagetools create --tag ${list} ${names}`,
    'fi',
  ]
}

function packPackages({ source, staged, tell }: Build): void {
  tell('building the npm packages')
  run(source, 'npm', 'run', 'build')
  run(source, 'npm', 'pack', `--pack-destination=${staged}`)
  run(source, process.execPath, 'scripts/release/pack-client.ts', staged)
}

function writePublisher(build: Build): void {
  const { builder, registry, version, staged } = build
  const distTag = version.includes('-') ? 'next' : 'latest'
  const lines = [
    '#!/bin/sh',
    `# Publishes Keelson ${version}. Log in to ${registry} and to npm first. Arguments go to npm publish.`,
    'set -eu',
    'cd "$(dirname "$0")"',
    'sha256sum -c SHA256SUMS',
    ...(builder === undefined ? [] : imagePublishCommands(build)),
    `helm push keelson-chart-${version}.tgz oci://${registry}/charts`,
    ...['keelson', 'keelson-client'].map((name) => `npm publish ./${name}-${version}.tgz --tag=${distTag} "$@"`),
  ]
  writeFileSync(join(staged, 'publish.sh'), `${lines.join('\n')}\n`, { mode: 0o755 })
}

function writeChecksums({ staged }: Build): void {
  const sumOf = (name: string): string =>
    createHash('sha256')
      .update(readFileSync(join(staged, name)))
      .digest('hex')
  const lines = readdirSync(staged)
    .sort()
    .map((name) => `${sumOf(name)}  ${name}\n`)
  writeFileSync(join(staged, 'SHA256SUMS'), lines.join(''))
}
