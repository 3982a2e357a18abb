export type Replace = <T, Name extends keyof T>(prototype: T, name: Name, method: T[Name]) => void

/** Runs `act` with the methods that `install` replaces, and then restores them. */
export function whileReplaced<T>(install: (replace: Replace) => void, act: () => T): T {
  using restores = new DisposableStack()
  install((prototype, name, method) => {
    const original = prototype[name]
    restores.defer(() => {
      prototype[name] = original
    })
    prototype[name] = method
  })
  return act()
}
