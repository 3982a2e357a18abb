/** Runs every code block of the client guide, and every recipe, against a real member, and compares the output with the block's comments. */

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { transform } from 'esbuild'
import { TestCa, writePair } from '../../support/certificates.ts'
import { readRecipes, readSnippets, type Snippet } from '../../support/client-guide.ts'
import { compiledUrl } from '../../support/compiled.ts'
import { freePorts } from '../../support/free-port.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const library = JSON.stringify(compiledUrl('src/client/index.ts'))

/** Wraps a block in a module that provides `client` and exports what the block prints. */
async function createModule({ code }: Snippet, endpoint: string): Promise<string> {
  const client = `await using client = new GuideClient({ endpoints: '${endpoint}' })`
  const source = `
    import { format } from 'node:util'
    import { Client as GuideClient } from ${library}
    export let output = ''
    const console = { log: (...values) => { output += format(...values) + '\\n' } }
    ${code.includes('new Client(') ? '' : client}
    ${code.replaceAll("'keelson-client'", library)}`
  // The default timeouts are too short for a loaded machine.
  const patient = source.replaceAll(/\{\s+endpoints:/g, '{ dialTimeoutMs: 60_000, requestTimeoutMs: 60_000, endpoints:')
  return (await transform(patient, { format: 'esm', target: 'node26' })).code
}

test('every code block of the client guide, and every recipe, prints what its comments say', async (t) => {
  const directory = testDirectory(t)
  const ca = new TestCa('guide')
  const caFile = join(directory, 'ca.pem')
  await writeFile(caFile, ca.cert)
  const { cert, key } = await writePair(directory, 'server', ca.issue({ hosts: ['127.0.0.1'] }))
  const [plain = '', secure = ''] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`)
  await using _server = await KeelsonProcess.start({
    dataDir: join(directory, 'data'),
    args: [`--listen-client-urls=http://${plain},https://${secure}`, `--cert-file=${cert}`, `--key-file=${key}`],
  })

  const snippets = [...readRecipes(plain), ...readSnippets(plain)].map((snippet) => ({
    ...snippet,
    code: snippet.code.replace(`https://${plain}`, `https://${secure}`).replace("'ca.pem'", JSON.stringify(caFile)),
  }))
  assert.ok(snippets.length > 10)
  // Enabling authentication would lock out the other blocks, so the blocks that log in run last. The recipe creates their user.
  const logsIn = ({ code }: Snippet): number => Number(code.includes('credentials:'))
  for (const [index, snippet] of snippets.toSorted((a, b) => logsIn(a) - logsIn(b)).entries()) {
    await t.test(snippet.heading, async () => {
      const file = join(directory, `snippet-${index}.mjs`)
      await writeFile(file, await createModule(snippet, plain))
      assert.equal((await import(pathToFileURL(file).href)).output, snippet.output)
    })
  }
})
