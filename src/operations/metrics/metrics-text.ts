/** A minimal parser for the Prometheus text format. */
import { histogramQuantile } from '../../base/quantile.ts'

export interface Sample {
  readonly labels: { readonly [name: string]: string }
  readonly value: number
}

export class MetricsText {
  readonly #samples = new Map<string, Sample[]>()

  constructor(text: string) {
    for (const line of text.split('\n')) {
      const match = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)/.exec(line)
      if (match === null) continue
      const [, name = '', labels = '', value = ''] = match
      const sample = { labels: readLabels(labels), value: readValue(value) }
      const known = this.#samples.get(name)
      if (known === undefined) this.#samples.set(name, [sample])
      else known.push(sample)
    }
  }

  samples(name: string): readonly Sample[] {
    return this.#samples.get(name) ?? []
  }

  /** The sum of all samples of a metric, or undefined if there are none. */
  sum(name: string): number | undefined {
    const samples = this.samples(name)
    return samples.length === 0 ? undefined : samples.reduce((total, { value }) => total + value, 0)
  }

  /** Estimates a quantile of a histogram. Given an earlier page as `since`, counts only the later observations. */
  quantile(name: string, share: number, since?: MetricsText): number | undefined {
    const before = new Map(since?.samples(`${name}_bucket`).map(({ labels, value }) => [labels['le'], value]))
    const buckets = this.samples(`${name}_bucket`)
      .map(({ labels, value }) => ({
        bound: readValue(labels['le'] ?? ''),
        count: value - (before.get(labels['le']) ?? 0),
      }))
      .sort((a, b) => a.bound - b.bound)
    return histogramQuantile(buckets, share)
  }
}

function readLabels(text: string): { readonly [name: string]: string } {
  const pairs = [...text.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)]
  return Object.fromEntries(pairs.map(([, name = '', value = '']) => [name, value.replace(/\\(.)/g, '$1')]))
}

function readValue(text: string): number {
  return text === '+Inf' ? Number.POSITIVE_INFINITY : Number(text)
}
