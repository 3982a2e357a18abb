/**
 * Compiles the tests and sources once for all test files. Each file runs in its own process, and compiling there would
 * take longer than most tests. Files unchanged since the last run are skipped.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { compiledPath, compileModule } from '../support/compiled.ts'
import { root, sourceFiles } from './sources.ts'

const digestsFile = compiledPath('digests.json')
const read = (file: string): string => readFileSync(join(root, file), 'utf8')

/** Renames the file into place, because another run may be reading it. */
function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(`${path}.${process.pid}`, text)
  renameSync(`${path}.${process.pid}`, path)
}

export async function compile(): Promise<void> {
  // The output contains absolute paths, so it is stale in a checkout that has moved.
  const compiler = createHash('sha256').update(root + read('test/support/compiled.ts') + read('package.json'))
  const earlier: Record<string, string> = existsSync(digestsFile) ? JSON.parse(readFileSync(digestsFile, 'utf8')) : {}
  const digests: Record<string, string> = {}
  const compileIfChanged = async (file: string) => {
    const text = read(file)
    digests[file] = compiler.copy().update(text).digest('hex')
    return digests[file] === earlier[file] ? [] : [{ file, ...(await compileModule(join(root, file), text)) }]
  }
  // Nothing is written unless every file compiles, so that the digests describe the output.
  const outputs = (await Promise.all(sourceFiles.map(compileIfChanged))).flat()
  for (const { file, code, map } of outputs) {
    write(compiledPath(file), code)
    write(`${compiledPath(file)}.map`, map)
  }
  for (const file of Object.keys(earlier)) if (!(file in digests)) rmSync(compiledPath(file), { force: true })
  write(digestsFile, JSON.stringify(digests))
}
