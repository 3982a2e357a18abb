/** Drives the console in headless Chromium as a user would, by the names of buttons and fields. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import axe from 'axe-core'
import { type Browser, chromium, type Locator, type Page } from 'playwright-core'
import { withDeadline } from './deadline.ts'

/** The headless shell comes first, because a whole browser also renders its own toolbars and menus. */
export const chromiumPath = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']
  .flatMap((name) => (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, name)))
  .find(existsSync)

export const desktop = { width: 1360, height: 940 }
/** Anything slower counts as hung. */
const timeoutMs = Number(process.env['BROWSER_TIMEOUT_MS'] ?? 120_000)
const flags = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]

export function launch(): Promise<Browser> {
  assert.ok(chromiumPath !== undefined, 'no chromium on the PATH')
  return chromium.launch({ executablePath: chromiumPath, args: flags })
}

type Scheme = 'http' | 'https'

export class Tab implements AsyncDisposable {
  readonly page: Page
  /** Uncaught errors, content security policy violations and cross-origin requests. */
  readonly faults: string[] = []
  /** `host:port` of the member that `go` navigates to. */
  endpoint: string
  readonly #browser: Browser
  readonly #scheme: Scheme

  private constructor(browser: Browser, page: Page, endpoint: string, scheme: Scheme) {
    this.#scheme = scheme
    this.#browser = browser
    this.page = page
    this.endpoint = endpoint
    page.setDefaultTimeout(timeoutMs)
    page.on('pageerror', (error) => this.faults.push(String(error.stack)))
    page.on('console', (message) => /Content.Security.Policy/.test(message.text()) && this.faults.push(message.text()))
    page.on('request', (request) => {
      // After a change of `endpoint`, the open page polls its own member until the tab navigates.
      const allowed = [`${scheme}://${this.endpoint}`, page.url()].map((url) => new URL(url).origin)
      if (!allowed.includes(new URL(request.url()).origin)) this.faults.push(request.url())
    })
  }

  /** With `https`, the browser accepts the test's certificate, whose CA it does not know. */
  static async open(endpoint: string, scheme: Scheme = 'http'): Promise<Tab> {
    const browser = await launch()
    const page = await browser.newPage({ viewport: desktop, ignoreHTTPSErrors: scheme === 'https' })
    return new Tab(browser, page, endpoint, scheme)
  }

  get dialog(): Locator {
    return this.page.locator('dialog:modal').first()
  }

  /** Navigates to the route after `#/`. */
  async go(address: string): Promise<void> {
    await this.page.goto(`${this.#scheme}://${this.endpoint}/ui/#/${address}`)
    await this.#evaluate('new Promise(requestAnimationFrame)')
  }

  loaded(): Promise<void> {
    return this.page.locator('.loading').first().waitFor({ state: 'detached' })
  }

  row(text: string | RegExp): Locator {
    return this.page.locator('tr', { hasText: text })
  }

  /** Waits until the text is visible. */
  sees(text: string | RegExp, within: Locator | Page = this.page): Promise<void> {
    return within.getByText(text).filter({ visible: true }).first().waitFor()
  }

  click(name: string | RegExp, within: Locator | Page = this.page): Promise<void> {
    return within.getByRole('button', { name, exact: true }).click()
  }

  /** Fills the dialog's fields, matched by label prefix, and clicks a button. */
  async submit(button: string, fields: Readonly<Record<string, string>> = {}): Promise<void> {
    for (const [label, text] of Object.entries(fields)) {
      await this.dialog
        .locator('label', { hasText: new RegExp(`^${label}`) })
        .locator('input, textarea')
        .fill(text)
    }
    await this.click(button, this.dialog)
  }

  /** Like `submit`, but also waits until the dialog closes. */
  async finish(button: string, fields: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.submit(button, fields)
    await this.dialog.waitFor({ state: 'detached' })
  }

  /** Confirms a destructive dialog, whose button must stay disabled until the name is typed. */
  async confirm(button: string, name: string): Promise<void> {
    assert.ok(
      await this.dialog.getByRole('button', { name: button, exact: true }).isDisabled(),
      `${button} asks for no name`,
    )
    await this.finish(button, { Type: name })
  }

  async download(start: () => Promise<void>): Promise<{ name: string; content: Buffer }> {
    const [download] = await Promise.all([this.page.waitForEvent('download'), start()])
    return {
      name: download.suggestedFilename(),
      content: await readFile(await withDeadline('the download finishes', download.path())),
    }
  }

  /**
   * Asserts that the page fits its window and that axe-core finds no serious violations. Saves a screenshot in
   * `screenshots/`, except in CI, which does not keep them.
   */
  async inspect(name: string): Promise<void> {
    const { page } = this
    await this.loaded()
    const path = fileURLToPath(new URL(`../console/screenshots/${name}.png`, import.meta.url))
    if (process.env['CI'] !== 'true') await page.screenshot({ path, caret: 'initial' })
    assert.ok(await this.#evaluate('document.documentElement.scrollWidth <= innerWidth'), `${name} is too wide`)
    if (await this.#evaluate('typeof axe === "undefined"')) await this.#evaluate(axe.source)
    const violations = await this.#evaluate<axe.Result[]>(
      'axe.run({ resultTypes: ["violations"], preload: false }).then((all) => all.violations)',
    )
    const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical')
    this.faults.push(
      ...serious.map(({ id, nodes }) => `${name}: ${id}: ${nodes[0]?.html}: ${nodes[0]?.failureSummary}`),
    )
  }

  [Symbol.asyncDispose](): Promise<void> {
    return withDeadline('the browser closes', this.#browser.close())
  }

  /** The page's default timeout does not apply to scripts. */
  #evaluate<Result>(script: string): Promise<Result> {
    return withDeadline('a script in the page returns', this.page.evaluate<Result>(script))
  }
}
