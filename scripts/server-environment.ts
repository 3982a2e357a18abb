import { createRequire } from 'node:module'

/**
 * The environment variables that Node.js needs at startup to run the server (docs/guides/install.md). The user's
 * environment takes precedence. The project must be built.
 */
export function serverEnvironment(): NodeJS.ProcessEnv {
  const { runtimeEnvironment }: typeof import('../src/server/app/runtime-environment.ts') = createRequire(
    import.meta.url,
  )('../dist/server/app/runtime-environment.js')
  return { ...runtimeEnvironment, ...process.env }
}
