/**
 * Maps HTTP paths to routes. A pattern is an exact path, or a prefix followed by `*`. An exact path wins over a prefix,
 * and prefixes are tried in order. Responses to an unknown path or method are left to the caller, because each API has
 * its own.
 */
export class Router<Route> {
  readonly #exact = new Map<string, Route>()
  readonly #prefixes: [string, Route][] = []

  constructor(routes: Readonly<Record<string, Route>>) {
    for (const [pattern, route] of Object.entries(routes)) {
      if (pattern.endsWith('*')) this.#prefixes.push([pattern.slice(0, -1), route])
      else this.#exact.set(pattern, route)
    }
  }

  find(path: string): Route | undefined {
    return this.#exact.get(path) ?? this.#prefixes.find(([prefix]) => path.startsWith(prefix))?.[1]
  }
}
