// Implements etcdserverpb.Watch with one WatchStream per call.
import type { MemberApi } from '../../member-api.ts';
import { stream, type MethodHandler } from '../handler-types.ts';
import { WatchMessages } from './watch-messages.ts';
import { WatchStream, type WatchContext, type WatchOptions } from './watch-stream.ts';

export function watchService(node: MemberApi, options: WatchOptions): readonly MethodHandler[] {
  const context: WatchContext = {
    ...options,
    node,
    messages: new WatchMessages(),
  };
  return [stream('etcdserverpb.Watch/Watch', (call, out) => new WatchStream(context, call, out))];
}
