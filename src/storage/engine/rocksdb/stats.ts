/**
 * Reads RocksDB's statistics for operators. The package exposes only properties, so values that exist only in RocksDB's
 * human-readable stats table are parsed from that text.
 */
import type { EngineStats } from '../engine.ts'

const unitBytes: Readonly<Record<string, number>> = { KB: 2 ** 10, MB: 2 ** 20, GB: 2 ** 30, TB: 2 ** 40 }

/** `rocksdb.cfstats-no-file-histogram` has one row per level (`L0`, `L1`, ...) and a `Sum` row with the totals. */
const statsProperty = 'cfstats-no-file-histogram'

/** Matches `L0 2/0 10.50 MB 0.5 ...`: files, files being compacted, size. */
const levelRow = /^\s*L(\d+)\s+(\d+)\/\d+\s+([\d.]+) ([KMGT]B)\s/gm
/**
 * The size is followed by the score, seven GB columns, W-Amp, two rates, Comp(sec), CompMergeCPU(sec) and Comp(cnt).
 */
const sumRow = /^\s*Sum\s+\d+\/\d+\s+[\d.]+ [KMGT]B(?:\s+[\d.]+){10}\s+([\d.]+)\s+[\d.]+\s+(\d+)\s/m
/** The stalls of RocksDB 9.10. Those of 6.17 follow. */
const stallTotals = /^Write Stall \(count\): .*total-delays: (\d+), total-stops: (\d+)/m
const stallsLine = /^Stalls\(count\): (.*)$/m
/** Entries in the stalls line that are totals or are already counted under another reason. */
const notAReason = /_with_compaction$|^total count$|^interval/

type Table = Pick<EngineStats, 'levels' | 'compactions' | 'compactionSeconds' | 'stalls'>

/** Missing values count as 0, because the table is meant for people and its layout is up to RocksDB. */
export function parseStats(text: string): Table {
  const levels = [...text.matchAll(levelRow)].map(([, level = '', files = '', size = '', unit = '']) => ({
    level: Number(level),
    files: Number(files),
    bytes: Math.round(Number(size) * (unitBytes[unit] ?? 1)),
  }))
  const [, seconds = '0', count = '0'] = sumRow.exec(text) ?? []
  const [, delays = 0, stops = 0] = stallTotals.exec(text) ?? []
  let stalls = Number(delays) + Number(stops)
  for (const part of (stallsLine.exec(text)?.[1] ?? '').split(', ')) {
    const [, times = '0', reason = ''] = /^(\d+) (.*)$/.exec(part) ?? []
    if (!notAReason.test(reason)) stalls += Number(times)
  }
  return { levels, compactions: Number(count), compactionSeconds: Number(seconds), stalls }
}

/**
 * @param number reads a numeric property
 * @param text reads a string property
 */
export function readStats(number: (name: string) => number, text: (name: string) => string): EngineStats {
  return {
    ...parseStats(text(statsProperty)),
    pendingCompactionBytes: number('estimate-pending-compaction-bytes'),
    runningCompactions: number('num-running-compactions'),
    runningFlushes: number('num-running-flushes'),
    memTableBytes: number('cur-size-all-mem-tables'),
    immutableMemTables: number('num-immutable-mem-table'),
    blockCacheBytes: number('block-cache-usage'),
    delayedWriteBytesPerSecond: number('actual-delayed-write-rate'),
    writeStopped: number('is-write-stopped') !== 0,
  }
}
