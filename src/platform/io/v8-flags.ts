import { setFlagsFromString } from 'node:v8'

const current = new Map<string, number | boolean>()

/**
 * Changes a flag that V8 rereads while it runs. Avoid it during startup, because a changed flag makes Node.js recompile
 * the built-in modules that it loads later.
 */
export function setV8Flag(name: string, value: number | boolean): void {
  if (current.get(name) === value) return
  current.set(name, value)
  setFlagsFromString(typeof value === 'number' ? `--${name}=${value}` : `--${value ? '' : 'no-'}${name}`)
}
