/** Requests to the member that serves the page, and the current session. */
import { Code } from '../../../../rules/errors.ts'
import {
  type ApiError,
  type Heartbeat,
  heartbeatMs,
  pageTokenHeader,
  requestIdHeader,
  routes,
  type Session,
  type StreamLine,
} from '../../messages.ts'
import { attemptHeader } from '../../write-attempts.ts'
import { Store } from '../ui/store.ts'
import { OpenRequests, silentBeatsMax } from './open-requests.ts'
import { admitUser } from './user-change.ts'

export const sessionStore = new Store<Session | undefined>(undefined)

/** For use by screens, which are rendered only after the session has loaded. */
export function session(): Session {
  if (sessionStore.value === undefined) throw new Error('The session has not been loaded.')
  return sessionStore.value
}

export function mustLogIn({ authEnabled, user }: Session): boolean {
  return authEnabled && user === undefined
}

/** Every session reaches the page through this function, so that no user gets another user's page. */
export function setSession(next: Session): void {
  if (mustLogIn(next) || admitUser(next.user ?? '')) sessionStore.set(next)
}

/** A failed request, with its gRPC code. A request that got no response from the member has the code `Unavailable`. */
export class RequestFailure extends Error {
  readonly code: number

  constructor(code: number, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}

/** True if the page itself has canceled the request. */
export function isAbort(error: unknown): boolean {
  return error instanceof DOMException && error.name === 'AbortError'
}

function notResponding(detail: string, options?: ErrorOptions): RequestFailure {
  const message = `The member is not responding${detail}. Check that it is running and reachable.`
  return new RequestFailure(Code.Unavailable, message, options)
}

function unreachable(cause: unknown): never {
  throw isAbort(cause) || cause instanceof RequestFailure ? cause : notResponding('', { cause })
}

function randomId(): string {
  return crypto.getRandomValues(new Uint32Array(4)).join('_')
}

const pageId = randomId()
const silenceDetail = `: nothing has arrived for ${(silentBeatsMax * heartbeatMs) / 1000} seconds`

export const openRequests = new OpenRequests()

interface RequestOptions {
  /** Without a body, the request is a GET. */
  readonly body?: object
  readonly headers?: Readonly<Record<string, string>>
  readonly signal?: AbortSignal | undefined
  /** True for the heartbeat and for streams, which do not wait behind other requests. */
  readonly skipsQueue?: boolean
}

async function* readText({ body }: Response, onBytes: () => void): AsyncGenerator<string> {
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader()
  while (reader !== undefined) {
    const { done, value } = await reader.read().catch(unreachable)
    if (done) return
    onBytes()
    yield value
  }
}

async function joinText(parts: AsyncIterable<string>): Promise<string> {
  let text = ''
  for await (const part of parts) text += part
  return text
}

function parseResponse<T>(text: string): T {
  try {
    return JSON.parse(text)
  } catch (cause) {
    // A proxy may have cut the response short.
    return unreachable(cause)
  }
}

function toFailure({ status, headers }: Response, text: string): RequestFailure {
  if (!headers.get('content-type')?.includes('json')) {
    // A proxy, such as `keelsonctl console`, responds with 502 if it loses the member.
    return new RequestFailure(status >= 500 ? Code.Unavailable : Code.Unknown, `HTTP ${status}: ${text.slice(0, 300)}`)
  }
  const body = parseResponse<ApiError | { error: ApiError }>(text)
  const { code, message } = 'message' in body ? body : body.error
  return new RequestFailure(code, message)
}

/** The page's only `fetch`. Yields the response's text as it arrives, and fails if the request falls silent. */
async function* send(route: string, { body, headers, signal, skipsQueue }: RequestOptions): AsyncGenerator<string> {
  const ending = new AbortController()
  const open = openRequests.open({
    isLimited: !skipsQueue,
    onTimeout: () => ending.abort(notResponding(silenceDetail)),
  })
  try {
    await open.turn
    const response = await fetch(route, {
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
      headers: { ...headers, [requestIdHeader]: `${pageId}-${open.number}` },
      // Otherwise a browser sends equal GET requests one after another.
      cache: 'no-store',
      signal: signal ? AbortSignal.any([signal, ending.signal]) : ending.signal,
    }).catch(unreachable)
    open.noteProgress()
    const text = readText(response, open.noteProgress)
    if (!response.ok) throw toFailure(response, await joinText(text))
    yield* text
  } finally {
    open.close()
    ending.abort()
  }
}

export async function loadSession(): Promise<void> {
  setSession(parseResponse(await joinText(send(routes.session, {}))))
}

export async function fetchHeartbeat(): Promise<Heartbeat> {
  return parseResponse(await joinText(send(`${routes.session}?peek`, { skipsQueue: true })))
}

async function* post(route: string, options: RequestOptions): AsyncGenerator<string> {
  const sendAs = ({ pageToken }: Session) => {
    const headers = { 'content-type': 'application/json', [pageTokenHeader]: pageToken, ...options.headers }
    return send(route, { ...options, headers })
  }
  const first = session()
  try {
    yield* sendAs(first)
  } catch (error) {
    if (!(error instanceof RequestFailure && error.code === Code.Unauthenticated)) throw error
    // A restarted member has a new page token. The rejected request had no effect, so it is safe to retry.
    await loadSession()
    if (session().pageToken === first.pageToken || session().user !== first.user) throw error
    yield* sendAs(session())
  }
}

export async function call<T>(route: string, request: object = {}, signal?: AbortSignal): Promise<T> {
  return parseResponse(await joinText(post(route, { body: request, signal })))
}

/** Like `call`, but fails with `Unavailable` if the browser resends the request. */
export async function callOnce<T>(route: string, request: object): Promise<T> {
  return parseResponse(await joinText(post(route, { body: request, headers: { [attemptHeader]: randomId() } })))
}

export async function* stream<T>(route: string, request: object, signal: AbortSignal): AsyncGenerator<T> {
  let rest = ''
  for await (const part of post(route, { body: request, signal, skipsQueue: true })) {
    const lines = (rest + part).split('\n')
    rest = lines.pop() ?? ''
    for (const text of lines.filter((each) => each !== '')) {
      const line: StreamLine<T> = JSON.parse(text)
      if ('error' in line) throw new Error(line.error.message)
      yield line.result
    }
  }
}

const reconnectMs = 1000

/** Calls `connect` again whenever it fails or returns, until the signal aborts. */
export async function keepConnected(
  signal: AbortSignal,
  connect: () => Promise<void>,
  onLost: (error: Error) => void,
): Promise<void> {
  while (!signal.aborted) {
    const error = await connect().then(
      () => new Error('The member closed the connection.'),
      (failure: Error) => failure,
    )
    if (signal.aborted) return
    onLost(error)
    await new Promise((resolve) => setTimeout(resolve, reconnectMs))
  }
}
