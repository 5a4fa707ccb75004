// The server side of the peer transport. It checks each caller's identity and passes its requests
// to the transport's handlers.
import {
  type Metadata,
  Server,
  ServerCredentials,
  status,
  type sendUnaryData,
  type ServerReadableStream,
  type ServerUnaryCall,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js';
import { Buffer } from 'node:buffer';
import { StoreError } from '../../errors.js';
import { http2ServersOf, withoutGone } from '../../../runtime/net/http2-aborted-streams.js';
import { listenTo, type Listening, type ListenParts } from '../../../runtime/net/listen.js';
import type { MemberId, Message } from '../raft/message.js';
import type { LogIdentity } from '../wal/record.js';
import type { PeerRequest } from '../peer-request.js';
import type { TransportHandlers } from '../transport.js';
import { decodeMessages } from './message-codec.js';
import {
  announcement,
  callerOf,
  methods,
  outcomes,
  refusal,
  removal,
  serverOptions,
  termOf,
  urlsIn,
  type AskAnswer,
  type KnownMembers,
} from './service.js';
import { packr } from '../msgpack.js';

export interface ListenerParts extends KnownMembers {
  readonly self: LogIdentity;
  readonly handlers: TransportHandlers;
  /** Called when a member connects and advertises its peer URLs. */
  readonly called: (member: MemberId, urls: readonly string[]) => void;
}

/** Binds every URL and passes incoming connections to `server`. Rejects if a bind fails. */
export function listen(
  server: Server,
  urls: readonly string[],
  parts: Pick<ListenParts, 'tls' | 'rejected'>,
): Promise<Listening> {
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  for (const each of http2ServersOf(server)) withoutGone(each);
  return listenTo(urls, {
    ...parts,
    protocols: ['h2'],
    serve: (socket) => {
      injector.injectConnection(socket);
    },
  });
}

export function buildServer(parts: ListenerParts): Server {
  const server = new Server(serverOptions);
  const implementation: UntypedServiceImplementation = {
    messages: (call: Incoming, done: Done) => {
      receiveMessages(parts, call, done);
    },
    snapshot: (call: Incoming, done: Done) => {
      receiveSnapshot(parts, call).then(
        () => {
          done(null, Buffer.alloc(0));
        },
        (error: unknown) => {
          done(asStatus(error));
        },
      );
    },
    forward: (call: ServerUnaryCall<Buffer, Buffer>, done: Done) => {
      answer(() => Promise.resolve(forwarded(parts, call)), done);
    },
    ask: (call: ServerUnaryCall<Buffer, Buffer>, done: Done) => {
      answer(() => asked(parts, call), done);
    },
  };
  server.addService(methods, implementation);
  return server;
}

type Incoming = ServerReadableStream<Buffer, Buffer>;
type Done = sendUnaryData<Buffer>;

class Refusal extends Error {
  readonly status: ReturnType<typeof refusal>;
  constructor(why: ReturnType<typeof refusal>) {
    super(why.details);
    this.status = why;
  }
}

const asStatus = (error: unknown): ReturnType<typeof refusal> =>
  error instanceof Refusal
    ? error.status
    : { code: status.UNKNOWN, details: error instanceof Error ? error.message : 'failed' };

function checkCaller(parts: ListenerParts, metadata: Metadata): MemberId | undefined {
  const caller = callerOf(metadata, parts.self, parts);
  if ('refusal' in caller) throw new Refusal(caller.refusal);
  return caller.from;
}

function checkMember(parts: ListenerParts, metadata: Metadata): MemberId {
  const from = checkCaller(parts, metadata);
  if (from === undefined) throw new Refusal(refusal('only members of the cluster may do this'));
  return from;
}

function receiveMessages(parts: ListenerParts, call: Incoming, done: Done): void {
  let from: MemberId;
  try {
    from = checkMember(parts, call.metadata);
  } catch (error) {
    done(asStatus(error));
    return;
  }
  // The response headers tell the sender that the stream is established.
  call.sendMetadata(announcement());
  parts.called(from, urlsIn(call.metadata));
  let isOver = false;
  const end = (error?: unknown): void => {
    if (isOver) return;
    isOver = true;
    if (error === undefined) done(null, Buffer.alloc(0));
    else done(asStatus(error));
  };
  call.on('data', (frame: Buffer) => {
    if (isOver) return;
    try {
      const { memberId } = parts.self;
      const messages = decodeMessages(frame);
      // The sender was removed after it opened the stream and does not know yet. Only its vote
      // requests are rejected: a removed leader keeps replicating until another member takes over,
      // so that the others learn that the removal is committed.
      if (parts.isRemoved(from) && messages.some(isCampaign)) throw new Refusal(removal);
      parts.handlers.messages(
        messages.filter((message) => message.from === from && message.to === memberId),
      );
    } catch (error) {
      end(error);
    }
  });
  call.on('end', () => {
    end();
  });
  call.on('error', end);
  call.on('cancelled', () => {
    isOver = true;
  });
}

const isCampaign = ({ type }: Message): boolean => type === 'pre-vote' || type === 'vote';

async function receiveSnapshot(parts: ListenerParts, call: Incoming): Promise<void> {
  checkMember(parts, call.metadata);
  call.on('cancelled', () => {
    call.destroy(new Error('the sender canceled the snapshot'));
  });
  // Safe because the service's deserializer returns Buffers.
  const frames = call[Symbol.asyncIterator]() as AsyncIterableIterator<Buffer, undefined>;
  const first = await frames.next();
  const [message] = first.done === true ? [] : decodeMessages(first.value);
  if (message?.type !== 'snapshot')
    throw new Refusal(refusal('a snapshot starts with its message'));
  await parts.handlers.snapshot(message, frames);
}

function forwarded(parts: ListenerParts, call: ServerUnaryCall<Buffer, Buffer>): Buffer {
  checkMember(parts, call.metadata);
  return Buffer.of(outcomes.indexOf(parts.handlers.forwarded(call.request, termOf(call.metadata))));
}

async function asked(parts: ListenerParts, call: ServerUnaryCall<Buffer, Buffer>): Promise<Buffer> {
  const from = checkCaller(parts, call.metadata);
  // Safe because members send only PeerRequests, and the handler rejects anything else.
  const request = packr.unpack(call.request) as PeerRequest;
  if (from === undefined && request.type !== 'members') {
    throw new Refusal(refusal('only members of the cluster may ask this'));
  }
  let reply: AskAnswer;
  try {
    reply = { reply: await parts.handlers.ask(request, from) };
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    reply = { error: error.code };
  }
  return packr.pack(reply);
}

function answer(work: () => Promise<Buffer>, done: Done): void {
  new Promise<Buffer>((resolve) => {
    resolve(work());
  }).then(
    (bytes) => {
      done(null, bytes);
    },
    (error: unknown) => {
      done(asStatus(error));
    },
  );
}
