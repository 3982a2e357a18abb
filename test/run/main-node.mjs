// @ts-check
/** Prints the directory with the Node.js and npm that run the tests, for `.ci/run` to put first on the PATH. */
import { fetchNode, mainRelease } from '../support/node-releases.mjs'

console.log(fetchNode(mainRelease))
