/**
 * Runs the build stages of deploy/Dockerfile in order without a container engine: each stage is a directory, COPY copies and RUN runs
 * a shell. This finds missing files and failing commands. `npm run suite -- image` builds and runs the whole image.
 */
import assert from 'node:assert/strict'
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises'
import { basename, join, relative } from 'node:path'
import { test } from 'node:test'
import { assertProgramsWork, type Machine, machineWithoutCompiler, projectRoot } from '../../support/installation.ts'

const dockerfile = await readFile(join(projectRoot, 'deploy/Dockerfile'), 'utf8')
const [, imageNode] = /^ARG NODE=(\d+)$/m.exec(dockerfile) ?? []
const workdir = '/opt/keelson'
const skip =
  !(process.version.startsWith(`v${imageNode}.`) && process.platform === 'linux' && process.arch === 'x64') &&
  `needs x64 Linux and the image's Node.js: npm run suite -- node ${imageNode}`

async function runStage(machine: Machine, stage: string, buildArgs: Record<string, string>): Promise<void> {
  const [from = '', ...instructions] = stage.replaceAll('\\\n', '').split('\n')
  const directory = join(machine.home, from.split(' AS ')[1] ?? '')
  await mkdir(directory)
  const variables: string[] = []
  for (const instruction of instructions.filter((line) => /^[A-Z]/.test(line))) {
    const [keyword, ...words] = instruction.split(' ')
    if (keyword === 'RUN') await machine.run(directory, 'env', ...variables, 'sh', '-c', words.join(' '))
    else if (keyword === 'COPY') await copy(machine, words, directory)
    else if (keyword === 'ARG') {
      const [name = '', fallback = ''] = words.join(' ').split('=')
      variables.push(`${name}=${buildArgs[name] ?? fallback}`)
    } else assert.equal(instruction, `WORKDIR ${workdir}`)
  }
}

async function copy({ home, clone }: Machine, words: string[], directory: string): Promise<void> {
  const [, stage] = /^--from=(.+)/.exec(words[0] ?? '') ?? []
  const target = words.at(-1) ?? ''
  for (const source of words.slice(stage === undefined ? 0 : 1, -1)) {
    const from = stage === undefined ? join(clone, source) : join(home, stage, relative(workdir, source))
    await cp(from, join(directory, target, target.endsWith('/') ? basename(source) : ''), { recursive: true })
  }
}

const buildStages = dockerfile.split(/^FROM /m).slice(1, -1)

test('the build stages for amd64 produce working programs without a compiler', { skip }, async (t) => {
  const machine = await machineWithoutCompiler(t)
  for (const stage of buildStages) await runStage(machine, stage, { TARGETARCH: 'amd64' })
  await assertProgramsWork(machine, join(machine.home, 'packages/dist/cli'), '.js')
})

test('the build for arm64 compiles RocksDB, unless a release has cross-compiled it', { skip }, async (t) => {
  const stage = buildStages.find((text) => text.includes(' AS rocksdb\n')) ?? ''
  const machine = await machineWithoutCompiler(t)
  await assert.rejects(runStage(machine, stage, { TARGETARCH: 'arm64' }), /cannot compile RocksDB .*g\+\+ not found/)

  const released = await machineWithoutCompiler(t)
  await mkdir(join(released.clone, 'deploy/rocksdb/built'))
  await writeFile(join(released.clone, 'deploy/rocksdb/built/linux-arm64-5.2.1-checksums.node'), '')
  await runStage(released, stage, { TARGETARCH: 'arm64' })
})
