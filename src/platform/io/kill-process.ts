/** `process.execve`, which Node.js 20 lacks. */
export const { execve } = process as {
  execve?: (file: string, args: readonly string[], env: NodeJS.ProcessEnv) => never
}

/**
 * Terminates this process at once. Unlike `process.exit`, it does not wait for the thread pool, where a call may be
 * blocked forever. Only the main thread may call it.
 */
export function killProcess(): never {
  process.kill(process.pid, 'SIGKILL')
  // Linux discards that signal for process 1 of a container. `execve` also terminates every thread, and the new program
  // exits with the code that SIGKILL would have caused.
  execve?.(process.execPath, [process.execPath, '--eval', 'process.exitCode = 137'], {})
  // The last resort, because it may write a core file. It ends in a processor fault, which process 1 cannot ignore.
  process.abort()
}
