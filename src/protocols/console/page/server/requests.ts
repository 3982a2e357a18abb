/** Requests to the member that serves the page, and the current session. */
import { Code } from '../../../../rules/errors.ts'
import { type ApiError, pageTokenHeader, routes, type Session, type StreamLine } from '../../messages.ts'
import { attemptHeader } from '../../write-attempts.ts'
import { Store } from '../ui/store.ts'

export const sessionStore = new Store<Session | undefined>(undefined)

/** For use by screens, which are rendered only after the session has loaded. */
export function session(): Session {
  if (sessionStore.value === undefined) throw new Error('The session has not been loaded.')
  return sessionStore.value
}

export function mustLogIn({ authEnabled, user }: Session): boolean {
  return authEnabled && user === undefined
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

function unreachable(cause: unknown): never {
  if (isAbort(cause)) throw cause
  throw new RequestFailure(Code.Unavailable, 'The member is not responding. Check that it is running and reachable.', {
    cause,
  })
}

async function checkResponse(response: Response): Promise<Response> {
  if (response.ok) return response
  if (!response.headers.get('content-type')?.includes('json')) {
    // A proxy, such as `keelsonctl console`, responds with 502 if it loses the member.
    const code = response.status >= 500 ? Code.Unavailable : Code.Unknown
    throw new RequestFailure(
      code,
      `HTTP ${response.status}: ${(await response.text().catch(unreachable)).slice(0, 300)}`,
    )
  }
  const body: ApiError | { error: ApiError } = await response.json().catch(unreachable)
  const { code, message } = 'message' in body ? body : body.error
  throw new RequestFailure(code, message)
}

export async function loadSession(): Promise<void> {
  const response = await fetch(routes.session).then(checkResponse, unreachable)
  sessionStore.set(await response.json())
}

async function post(route: string, request: object, signal: AbortSignal | null, extraHeaders = {}): Promise<Response> {
  const send = () => {
    const headers = { 'content-type': 'application/json', [pageTokenHeader]: session().pageToken, ...extraHeaders }
    return fetch(route, { method: 'POST', headers, body: JSON.stringify(request), signal }).catch(unreachable)
  }
  const { pageToken, user } = session()
  const response = await send()
  if (response.status !== 401) return checkResponse(response)
  // A restarted member has a new page token. The rejected request had no effect, so it is safe to retry.
  await loadSession()
  return checkResponse(session().pageToken !== pageToken && session().user === user ? await send() : response)
}

export async function call<T>(route: string, request: object = {}, signal?: AbortSignal): Promise<T> {
  return (await post(route, request, signal ?? null)).json().catch(unreachable)
}

/** Like `call`, but fails with `Unavailable` if the browser resends the request. */
export async function callOnce<T>(route: string, request: object): Promise<T> {
  const id = crypto.getRandomValues(new Uint32Array(4)).join('-')
  return (await post(route, request, null, { [attemptHeader]: id })).json().catch(unreachable)
}

export async function* stream<T>(route: string, request: object, signal: AbortSignal): AsyncGenerator<T> {
  const reader = (await post(route, request, signal)).body?.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  while (reader !== undefined) {
    const { done, value } = await reader.read().catch(unreachable)
    if (done) return
    const lines = (rest + value).split('\n')
    rest = lines.pop() ?? ''
    for (const text of lines) {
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
