/**
 * `npm run fuzz -- certificates`: compares the certificate verifier with Go's on mutated chains.
 *
 *   npm run fuzz -- certificates --minutes 30            start at a time-based seed
 *   npm run fuzz -- certificates --seed 81 --minutes 0   repeat one seed
 */
import { parseArgs } from 'node:util'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { casesPerSeed, compareWithGo } from './compare-with-go.ts'
import { buildGoVerifier } from './go-verifier.ts'

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '1' },
    seed: { type: 'string', default: String(Date.now() % 2 ** 31) },
  },
})
const directory = await temporaryDirectory()
const totals = { cases: 0, acceptedByBoth: 0, rejectedByBoth: 0, acceptedOnlyByGo: 0, acceptedOnlyByKeelson: 0 }
const stricterReasons = new Map<string, number>()
try {
  const verifyInGo = buildGoVerifier(directory.path)
  const endMs = performance.now() + Number(values.minutes) * 60_000
  let seed = Number(values.seed)
  do {
    const { acceptedByBoth, rejectedByBoth, stricter, findings } = compareWithGo(verifyInGo, seed)
    for (const { reason, input } of findings) console.log(`seed ${seed}: only Go rejects, with "${reason}":\n${input}`)
    for (const reason of stricter) {
      const kind = reason.replace(/".*"|\d+/gs, '_')
      stricterReasons.set(kind, (stricterReasons.get(kind) ?? 0) + 1)
    }
    totals.cases += casesPerSeed
    totals.acceptedByBoth += acceptedByBoth
    totals.rejectedByBoth += rejectedByBoth
    totals.acceptedOnlyByGo += stricter.length
    totals.acceptedOnlyByKeelson += findings.length
    console.log(`after seed ${seed++}: ${JSON.stringify(totals)}`)
  } while (performance.now() < endMs)
} finally {
  await directory[Symbol.asyncDispose]()
}
for (const [reason, count] of stricterReasons) console.log(`stricter than Go ${count} times: ${reason}`)
if (totals.acceptedOnlyByKeelson > 0) process.exitCode = 1
