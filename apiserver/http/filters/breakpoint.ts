// The breakpoint filter. It pauses a write before admission when the console's fault injector asks
// for that.
import type { FaultInjector } from '../../../store/index.ts';
import { mapStoreErrors } from '../../storage/store-errors.ts';
import type { RequestContext, Filter } from '../request-context.ts';
import { isReadOnlyRequest } from './request-info.ts';

/** Components write these resources continuously, so they are never paused. */
const backgroundResources: ReadonlySet<string> = new Set(['leases', 'events']);

export const breakpoint =
  (faultInjector: FaultInjector | undefined): Filter =>
  (context) => {
    if (faultInjector === undefined || !isWrite(context)) return;
    const { auditId: id } = context;
    if (!faultInjector.track(id, context.userAgent)) return;
    context.isTraced = true;
    context.onFinish(() => {
      faultInjector.forget(id);
    });
    const paused = faultInjector.holdAt('admission', id);
    // Map the error, because a client that disconnects while paused is not a server error.
    return paused && mapStoreErrors(paused);
  };

const isWrite = ({ info }: RequestContext): boolean =>
  info.type === 'resource' && !isReadOnlyRequest(info) && !backgroundResources.has(info.plural);
