/** The environment of a command under test. It shares the test runner's compile cache, which halves the CPU time of a short command. */
export const minimalEnv: Readonly<Record<string, string>> = {
  PATH: process.env['PATH'] ?? '',
  NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? '',
}
