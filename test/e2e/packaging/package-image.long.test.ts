/**
 * Runs the build stages of deploy/Dockerfile in order without a container engine: each stage is a directory, COPY copies and RUN runs
 * a shell. This finds missing files and failing commands. The stage that installs Debian's packages is replaced by its result.
 * `npm run suite -- image` builds and runs the whole image.
 */
import assert from 'node:assert/strict'
import { cp, mkdir, readdir, readFile, rename } from 'node:fs/promises'
import { basename, join, relative } from 'node:path'
import { test } from 'node:test'
import { addImageEngine, imageEngineDirectory, missingImageEngine } from '../../support/image-engine.ts'
import { assertProgramsWork, type Machine, machineWithoutCompiler, projectRoot } from '../../support/installation.ts'

const dockerfile = await readFile(join(projectRoot, 'deploy/Dockerfile'), 'utf8')
const [, imageNode] = /^ARG NODE=(\d+)$/m.exec(dockerfile) ?? []
const workdir = '/opt/keelson'
const skip =
  missingImageEngine ||
  (!(process.version.startsWith(`v${imageNode}.`) && process.platform === 'linux' && process.arch === 'x64') &&
    `needs x64 Linux and the image's Node.js: npm run suite -- node ${imageNode}`)

async function runStage(machine: Machine, stage: string): Promise<void> {
  const [from = '', ...instructions] = stage.replaceAll('\\\n', '').split('\n')
  const directory = join(machine.home, from.split(' AS ')[1] ?? '')
  await mkdir(directory)
  for (const instruction of instructions.filter((line) => /^[A-Z]/.test(line))) {
    const [keyword, ...words] = instruction.split(' ')
    if (keyword === 'RUN') await machine.run(directory, 'sh', '-c', words.join(' '))
    else if (keyword === 'COPY') await copy(machine, words, directory)
    else assert.equal(instruction, `WORKDIR ${workdir}`)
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

test('the build stages produce working programs, whose only RocksDB is that of the stage that compiles it', {
  skip,
}, async (t) => {
  const machine = await machineWithoutCompiler(t)
  const compiled = join(machine.home, 'rocksdb')
  addImageEngine(compiled)
  await rename(imageEngineDirectory(compiled), join(compiled, 'system'))
  for (const stage of buildStages) if (!stage.includes(' AS rocksdb\n')) await runStage(machine, stage)
  const dist = join(machine.home, 'packages/dist')
  const modules = (await readdir(join(dist, 'native'), { recursive: true })).filter((name) => name.endsWith('.node'))
  assert.deepEqual(modules, ['system/linux-x64.node'])
  await machine.run(machine.home, 'node', 'packages/deploy/train-code-caches.ts')
  await assertProgramsWork(machine, join(dist, 'cli'), '.js')
})
