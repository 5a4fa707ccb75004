// The server side of the peer transport. It checks each caller's identity and passes its requests
// to the transport's handlers.
import {
  type Metadata,
  Server,
  ServerCredentials,
  status,
  type sendUnaryData,
  type ServerDuplexStream,
  type ServerReadableStream,
  type ServerUnaryCall,
  type UntypedServiceImplementation,
  type StatusObject,
} from '@grpc/grpc-js';
import { Buffer } from 'node:buffer';
import { StoreError } from '../../errors.ts';
import { historiesConflict } from '../../state/history-id.ts';
import {
  http2ServersOf,
  ignoreAbortedStreams,
} from '../../../runtime/net/http2-aborted-streams.ts';
import { listenTo, type Listeners, type ListenOptions } from '../../../runtime/net/listen.ts';
import type { MemberId, Message } from '../raft/message.ts';
import type { LogIdentity } from '../wal/record.ts';
import type { PeerRequest } from '../peer-request.ts';
import type { ForwardOutcome, TransportHandlers } from '../transport.ts';
import { decodeForwardRequest } from './forward-stream.ts';
import { decodeMessages } from './message-codec.ts';
import {
  versionMetadata,
  dataLossStatus,
  hasLeaderHeader,
  hasStartedHeader,
  historyConflictStatus,
  identifyPeer,
  isFormerMember,
  isFromOtherCluster,
  parseHistoryHeader,
  methods,
  outcomes,
  rejectedStatus,
  removedStatus,
  serverOptions,
  parseUrlsHeader,
  type PeerResponse,
  type KnownMembers,
} from './service.ts';
import { packr } from '../msgpack.ts';

export interface PeerListenerDeps extends KnownMembers {
  readonly self: LogIdentity;
  readonly handlers: () => TransportHandlers;
  readonly electionMs: number;
  /** Called when a member connects and advertises its peer URLs. */
  readonly onPeerConnected: (member: MemberId, urls: readonly string[]) => void;
}

/** Binds every URL and passes incoming connections to `server`. Rejects if a bind fails. */
export function listen(
  server: Server,
  urls: readonly string[],
  options: Pick<ListenOptions, 'tls' | 'rejected' | 'onHandshakeFailed'>,
): Promise<Listeners> {
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  for (const http2Server of http2ServersOf(server)) ignoreAbortedStreams(http2Server);
  return listenTo(urls, {
    ...options,
    protocols: ['h2'],
    usesReserve: true,
    serve: (socket) => {
      injector.injectConnection(socket);
    },
  });
}

export function buildServer(deps: PeerListenerDeps): Server {
  const server = new Server(serverOptions(deps.electionMs));
  const implementation: UntypedServiceImplementation = {
    messages: (call: Incoming, done: Done) => {
      receiveMessages(deps, call, done);
    },
    snapshot: (call: Incoming, done: Done) => {
      respond(() => receiveSnapshot(deps, call), done);
    },
    forwardStream: (call: ServerDuplexStream<Buffer, Buffer>) => {
      receiveForwards(deps, call);
    },
    ask: (call: ServerUnaryCall<Buffer, Buffer>, done: Done) => {
      respond(() => handleRequest(deps, call), done);
    },
  };
  server.addService(methods, implementation);
  return server;
}

type Incoming = ServerReadableStream<Buffer, Buffer>;
type Done = sendUnaryData<Buffer>;

class RejectedCallError extends Error {
  readonly status: Partial<StatusObject>;
  constructor(rejection: Partial<StatusObject>) {
    super(rejection.details);
    this.status = rejection;
  }
}

const toStatus = (error: unknown): Partial<StatusObject> =>
  error instanceof RejectedCallError
    ? error.status
    : { code: status.UNKNOWN, details: error instanceof Error ? error.message : 'failed' };

function checkCaller(deps: PeerListenerDeps, metadata: Metadata): MemberId | undefined {
  const caller = identifyPeer(metadata, deps.self, deps);
  if ('rejection' in caller) {
    // A member of another history may have an ID that this history has removed, or may expect
    // another member at this URL.
    const isOfOtherHistory =
      caller.rejection !== dataLossStatus &&
      !isFromOtherCluster(metadata, deps.self) &&
      historiesConflict(parseHistoryHeader(metadata), deps.handlers().historyId());
    throw new RejectedCallError(isOfOtherHistory ? historyConflictStatus : caller.rejection);
  }
  if (caller.from === undefined) return undefined;
  if (hasStartedHeader(metadata) && deps.handlers().isEmpty()) {
    deps.handlers().lostData();
    throw new RejectedCallError(rejectedStatus('it has lost its data'));
  }
  checkHistory(deps, caller.from, parseHistoryHeader(metadata));
  return caller.from;
}

function checkHistory(
  { handlers }: PeerListenerDeps,
  from: MemberId,
  historyId: string | undefined,
): void {
  if (!historiesConflict(historyId, handlers().historyId())) return;
  handlers().historyConflict(from);
  throw new RejectedCallError(historyConflictStatus);
}

function checkMember(deps: PeerListenerDeps, metadata: Metadata): MemberId {
  const from = checkCaller(deps, metadata);
  if (from === undefined)
    throw new RejectedCallError(rejectedStatus('only members of the cluster may do this'));
  return from;
}

function receiveMessages(deps: PeerListenerDeps, call: Incoming, done: Done): void {
  let from: MemberId;
  try {
    from = checkMember(deps, call.metadata);
  } catch (error) {
    // Former members stop before they can form a quorum again. Once they have a leader, they may
    // have acknowledged writes, so only the operator can choose between the two clusters.
    const mustStop =
      isFormerMember(call.metadata, deps.self, deps) && !hasLeaderHeader(call.metadata);
    done(mustStop ? removedStatus : toStatus(error));
    reportForeignCaller(deps, call.metadata);
    return;
  }
  // The response headers tell the sender that the stream is established.
  call.sendMetadata(versionMetadata());
  deps.onPeerConnected(from, parseUrlsHeader(call.metadata));
  const historyId = parseHistoryHeader(call.metadata);
  let isEnded = false;
  const end = (error?: unknown): void => {
    if (isEnded) return;
    isEnded = true;
    if (error === undefined) done(null, Buffer.alloc(0));
    else done(toStatus(error));
  };
  call.on('data', (frame: Buffer) => {
    if (isEnded) return;
    try {
      // This member may have obtained its own ID after it accepted the stream.
      checkHistory(deps, from, historyId);
      const { memberId } = deps.self;
      const messages = decodeMessages(frame);
      // The sender was removed after it opened the stream and does not know yet. Only its vote
      // requests are rejected: a removed leader keeps replicating until another member takes over,
      // so that the others learn that the removal is committed.
      if (deps.isRemoved(from) && messages.some(isCampaign))
        throw new RejectedCallError(removedStatus);
      deps
        .handlers()
        .messages(messages.filter((message) => message.from === from && message.to === memberId));
    } catch (error) {
      end(error);
    }
  });
  call.on('end', () => {
    end();
  });
  call.on('error', end);
  call.on('cancelled', () => {
    isEnded = true;
  });
}

function reportForeignCaller({ self, handlers }: PeerListenerDeps, metadata: Metadata): void {
  const isForeign =
    isFromOtherCluster(metadata, self) ||
    historiesConflict(parseHistoryHeader(metadata), handlers().historyId());
  if (!isForeign) return;
  handlers().foreignCaller?.({
    urls: parseUrlsHeader(metadata),
    hasLeader: hasLeaderHeader(metadata),
  });
}

const isCampaign = ({ type }: Message): boolean => type === 'pre-vote' || type === 'vote';

async function receiveSnapshot(deps: PeerListenerDeps, call: Incoming): Promise<Buffer> {
  checkMember(deps, call.metadata);
  call.on('cancelled', () => {
    call.destroy(new Error('the sender canceled the snapshot'));
  });
  // Safe because the service's deserializer returns Buffers.
  const frames = call[Symbol.asyncIterator]() as AsyncIterableIterator<Buffer, undefined>;
  const first = await frames.next();
  const [message] = first.done === true ? [] : decodeMessages(first.value);
  if (message?.type !== 'snapshot')
    throw new RejectedCallError(rejectedStatus('a snapshot starts with its message'));
  await deps.handlers().snapshot(message, frames);
  return Buffer.alloc(0);
}

function receiveForwards(deps: PeerListenerDeps, call: ServerDuplexStream<Buffer, Buffer>): void {
  let from: MemberId | undefined;
  const onRequest = (request: Buffer): void => {
    try {
      from ??= checkMember(deps, call.metadata);
      if (deps.isRemoved(from)) throw new RejectedCallError(removedStatus);
      const { payload, term } = decodeForwardRequest(request);
      call.write(encodeOutcome(deps.handlers().forwarded(payload, term, from)));
    } catch (error) {
      // Outcomes are matched by their order, so no later request may get one.
      call.off('data', onRequest);
      call.emit('error', toStatus(error));
    }
  };
  call.on('data', onRequest);
  call.on('end', () => call.end());
}

const encodeOutcome = (outcome: ForwardOutcome): Buffer => Buffer.of(outcomes.indexOf(outcome));

async function handleRequest(
  deps: PeerListenerDeps,
  call: ServerUnaryCall<Buffer, Buffer>,
): Promise<Buffer> {
  const from = checkCaller(deps, call.metadata);
  // Safe because members send only PeerRequests, and the handler rejects anything else.
  const request = packr.unpack(call.request) as PeerRequest;
  if (from === undefined && request.type !== 'members') {
    throw new RejectedCallError(rejectedStatus('only members of the cluster may ask this'));
  }
  let reply: PeerResponse;
  try {
    reply = { reply: await deps.handlers().handleRequest(request, from) };
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    reply = { error: error.code };
  }
  return packr.pack(reply);
}

function respond(work: () => Promise<Buffer>, done: Done): void {
  new Promise<Buffer>((resolve) => {
    resolve(work());
  }).then(
    (bytes) => {
      done(null, bytes);
    },
    (error: unknown) => {
      done(toStatus(error));
    },
  );
}
