// The breakpoint filter. It pauses a write before admission when the console's fault injector asks
// for that.
import type { Obstacles } from '../../../store/index.js';
import { guarded } from '../../storage/store-errors.js';
import type { Call, Stage } from '../request-context.js';
import { isReading } from './request-info.js';

/** Components write these resources continuously, so they are never paused. */
const heartbeats: ReadonlySet<string> = new Set(['leases', 'events']);

export const hold =
  (obstacles: Obstacles | undefined): Stage =>
  (call) => {
    if (obstacles === undefined || !isWrite(call)) return;
    const { auditId: id } = call;
    if (!obstacles.meet(id, call.userAgent)) return;
    call.isTold = true;
    call.onFinish(() => {
      obstacles.forget(id);
    });
    const held = obstacles.at('admission', id);
    // Map the error, because a client that disconnects while paused is not a server error.
    return held && guarded(held);
  };

const isWrite = ({ info }: Call): boolean =>
  info.type === 'resource' && !isReading(info) && !heartbeats.has(info.plural);
