/** The code blocks of the client guide and its recipes, which tests run as programs. `test-server.test.ts` runs the TypeScript block. */
import { readdirSync, readFileSync } from 'node:fs'

export interface Snippet {
  readonly heading: string
  readonly code: string
  /** The output that the block's `// =>` comments promise. */
  readonly output: string
}

/** Returns every JavaScript block, with the guide's endpoint replaced by `endpoint`. */
export function readSnippets(endpoint: string): Snippet[] {
  const page = readFileSync(new URL('../../docs/guides/client.md', import.meta.url), 'utf8')
  return page
    .split(/^#+ /m)
    .flatMap((section) =>
      [...section.matchAll(/^```js\n([\s\S]*?)^```/gm)].map(([, code = '']) =>
        toSnippet(section.slice(0, section.indexOf('\n')), code, endpoint),
      ),
    )
}

/** Like `readSnippets`, for the files in `examples/recipes`. */
export function readRecipes(endpoint: string): Snippet[] {
  const directory = new URL('../../examples/recipes/', import.meta.url)
  return readdirSync(directory).map((name) => toSnippet(name, readFileSync(new URL(name, directory), 'utf8'), endpoint))
}

function toSnippet(heading: string, code: string, endpoint: string): Snippet {
  const output = [...code.matchAll(/\/\/ => (.*)/g)].map(([, line]) => `${line}\n`).join('')
  return { heading, code: code.replaceAll('127.0.0.1:2379', endpoint), output }
}

/** Returns the guide's first example, which is a complete program. */
export function readFirstSnippet(endpoint: string): Snippet {
  const [first] = readSnippets(endpoint)
  if (first === undefined) throw new Error('the client guide has no code block')
  return first
}
