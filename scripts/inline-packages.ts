/** Bundles the programs of a finished build again, as the image has them: with the packages that every run loads. */
import { bundlePrograms } from './bundle-programs.ts'

await bundlePrograms(process.cwd(), { inlinesPackages: true })
