/** Where `npm run tools -- rpc-suites` builds the third-party protocol test suites. `go-tools/go.mod` pins their versions. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cacheDirectory, isInstalled } from '../support/install.ts'

export const suitesModule = fileURLToPath(new URL('go-tools', import.meta.url))
export const suitesDirectory = cacheDirectory('rpc-suites', join(suitesModule, 'go.mod'))

/** The Go package of each program. */
export const suitePackages = {
  h2spec: 'github.com/summerwind/h2spec/cmd/h2spec',
  'grpc-interop-client': 'google.golang.org/grpc/interop/client',
}

/** The reason to skip the tests that run these programs, or false. */
export const suitesMissing = !isInstalled(suitesDirectory) && 'not built: run `npm run tools -- rpc-suites`'

export function suiteProgram(name: keyof typeof suitePackages): string {
  return join(suitesDirectory, name)
}
