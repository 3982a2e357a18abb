/**
 * Lets one service call another in the same member on behalf of its client. The same checks, quotas and permissions
 * apply as if the client had made the call.
 */
import type { CallContext, UnaryCall, UnaryHandler } from './service.ts'

/** The base class of a call that takes its deadline, identity and metadata from another call. */
export class DelegatingCall<Caller extends CallContext = CallContext> {
  protected readonly caller: Caller

  constructor(caller: Caller) {
    this.caller = caller
  }

  get deadlineMs(): number | undefined {
    return this.caller.deadlineMs
  }

  get canceled(): boolean {
    return this.caller.canceled
  }

  get commonName(): string | undefined {
    return this.caller.commonName
  }

  get peer(): string | undefined {
    return this.caller.peer
  }

  get connection(): object | undefined {
    return this.caller.connection
  }

  get socket(): CallContext['socket'] {
    return this.caller.socket
  }

  metadata(name: string): string | undefined {
    return this.caller.metadata(name)
  }

  metadataBytes(name: string): Buffer | undefined {
    return this.caller.metadataBytes(name)
  }
}

class InnerCall<Response> extends DelegatingCall implements UnaryCall<Response> {
  readonly isInner = true
  readonly reply: (response: Response) => void
  readonly fail: (error: unknown) => void

  constructor(caller: CallContext, reply: (response: Response) => void, fail: (error: unknown) => void) {
    super(caller)
    this.reply = reply
    this.fail = fail
  }

  get span(): CallContext['span'] {
    return this.caller.span
  }

  setResponseMetadata(): void {
    // The response goes to a service, not to a client.
  }

  onCancel(): void {
    // The calling service learns of cancellation from its own call.
  }
}

/** A call that ignores the client's cancellation and deadline, for cleanup after a failure. */
class DetachedCall<Response> extends InnerCall<Response> {
  override get deadlineMs(): undefined {
    return undefined
  }

  override get canceled(): boolean {
    return false
  }
}

/** Calls another service's handler and returns its response or error as a promise. */
export function callHandler<Request, Response>(
  handler: UnaryHandler<Request, Response>,
  request: Request,
  caller: CallContext,
): Promise<Response> {
  return new Promise((resolve, reject) => handler(request, new InnerCall(caller, resolve, reject)))
}

/** Like `callHandler`, but runs even if the client has gone. The member's own request timeout still applies. */
export function callHandlerDetached<Request, Response>(
  handler: UnaryHandler<Request, Response>,
  request: Request,
  caller: CallContext,
): Promise<Response> {
  return new Promise((resolve, reject) => handler(request, new DetachedCall(caller, resolve, reject)))
}
