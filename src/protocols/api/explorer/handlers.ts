/** The Explorer service's handlers, which limit concurrent calls. The implementation is loaded on first use. */
import { throwToProcess } from '../../../base/assert.ts'
import type { ExplorerService } from '../../../generated/keelson/explorer.ts'
import type { Call } from '../calls/member-port.ts'
import type { Handlers, UnaryHandler } from '../calls/service.ts'
import { type ExplorerCallCounts, ExplorerCallLimiter } from './call-limiter.ts'
import type { Explorer, ExplorerPorts } from './explorer.ts'

export function explorerHandlers(ports: ExplorerPorts, running: ExplorerCallCounts): Handlers<typeof ExplorerService> {
  const limiter = new ExplorerCallLimiter(running)
  const run = async <T>(
    kind: keyof ExplorerCallCounts,
    call: Call,
    work: (explorer: Explorer) => Promise<T>,
  ): Promise<T> => {
    const denial = await ports.backend.auth.authorize(call, 'authenticated')
    if (denial !== undefined) throw denial
    const identity = ports.backend.auth.identify(call)
    const release = limiter.acquire(kind, identity?.isAdmin === false ? identity.username : undefined)
    try {
      const loaded = await import('./explorer.ts')
      return await work(new loaded.Explorer(ports, call))
    } finally {
      release()
    }
  }
  const unary =
    <Request, Response>(
      work: (explorer: Explorer, request: Request) => Promise<Response>,
    ): UnaryHandler<Request, Response> =>
    (request, call) => {
      run('surveys', call, (explorer) => work(explorer, request))
        .then((response) => call.reply(response))
        .catch((error: unknown) => call.fail(error))
        .catch(throwToProcess)
    }
  return {
    tree: unary((explorer, request) => explorer.tree(request)),
    weigh: unary((explorer, request) => explorer.weigh(request)),
    history: unary((explorer, request) => explorer.history(request)),
    changes: unary((explorer, request) => explorer.changes(request)),
    locks: unary((explorer, request) => explorer.locks(request)),
    preview: unary((explorer, request) => explorer.preview(request)),
    apply: unary((explorer, request) => explorer.apply(request)),
    search(request, stream) {
      run('searches', stream, (explorer) => explorer.search(request, stream))
        .then(() => stream.end())
        .catch((error: unknown) => stream.end(error))
        .catch(throwToProcess)
    },
  }
}
