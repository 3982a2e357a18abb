import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { Client, op } from '../../../src/client/index.ts'
import { Tab } from '../../support/browser.ts'
import type { TestCluster } from '../../support/cluster.ts'
import { LoggedProcess } from '../../support/logged-process.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'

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

/** Omits the inspections with these names, for a short form that inspects their screens in another state. */
export function omitInspections(tab: Tab, names: RegExp): void {
  const inspect = tab.inspect.bind(tab)
  tab.inspect = (name) => (names.test(name) ? tab.loaded() : inspect(name))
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

/**
 * Runs the steps in order, as subtests that share one tab.
 * @param base the page's address up to `/ui/`, without the scheme
 */
export async function runSteps(t: TestContext, cluster: TestCluster, base: string, steps: Steps): Promise<void> {
  await using tab = await Tab.open(base)
  await using client = new Client({ endpoints: cluster.endpoints, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  for (const [name, step] of Object.entries(steps))
    await t.test(name, () => runStep(tab, () => step({ tab, client, cluster })))
}

/** Starts `keelsonctl console`. `base` is for `runSteps`. */
export async function startConsoleProxy(endpoints: readonly string[]): Promise<AsyncDisposable & { base: string }> {
  const proxy = new LoggedProcess([process.execPath, keelsonctlProgram, `--endpoints=${endpoints}`, 'console'])
  const [url = ''] = await proxy.killOnFailure(proxy.takeStdout(1))
  return Object.assign(proxy, { base: url.replace(/^http:\/\/|\/$/g, '') })
}
