/** Where `npm run tools -- client-drivers` installs the libraries that are not part of this project's own dependencies. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cacheDirectory, toolCache } from '../../../support/install.ts'

export const driverFile = (name: string): string => fileURLToPath(new URL(`drivers/${name}`, import.meta.url))

export const jetcdDirectory = cacheDirectory('jetcd', driverFile('pom.xml'), driverFile('JetcdDriver.java'))
export const jetcdClassPath = `${jetcdDirectory}:${jetcdDirectory}/*`
export const pythonDirectory = cacheDirectory('python-drivers', driverFile('requirements.txt'))

/** A release that stays with a member that returns `Unavailable`, and the newest. */
export const patroniVersions = ['4.0.5', '5.0.0']
/** Holds only Patroni. PostgreSQL, Python and the dependencies are those of `consumers patroni`. */
export const patroniDirectory = (version: string): string => join(toolCache, `patroni-package-${version}`)
