// Resolves the etcd user behind a gRPC or gateway call.
import { StoreError } from '../errors.ts';
import type { Caller, MemberApi } from '../member-api.ts';
import type { Call, MethodHandler } from './handler-types.ts';

/** An unauthenticated caller. It differs from an absent caller, which is trusted. */
export const anonymousCaller: Caller = { user: '', authRevision: 0 };

/**
 * Resolves a token to a caller. It returns the anonymous caller even while auth is disabled on this
 * member, because auth may be enabled by the time that the write is applied.
 * @throws StoreError `invalid-auth-token`.
 */
export async function resolveCaller(node: MemberApi, token: string | undefined): Promise<Caller> {
  return token === undefined
    ? anonymousCaller
    : ((await node.auth.callerOf(token)) ?? anonymousCaller);
}

/** The maximum number of attempts while users or roles keep changing. */
const maxAttempts = 5;

/** Applies `withCurrentAuthRevision` to a unary method. */
export function retryOnOldAuthRevision(handler: MethodHandler): MethodHandler {
  if (handler.type !== 'unary') return handler;
  const handle: typeof handler.handle = (request, call) =>
    withCurrentAuthRevision(call, (attempt) => handler.handle(request, attempt));
  return { ...handler, handle };
}

/**
 * Retries `run` if it fails with `auth-old-revision` because users or roles changed between the
 * token check and the apply, as etcd does. A token that embeds its own auth revision stays rejected.
 */
export async function withCurrentAuthRevision<T>(
  call: Call,
  run: (attempt: Call) => Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    const recordingCall = new RecordingCall(call);
    try {
      return await run(recordingCall);
    } catch (error) {
      const isOld = error instanceof StoreError && error.code === 'auth-old-revision';
      if (
        !isOld ||
        attempt === maxAttempts ||
        !(await hasNewerAuthRevision(call, recordingCall.usedCaller))
      )
        throw error;
    }
  }
}

/** Remembers the caller that a handler used. An object literal with getters would be much slower. */
class RecordingCall implements Call {
  readonly #call: Call;
  usedCaller: Caller | undefined;

  constructor(call: Call) {
    this.#call = call;
  }

  /** The signal is lazy, because creating one adds about 10% to the cost of a call. */
  get signal(): AbortSignal {
    return this.#call.signal;
  }

  get isOver(): boolean {
    return this.#call.isOver;
  }

  get hold(): Call['hold'] {
    return this.#call.hold;
  }

  get needsLeader(): boolean {
    return this.#call.needsLeader;
  }

  async caller(): Promise<Caller> {
    return (this.usedCaller = await this.#call.caller());
  }
}

async function hasNewerAuthRevision(call: Call, used: Caller | undefined): Promise<boolean> {
  return used !== undefined && (await call.caller()).authRevision > used.authRevision;
}
