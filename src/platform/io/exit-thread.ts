/**
 * Ends the calling worker thread. The messages that it has posted are still delivered.
 *
 * A thread must not end by running out of work, because Node.js then blocks it until V8's urgent background tasks have
 * run. V8 may have only one background thread (see `startup-settings.ts`). If that is compiling for the blocked thread and
 * waits for it to collect garbage, neither continues (nodejs/node#54918), and the whole process loses its background thread.
 */
export function exitThread(): never {
  process.exit()
}
