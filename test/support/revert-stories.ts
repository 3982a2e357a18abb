/** Mistakes that fill a known share of the quota, and the advice of a revert that is refused. */
import assert from 'node:assert/strict'
import { methods, type TestClient } from './client.ts'
import { runKeelsonctl } from './run-keelsonctl.ts'

export const valueBytes = 16 * 1024
/** The environment of a `keelsonctl` that can keep no copy of the old values. */
export const withoutCopy = { XDG_STATE_HOME: '/dev/null' }
export const mistakenRange = { key: '/app/', rangeEnd: '/app0' }

/** Writes `keys` keys under `/app/`, with values of the letter `fill`. Returns the last revision. */
export async function writeApp(client: TestClient, keys: number, fill = 'a'): Promise<number> {
  let revision = 0
  for (let i = 0; i < keys; i++) {
    const { header } = await client.call(methods.put, { key: `/app/${i}`, value: Buffer.alloc(valueBytes, fill) })
    revision = header?.revision ?? 0
  }
  return revision
}

/** Writes the keys, and deletes them. Returns the revision before the delete. */
export async function deleteApp(client: TestClient, keys: number): Promise<number> {
  const revision = await writeApp(client, keys)
  await client.call(methods.deleteRange, mistakenRange)
  return revision
}

/** Counts the keys that have their first value. */
export async function countOriginals(client: TestClient, revision = 0): Promise<number> {
  const { kvs } = await client.call(methods.range, { ...mistakenRange, revision })
  return kvs.filter(({ value }) => value.equals(Buffer.alloc(valueBytes, 'a'))).length
}

/** Runs the two commands of a refusal as they are printed. */
export async function followAdvice(refusal: string, cwd: string): Promise<void> {
  const commands = [...refusal.matchAll(/^ {2}keelsonctl (.*)$/gm)].map(([, line = '']) => line.split(' '))
  assert.equal(commands.length, 2, refusal)
  for (const words of commands) {
    const { status, stderr } = await runKeelsonctl(words, { cwd })
    assert.equal(status, 0, stderr)
  }
}
