// Implements etcdserverpb.Watch with one WatchStream per call.
import type { MemberApi } from '../../member-api.js';
import { stream, type MethodHandler } from '../handler-types.js';
import { WatchMessages } from './watch-messages.js';
import { WatchStream, type WatchContext, type WatchOptions } from './watch-stream.js';

export function watchService(node: MemberApi, options: WatchOptions): readonly MethodHandler[] {
  const context: WatchContext = {
    ...options,
    node,
    messages: new WatchMessages(),
  };
  return [stream('etcdserverpb.Watch/Watch', (call, out) => new WatchStream(context, call, out))];
}
