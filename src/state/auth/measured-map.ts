/**
 * A map of named records that keeps an estimate of their heap size. A record must not change while it is in the map.
 */
export class MeasuredMap<Value> extends Map<string, Value> {
  heapBytes = 0
  readonly #stringsOf: (value: Value) => readonly string[]

  /** @param stringsOf returns the strings of a record, whose number and length determine its size */
  constructor(stringsOf: (value: Value) => readonly string[]) {
    super()
    this.#stringsOf = stringsOf
  }

  override set(name: string, value: Value): this {
    this.heapBytes += this.#measure(name, value) - this.#measure(name, this.get(name))
    return super.set(name, value)
  }

  override delete(name: string): boolean {
    this.heapBytes -= this.#measure(name, this.get(name))
    return super.delete(name)
  }

  #measure(name: string, value: Value | undefined): number {
    if (value === undefined) return 0
    return this.#stringsOf(value).reduce((sum, text) => sum + 56 + text.length, 400 + 2 * name.length)
  }
}
