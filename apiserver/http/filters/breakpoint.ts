// hold: a write that somebody wants to look at waits here, before anything is made of it (store/fault-injection.ts).
import type { Obstacles } from '../../../store/index.js';
import { guarded } from '../../storage/store-errors.js';
import type { Call, Stage } from '../request-context.js';
import { isReading } from './request-info.js';

/** Servers and programs write these by themselves, all the time. */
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
    // Its client may leave: that is no failure of this server.
    return held && guarded(held);
  };

const isWrite = ({ info }: Call): boolean =>
  info.type === 'resource' && !isReading(info) && !heartbeats.has(info.plural);
