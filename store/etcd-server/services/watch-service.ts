// Implements etcdserverpb.Watch with one WatchStream per call.
import type { StoreNode } from '../../member-api.js';
import { stream, type Served } from '../handler-types.js';
import { SharedTurn } from './send-budget.js';
import { WatchMessages } from './watch-messages.js';
import { WatchStream, type WatchContext, type WatchOptions } from './watch-stream.js';

export function watchService(node: StoreNode, options: WatchOptions): readonly Served[] {
  const context: WatchContext = {
    ...options,
    node,
    messages: new WatchMessages(),
    turn: new SharedTurn(),
  };
  return [stream('etcdserverpb.Watch/Watch', (call, out) => new WatchStream(context, call, out))];
}
