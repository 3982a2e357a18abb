import assert from 'node:assert/strict'
import { test } from 'node:test'
import { textLines } from './text-file.ts'

async function linesOf(bytes: Buffer, cut: number): Promise<string[]> {
  const chunks = async function* () {
    for (let at = 0; at < bytes.length; at += cut) yield bytes.subarray(at, at + cut)
  }
  const lines: string[] = []
  for await (const line of textLines(chunks())) lines.push(line)
  return lines
}

test('lines do not depend on chunk boundaries, and exclude the BOM and carriage returns', async () => {
  const bytes = Buffer.from('\ufeffput müller 1\r\n\nget k')
  for (let cut = 1; cut <= bytes.length; cut++)
    assert.deepEqual(await linesOf(bytes, cut), ['put müller 1', '', 'get k'])
})

test('a stream in another encoding is rejected at the first invalid line', async () => {
  await assert.rejects(linesOf(Buffer.from('a\nmüller\n', 'latin1'), 3), /line 2 is not UTF-8/)
  await assert.rejects(linesOf(Buffer.from('\ufeffa\n', 'utf16le'), 99), /line 1 is not UTF-8/)
})
