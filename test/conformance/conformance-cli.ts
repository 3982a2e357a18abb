/**
 * `npm run suite -- conformance`: runs the etcd conformance tests on Keelson, and on etcd 3.7 if available (`npm run
 * tools -- etcd` builds it).
 *
 *   npm run suite -- conformance --against http://127.0.0.1:2379    use a running server; it is written to and compacted,
 *                                                             and must have no other users meanwhile
 *   npm run suite -- conformance --regions 3                        use three regions of this size, from a non-leading region
 *   npm run suite -- conformance test/conformance/kv.test.ts        run a subset
 *   npm run suite -- conformance --random --minutes 60              send random requests to Keelson and etcd, and compare responses
 *   npm run suite -- conformance --random --seed 8124               start again from that sequence
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { etcdMissing } from '../support/etcd-process.ts'
import { compareAtRandom } from './random/run.ts'
import { startRegions } from './regions.ts'

const { values, positionals } = parseArgs({
  options: {
    against: { type: 'string' },
    regions: { type: 'string' },
    random: { type: 'boolean' },
    seed: { type: 'string', default: String(Date.now() % 2 ** 31) },
    minutes: { type: 'string', default: '10' },
  },
  allowPositionals: true,
})
if (values.random === true) process.exit(await random(Number(values.seed), Number(values.minutes)))

/** @returns the exit code */
async function random(seed: number, minutes: number): Promise<number> {
  const missing = etcdMissing()
  if (missing !== undefined) {
    console.error(missing)
    return 2
  }
  console.log(`seed ${seed}, for ${minutes} minutes`)
  const untilMs = Date.now() + minutes * 60_000
  const difference = await compareAtRandom({
    seed,
    stepsEach: 400,
    goesOn: () => Date.now() < untilMs,
    say: (line) => console.log(line),
  })
  if (difference === undefined) return 0
  console.error(`answered differently: ${difference}`)
  return 1
}

const runner = fileURLToPath(new URL('../run.ts', import.meta.url))
const places = positionals.length > 0 ? positionals : ['test/conformance']
if (values.against !== undefined && !/^http:\/\/[^/]+\/?$/.test(values.against)) {
  console.error(`--against takes an address such as http://127.0.0.1:2379, not ${values.against}`)
  process.exit(2)
}
if (values.regions !== undefined && (!/^[1-5]$/.test(values.regions) || values.against !== undefined)) {
  console.error(`--regions=${values.regions}: give the number of members in a region, 1 to 5, and no --against`)
  process.exit(2)
}
process.exit(await (values.regions === undefined ? runTests(values.against) : onRegions(Number(values.regions))))

/** @returns the exit code */
async function runTests(against: string | undefined): Promise<number> {
  const env =
    against === undefined ? {} : { KEELSON_CONFORMANCE_AGAINST: against, KEELSON_CONFORMANCE_REGIONS: values.regions }
  // Run the files sequentially, because on a shared server they would see each other's revisions.
  const child = spawn(process.execPath, [runner, '--test-concurrency=1', ...places], {
    stdio: 'inherit',
    env: { ...process.env, ...env },
  })
  await once(child, 'exit')
  return child.exitCode ?? 1
}

async function onRegions(size: number): Promise<number> {
  await using regions = await startRegions(size)
  return await runTests(`http://${regions.endpoint}`)
}
