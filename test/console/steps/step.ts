import assert from 'node:assert/strict'
import { type Client, op } from '../../../src/client/index.ts'
import type { Tab } from '../../support/browser.ts'
import type { TestCluster } from '../../support/cluster.ts'

/** Keyed by test name. */
export type Steps = Readonly<
  Record<string, (scene: { tab: Tab; client: Client; cluster: TestCluster }) => Promise<void>>
>

/** Writes the values in one transaction and returns its revision. */
export async function write(client: Client, values: Readonly<Record<string, string | Buffer>>): Promise<number> {
  return (await client.kv.txn({ success: Object.entries(values).map(([key, value]) => op.put(key, value)) })).header
    .revision
}

/** Returns the keys under a prefix, with the prefix removed, and their values. One character per byte. */
export async function stored(client: Client, prefix: string): Promise<Record<string, string>> {
  const { kvs } = await client.kv.get(prefix, { prefix: true })
  return Object.fromEntries(
    kvs.map(({ key, value }) => [key.toString('latin1', prefix.length), value.toString('latin1')]),
  )
}

/** Fails with the page's text if the step fails, and also fails if the page had a fault. */
export async function runStep(tab: Tab, step: () => Promise<void>): Promise<void> {
  await step().catch(async (cause: unknown) => {
    const shown = await tab.page.locator('body').innerText()
    // The reload closes any dialog for the next step. It fails if the step has stopped the member.
    const reload = await tab.page.reload().then(
      () => '',
      (error: Error) => `\n${error.message}`,
    )
    throw new Error(`${cause}\nThe page shows: ${shown.replace(/\s+/g, ' ').slice(-1500)}${reload}`, { cause })
  })
  assert.deepEqual(tab.faults.splice(0), [])
}
