/**
 * Lets one service call another in the same member on behalf of its client. The same checks, quotas and permissions
 * apply as if the client had made the call.
 */
import type { AuthPort, Identity } from './member-port.ts'
import type { CallContext, UnaryCall, UnaryHandler } from './service.ts'

/** The base class of a call that takes its deadline, identity and metadata from another call. */
export class DelegatingCall<Caller extends CallContext = CallContext> {
  readonly identity: Identity | undefined
  protected readonly caller: Caller

  constructor(caller: Caller, identity = caller.identity) {
    this.caller = caller
    this.identity = identity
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

/** The context of one step of a client's call. */
class StepContext extends DelegatingCall implements CallContext {
  get span(): CallContext['span'] {
    return this.caller.span
  }

  setResponseMetadata(): void {
    // The response goes to a service, not to a client.
  }
}

/**
 * Returns the context for the further steps of a call that may outlive its token. Each step still needs the user's current
 * permissions. Call it right after a step has been authorized.
 * @throws RequestError if the token is invalid
 */
export function keepIdentity(auth: AuthPort, caller: CallContext): CallContext {
  const identity = caller.identity === undefined ? auth.identify(caller) : undefined
  return identity === undefined ? caller : new StepContext(caller, identity)
}

class InnerCall<Response> extends StepContext implements UnaryCall<Response> {
  readonly isInner = true
  readonly reply: (response: Response) => void
  readonly fail: (error: unknown) => void

  constructor(caller: CallContext, reply: (response: Response) => void, fail: (error: unknown) => void) {
    super(caller)
    this.reply = reply
    this.fail = fail
  }

  onCancel(): void {
    // The calling service learns of cancellation from its own call.
  }
}

/** A call that ignores the client's cancellation and deadline, for cleanup after a failure. */
class CleanupCall<Response> extends InnerCall<Response> {
  readonly isCleanup = true

  override get deadlineMs(): undefined {
    return undefined
  }

  override get canceled(): boolean {
    return false
  }
}

class PatientCall<Response> extends InnerCall<Response> {
  readonly awaitsOutcome = true
}

const callKinds = { plain: InnerCall, cleanup: CleanupCall, patient: PatientCall }

/** Calls another service's handler and returns its response or error as a promise. */
export function callHandler<Request, Response>(
  handler: UnaryHandler<Request, Response>,
  request: Request,
  caller: CallContext,
  kind: keyof typeof callKinds = 'plain',
): Promise<Response> {
  return new Promise((resolve, reject) => handler(request, new callKinds[kind]<Response>(caller, resolve, reject)))
}
