/** `npm run tools -- client-drivers`. A failed installation does not stop the others, but sets exit code 1. */
import { installations } from '../../../support/external-programs.ts'
import { createVirtualEnvironment, installOnce, step } from '../../../support/install.ts'
import {
  driverFile,
  jetcdClassPath,
  jetcdDirectory,
  patroniDirectory,
  patroniVersions,
  pythonDirectory,
} from './tools.ts'

function install(directory: string, prerequisite: string, steps: () => boolean): void {
  if (installOnce(directory, steps)) return
  console.error(`cannot install ${directory}: it needs ${prerequisite}`)
  process.exitCode = 1
}

install(jetcdDirectory, 'Maven 3.10 and JDK 25 or later', () => {
  const goal = 'org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies'
  const flags = ['--batch-mode', '--quiet', '--file', driverFile('pom.xml'), `-DoutputDirectory=${jetcdDirectory}`]
  return (
    step('mvn', [...flags, goal]) &&
    step('javac', ['--release', '25', '-cp', jetcdClassPath, '-d', jetcdDirectory, driverFile('JetcdDriver.java')])
  )
})

install(pythonDirectory, 'Python 3.15 or later with venv', () =>
  createVirtualEnvironment(pythonDirectory, driverFile('requirements.txt')),
)

for (const version of patroniVersions) {
  const directory = patroniDirectory(version)
  const args = ['-m', 'pip', 'install', '--quiet', '--no-deps', '--target', directory, `patroni==${version}`]
  install(directory, '`npm run tools -- consumers patroni`', () => step(installations.patroni.program('python'), args))
}
