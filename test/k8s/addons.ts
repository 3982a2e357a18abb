/** The programs that only the nightly Kubernetes tests run. The Go modules in `addons` pin their versions. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cacheDirectory, isInstalled } from '../support/install.ts'
import { skipLong } from '../support/kubernetes/control-plane.ts'

export const addonsModule = fileURLToPath(new URL('addons', import.meta.url))
const sources = ['go.mod', 'go.sum', 'prometheus/go.mod', 'prometheus/go.sum', 'network-policy/main.go'].map((name) =>
  join(addonsModule, name),
)
/** Holds the programs in `bin`, so that it can be the root file system of their images. */
export const addonsDirectory = cacheDirectory('kubernetes-addons', ...sources)
/** The Operator's own CRDs and manifests. */
export const operatorManifests = join(addonsDirectory, 'operator')
export const networkPolicyProgram = join(addonsDirectory, 'bin/network-policy')

export const skipWithoutAddons: string | false =
  skipLong || (!isInstalled(addonsDirectory) && 'the add-ons are not built: npm run tools -- kubernetes-addons')
