// Sends one request to one endpoint and waits for one response, without retries. It also works for
// streaming methods.
import { status, type ClientDuplexStream, type Metadata } from '@grpc/grpc-js';
import { errorMessage } from '../../runtime/text/error-message.ts';
import type { MethodType } from '../etcd-server/codec.ts';
import type { CallEffect, Connection, Endpoint } from './endpoint.ts';
import { classifyFailure, type CallStatus, type Failure } from './error-mapping.ts';

export type UnaryResult<Response> = { readonly response: Response } | { readonly failure: Failure };

export interface UnaryCallOptions {
  readonly metadata: Metadata;
  /** Milliseconds since the epoch. */
  readonly deadline: number;
  readonly effect: CallEffect;
  readonly connection?: Connection | undefined;
}

export function callUnary<Request, Response>(
  endpoint: Endpoint,
  method: MethodType<Request, Response>,
  bytes: Buffer,
  options: UnaryCallOptions,
): Promise<UnaryResult<Response>> {
  return new Promise((resolve) => {
    const settle = (error: CallStatus | null, response?: Response): void => {
      if (call !== undefined) endpoint.calls.delete(call);
      if (error === null && response !== undefined) resolve({ response });
      else resolve({ failure: classifyFailure(error ?? noResponse) });
    };
    let call: { cancel(): void } | undefined;
    try {
      const make = method.requestStream ? startStream : startUnary;
      call = make(endpoint, method, bytes, options, settle);
      endpoint.calls.set(call, options.effect);
    } catch {
      // grpc-js throws when the client was closed.
      settle(notSent);
    }
  });
}

type Settle<Response> = (error: CallStatus | null, response?: Response) => void;

/**
 * Calls the channel directly. `Client.makeUnaryRequest` would capture a stack trace and build a chain
 * of interceptors for every call.
 */
function startUnary<Request, Response>(
  endpoint: Endpoint,
  { path, response }: MethodType<Request, Response>,
  bytes: Buffer,
  { metadata, deadline, connection = 'main' }: UnaryCallOptions,
  settle: Settle<Response>,
): { cancel(): void } {
  const channel = endpoint.clientFor(connection).getChannel();
  const call = channel.createCall(path, deadline, undefined, null, undefined);
  let received: Buffer | undefined;
  call.start(metadata, {
    onReceiveMetadata: () => undefined,
    onReceiveMessage: (message: Buffer) => {
      received = message;
      // The status is delivered only to a call that is reading.
      call.startRead();
    },
    onReceiveStatus: (result) => {
      try {
        if (result.code !== status.OK) settle(result);
        else settle(null, received && response.decode(received));
      } catch (error) {
        settle({ code: status.INTERNAL, details: errorMessage(error) });
      }
    },
  });
  call.startRead();
  call.sendMessageWithContext({}, bytes);
  call.halfClose();
  return {
    cancel: () => {
      call.cancelWithStatus(status.CANCELLED, 'Cancelled on client');
    },
  };
}

function startStream<Request, Response>(
  { client }: Endpoint,
  { path, response }: MethodType<Request, Response>,
  bytes: Buffer,
  { metadata, deadline }: UnaryCallOptions,
  settle: Settle<Response>,
): ClientDuplexStream<Buffer, Response> {
  const decode = (message: Buffer): Response => response.decode(message);
  const call = client.makeBidiStreamRequest(path, identity, decode, metadata, { deadline });
  call.once('data', (reply: Response) => {
    settle(null, reply);
    call.cancel();
  });
  // The error that follows the cancel above is ignored, because the promise has already settled.
  call.on('error', settle);
  call.once('end', () => {
    settle(null);
  });
  call.write(bytes);
  return call;
}

const identity = (message: Buffer): Buffer => message;
const noResponse: CallStatus = {
  code: status.INTERNAL,
  details: 'the response contains no message',
};
const notSent: CallStatus = { code: status.UNAVAILABLE, details: 'No connection established' };
