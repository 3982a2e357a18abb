/**
 * Terminates this process at once. Unlike `process.exit`, it does not wait for the thread pool, where a call may be
 * blocked forever. Only the main thread may call it.
 */
export function killProcess(): never {
  process.kill(process.pid, 'SIGKILL')
  // Linux discards that signal for process 1 of a container. `execve` also terminates every thread, and the new program
  // exits with the code that SIGKILL would have caused.
  try {
    process.execve?.(process.execPath, [process.execPath, '--eval', 'process.exitCode = 137'], {})
  } finally {
    // The last resort if `execve` fails, because it may write a core file. It ends in a processor fault, which process 1 cannot ignore.
    process.abort()
  }
}
