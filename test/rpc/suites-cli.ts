/** `npm run tools -- rpc-suites`: builds h2spec and grpc-go's interoperability client. */
import { join } from 'node:path'
import { goBuild, installOnce } from '../support/install.ts'
import { suitePackages, suitesDirectory, suitesModule } from './suites.ts'

const build = (): boolean =>
  Object.entries(suitePackages).every(([name, source]) => goBuild(suitesModule, join(suitesDirectory, name), source))

if (!installOnce(suitesDirectory, build)) {
  console.error('cannot build h2spec and the gRPC interoperability client: they need Go on the PATH')
  process.exitCode = 1
}
