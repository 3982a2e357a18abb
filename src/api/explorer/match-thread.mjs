/** The thread of one search: see matcher.ts. Plain JavaScript, so that it starts the same way from the sources and from dist/. */
import { isAscii } from 'node:buffer'
import { constants, getPriority, setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'

const { source, flags, keys, values, namespaceBytes } = workerData
// Only on Linux is a priority that of one thread; elsewhere this would slow the whole member.
if (process.platform === 'linux') setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL))
refuseForeignSyntax()
const pattern = new RegExp(source, flags)
const contextLength = 40
const matchLengthMax = 200

parentPort.on('message', ({ bytes, ends }) => {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  // Where bytes are characters, one string for the batch saves decoding each key and value.
  const ascii = isAscii(buffer) ? buffer.toString('latin1') : undefined
  const text = (from, to) => ascii?.slice(from, to) ?? buffer.toString('utf8', from, to)
  const hits = []
  for (let i = 0; i < ends.length; i += 2) {
    const inKey = keys && pattern.test(text((i === 0 ? 0 : ends[i - 1]) + namespaceBytes, ends[i]))
    const found = values ? pattern.exec(text(ends[i], ends[i + 1])) : null
    if (inKey || found !== null) hits.push({ at: i / 2, inKey, inValue: found !== null, ...(found && around(found)) })
  }
  parentPort.postMessage(hits)
})

/** JavaScript takes these forms of grep and Go for ordinary characters, so the search would find nothing and not say why. */
function refuseForeignSyntax() {
  for (const [, foreign] of source.matchAll(/(\[:[a-z]{4,6}:\]|\\[AzZQ]|\\[pP]\{\w+\})|\\./gs)) {
    if (foreign)
      throw new SyntaxError(`${foreign} is not supported: use a class such as [0-9a-z], and ^ or $ for the ends`)
  }
}

function around({ input, index, 0: match }) {
  const end = index + Math.min(match.length, matchLengthMax)
  const part = (from, to) => input.slice(Math.max(0, from), to).toWellFormed()
  return { before: part(index - contextLength, index), match: part(index, end), after: part(end, end + contextLength) }
}
