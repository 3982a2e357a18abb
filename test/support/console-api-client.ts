/** Calls the console's API as its page does, without a browser. */
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import {
  type ClusterUpdate,
  pageTokenHeader,
  routes,
  type Session,
  type StreamLine,
} from '../../src/protocols/console/messages.ts'
import { withDeadline } from './deadline.ts'

export class ConsoleApiClient {
  readonly headers: Record<string, string> = {}
  readonly #base: string

  private constructor(endpoint: string) {
    this.#base = `http://${endpoint}/ui/`
  }

  static async open(endpoint: string, login?: { user: string; password: string }): Promise<ConsoleApiClient> {
    const visitor = new ConsoleApiClient(endpoint)
    await visitor.session()
    if (login === undefined) return visitor
    const answer = await visitor.call(routes.login, { name: login.user, password: login.password })
    if (!answer.ok) throw new Error(await answer.text())
    visitor.headers['cookie'] = answer.headers.get('set-cookie')?.split(';')[0] ?? ''
    visitor.headers[pageTokenHeader] = ((await answer.json()) as Session).pageToken
    return visitor
  }

  async session(): Promise<Session> {
    const session = (await (await this.call(routes.session)).json()) as Session
    this.headers[pageTokenHeader] = session.pageToken
    return session
  }

  call(route: string, body: unknown = {}, headers: Record<string, string> = {}): Promise<Response> {
    const isGet = route === routes.session || route === routes.snapshot
    const post = isGet ? {} : { method: 'POST', body: JSON.stringify(body) }
    const response = fetch(this.#base + route, { ...post, headers: { ...this.headers, ...headers } })
    return withDeadline(`the console responds to ${route}`, response)
  }

  async status(...asked: Parameters<ConsoleApiClient['call']>): Promise<number> {
    const answer = await this.call(...asked)
    await answer.body?.cancel()
    return answer.status
  }

  async *cluster(): AsyncGenerator<ClusterUpdate> {
    const input = Readable.from((await this.call(routes.cluster)).body ?? [])
    try {
      const lines = createInterface({ input })[Symbol.asyncIterator]()
      for (;;) {
        const { done, value: text } = await withDeadline('the console sends an update', lines.next())
        if (done === true) return
        const line = JSON.parse(text) as StreamLine<ClusterUpdate>
        if (!('result' in line)) throw new Error(text)
        yield line.result
      }
    } finally {
      input.on('error', () => undefined).destroy()
    }
  }
}
