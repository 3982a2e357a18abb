const sizeUnits = ['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB']

/** Formats a byte count with binary units, which flags and limits also use: `512 B`, `19.5 KiB`, `2 GiB`. */
export function formatBinarySize(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10))
  const value = bytes / 1024 ** power
  const rounded = power === 0 || value >= 100 ? Math.round(value) : Number(value.toPrecision(3))
  return `${rounded} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`
}

/** Formats a byte count with decimal units, as etcdctl does: `20 kB`, `2.1 GB`. */
export function formatByteSize(bytes: number): string {
  if (bytes < 10) return `${bytes} B`
  const unit = Math.min(sizeUnits.length - 1, Math.floor(Math.log10(bytes) / 3))
  const value = Math.floor((bytes / 1000 ** unit) * 10 + 0.5) / 10
  return `${value < 10 ? value.toFixed(1) : roundToEven(value)} ${sizeUnits[unit]}`
}

/** Rounds to the nearest integer, with ties to even, like Go's `%.0f`. */
export function roundToEven(value: number): number {
  const floor = Math.floor(value)
  if (value - floor !== 0.5) return Math.round(value)
  return floor % 2 === 0 ? floor : floor + 1
}
