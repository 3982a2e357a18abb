/**
 * Measures a member's costs other than requests. Runs the workloads of `overhead-workloads.ts` on Keelson, etcd and another
 * build, alternating between them.
 */

import { join, resolve } from 'node:path'
import { EtcdProcess, etcdMissing } from '../support/etcd-process.ts'
import { etcdctlProgram } from '../support/etcd-programs.ts'
import { copyAsInImage, imageEnvironment } from '../support/image-programs.ts'
import { builtProgram, KeelsonProcess } from '../support/keelson-process.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { formatDecimal, median, ratioCells, ratioTitles, Table } from './figures.ts'
import { type Figures, overheadWorkloads, type Round, type Start, type Workload } from './overhead-workloads.ts'
import { type Build, createCluster, serverEnvironment } from './subjects.ts'

export interface OverheadsOptions {
  readonly rounds: number
  /** Names of the workloads to run. Undefined runs all. */
  readonly parts: readonly string[] | undefined
  /** Directory of another build to compare with. */
  readonly beside: string | undefined
}

/** These parts run a workload as the image runs the programs. The others run them as an installation from npm does. */
const imageParts: Readonly<Record<string, string>> = { 'image-start': 'start', 'image-get': 'get' }
const allParts = [...Object.keys(overheadWorkloads), ...Object.keys(imageParts)]

export async function overheads({ rounds, parts = allParts, beside }: OverheadsOptions): Promise<void> {
  const asked = parts.map((part) => ({ work: findWorkload(imageParts[part] ?? part), isImage: part in imageParts }))
  const others = new Map<string, Build>()
  if (etcdMissing() === undefined) others.set('etcd', undefined)
  if (beside !== undefined) others.set('beside', { program: resolve(beside, 'dist/cli/keelson.js') })
  const builds = [{}, ...others.values()]
  await using copies = await temporaryDirectory()
  const imageBuilds = asked.some(({ isImage }) => isImage) ? await copyBuildsAsInImage(builds, copies.path) : []
  const titles = ['keelson', ...[...others.keys()].flatMap((name) => [name, ...ratioTitles])]
  const table = new Table(`Medians of ${rounds} rounds, and of the ratios round by round`, [
    { title: '', width: 62, align: 'left' },
    ...titles.map((title) => ({ title, width: 8 })),
  ])
  for (const { work, isImage } of asked) {
    const [ours = [], ...theirs] = await runInterleaved(work, isImage ? imageBuilds : builds, rounds, isImage)
    for (const row of Object.keys(ours[0] ?? {})) {
      const of = (runs: readonly Figures[]): number[] => runs.map((figures) => figures[row] ?? Number.NaN)
      const compared = theirs.flatMap((runs) => [formatDecimal(median(of(runs)), 1), ...ratioCells(of(ours), of(runs))])
      table.row([isImage ? `as in the image: ${row}` : row, formatDecimal(median(of(ours)), 1), ...compared])
    }
  }
}

function findWorkload(name: string): Workload {
  const work = overheadWorkloads[name]
  if (work === undefined) throw new Error(`overheads has no part "${name}", only ${allParts.join(', ')}`)
  return work
}

async function copyBuildsAsInImage(builds: readonly Build[], directory: string): Promise<Build[]> {
  const copies: Build[] = []
  for (const [i, build] of builds.entries()) {
    const tree = join(build?.program ?? builtProgram, '../../..')
    copies.push(build && { program: await copyAsInImage(tree, join(directory, String(i))) })
  }
  return copies
}

/** @returns the results of each round, per server */
async function runInterleaved(
  work: Workload,
  servers: readonly Build[],
  rounds: number,
  isImage: boolean,
): Promise<Figures[][]> {
  const env = { ...serverEnvironment, ...(isImage && imageEnvironment.keelson) }
  await using data = await temporaryDirectory()
  const started: AsyncDisposable[] = []
  try {
    const prepared: { readonly round: Round; readonly runs: Promise<Figures>[] }[] = []
    for (const [i, build] of servers.entries()) {
      const pathOf = (name: string): string => join(data.path, `${i}-${name}`)
      const startHere: Start = async (name, args) => {
        const dataDir = pathOf(name)
        const member = await (build === undefined
          ? EtcdProcess.start(dataDir, args)
          : KeelsonProcess.start({ ...build, dataDir, args, env, sizesV8Pool: true }))
        started.push(member)
        return member
      }
      const round = await work(
        startHere,
        data.path,
        (name) => createCluster(build, 3, pathOf(name)),
        clientCommand(build, isImage),
      )
      prepared.push({ round, runs: [] })
    }
    for (let i = 0; i < rounds; i++) {
      for (const { round, runs } of prepared) runs.push(settled(await round(i)))
    }
    return await Promise.all(prepared.map(({ runs }) => Promise.all(runs)))
  } finally {
    for (const member of started) await member[Symbol.asyncDispose]()
  }
}

function clientCommand(build: Build, isImage: boolean): string[] {
  if (build === undefined) return [etcdctlProgram()]
  const variables = Object.entries(isImage ? imageEnvironment.keelsonctl : {}).map((pair) => pair.join('='))
  return ['env', ...variables, process.execPath, join(build.program ?? builtProgram, '../keelsonctl.js')]
}

async function settled(figures: Awaited<ReturnType<Round>>): Promise<Figures> {
  return Object.fromEntries(
    await Promise.all(Object.entries(figures).map(async ([row, figure]) => [row, await figure])),
  )
}
