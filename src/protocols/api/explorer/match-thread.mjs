/**
 * The worker thread of one search (see matcher.ts). It is plain JavaScript so that it starts the same way from source
 * and from dist/.
 */
import { isAscii } from 'node:buffer'
import { constants, getPriority, setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'

const { source, flags, encoding, literal, keys, values, namespaceBytes } = workerData
// Priority is per thread only on Linux. Elsewhere this would slow the whole member.
if (process.platform === 'linux') setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL))
rejectForeignSyntax()
const pattern = new RegExp(source, flags)
const contextLength = 40
const matchLengthMax = 200
/**
 * A batch is decoded in groups of this size. For each string above 128 KiB, V8 would map and unmap memory, which
 * interrupts the member's other threads.
 */
const groupBytes = 32 * 1024

parentPort.on('message', ({ bytes, ends }) => {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const hits = []
  for (let first = 0, next = 0; first < ends.length; first = next) {
    const start = first === 0 ? 0 : ends[first - 1]
    do next += 2
    while (next < ends.length && ends[next + 1] - start <= groupBytes)
    matchGroup(buffer.subarray(start, ends[next - 1]), { ends, first, next, start }, hits)
  }
  parentPort.postMessage(hits)
})

/**
 * Matches the keys and values that end at `ends[first]` through `ends[next - 1]`. `group` starts at byte `start` of the
 * batch.
 */
function matchGroup(group, { ends, first, next, start }, hits) {
  // For ASCII data, decoding once is cheaper than decoding each key and value.
  const ascii = isAscii(group) ? group.toString('latin1') : undefined
  if (literal && ascii !== undefined && !pattern.test(ascii)) return
  const text = (from, to) =>
    ascii?.slice(from - start, to - start) ?? group.toString(encoding, from - start, to - start)
  for (let i = first; i < next; i += 2) {
    const inKey = keys && pattern.test(text((i === 0 ? 0 : ends[i - 1]) + namespaceBytes, ends[i]))
    const found = values ? pattern.exec(text(ends[i], ends[i + 1])) : null
    if (inKey || found !== null)
      hits.push({ at: i / 2, inKey, inValue: found !== null, ...(found && excerptAround(found)) })
  }
}

/**
 * Rejects grep and Go syntax that JavaScript treats as literal characters, which would make the search silently find
 * nothing.
 */
function rejectForeignSyntax() {
  for (const [, foreign] of source.matchAll(/(\[:[a-z]{4,6}:\]|\\[AzZQ]|\\[pP]\{\w+\})|\\./gs)) {
    if (foreign)
      throw new SyntaxError(`${foreign} is not supported: use a class such as [0-9a-z], and ^ or $ as anchors`)
  }
}

function excerptAround({ input, index, 0: match }) {
  const end = index + Math.min(match.length, matchLengthMax)
  // Do not split a surrogate pair.
  const cut = (at) => (input.codePointAt(at - 1) > 0xffff ? at + 1 : Math.max(0, at))
  const part = (from, to) => Buffer.from(input.slice(cut(from), cut(to)), encoding).toString()
  return { before: part(index - contextLength, index), match: part(index, end), after: part(end, end + contextLength) }
}
