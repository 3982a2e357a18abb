/** The programs as the image has them, for tests and benchmarks outside the image. */
import { existsSync } from 'node:fs'
import { cp, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { commandOutput } from './run-command.ts'

/** What `deploy/launch` sets. A read-only root leaves no directory for a cache of the user's. */
export const imageEnvironment = {
  keelson: { NODE_DISABLE_COMPILE_CACHE: '1', _KEELSON_IMAGE: '1' },
  keelsonctl: { NODE_DISABLE_COMPILE_CACHE: '1', NODE_OPTIONS: '--max-semi-space-size=8' },
} as const

/** Copies the build in `tree` to the new directory `copy`, and repeats the Dockerfile's steps there. Returns the server program. */
export async function copyAsInImage(tree: string, copy: string): Promise<string> {
  for (const name of ['dist', 'deploy', 'package.json'])
    await cp(join(tree, name), join(copy, name), { recursive: true })
  await symlink(join(tree, 'node_modules'), join(copy, 'node_modules'))
  const steps = [join(tree, 'scripts/inline-packages'), join(copy, 'deploy/train-code-caches')].flatMap((step) => [
    `${step}.ts`,
    `${step}.mjs`,
  ])
  // Releases before 0.8 have neither step, and 0.8 and 0.9 have them in JavaScript.
  for (const step of steps.filter(existsSync)) await commandOutput(process.execPath, [step], { cwd: copy })
  return join(copy, 'dist/cli/keelson.js')
}

/** What a program that ran with `NODE_DEBUG=keelson` has printed about its code caches. */
export function cacheReports(stderr: string): string[] {
  return stderr.match(/(?<=^KEELSON \d+: ).*/gm) ?? []
}
