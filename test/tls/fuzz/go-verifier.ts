/** Runs `go-verifier/main.go`, the reference for the certificate fuzzer. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { goBuild } from '../../support/install.ts'
import type { ChainCase } from './draw-chain.ts'

/** Returns Go's reason for rejecting each case, or the empty string where Go accepts it. */
export type GoVerifier = (cases: readonly ChainCase[]) => string[]

/** Builds the program into `directory`. It needs only Go's standard library. */
export function buildGoVerifier(directory: string): GoVerifier {
  const program = join(directory, 'go-verifier')
  const cwd = fileURLToPath(new URL('go-verifier', import.meta.url))
  if (!goBuild(cwd, program, '.')) throw new Error(`cannot build ${cwd}: see the output of go build above`)
  return (cases) => {
    const output = execFileSync(program, { input: cases.map(formatCase).join('\n'), maxBuffer: 2 ** 28 })
    return output
      .toString()
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as string)
  }
}

/** One input line of the program. */
export function formatCase({ trusted, presented, serverHost, nowMs }: ChainCase): string {
  const base64 = (encoded: Buffer): string => encoded.toString('base64')
  return JSON.stringify({ trusted: trusted.map(base64), presented: presented.map(base64), serverHost, nowMs })
}
