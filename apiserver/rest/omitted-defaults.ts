// Warns a client whose get or list lacks defaults of a CRD (see schema/structural/coerce-stored.ts).
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import { hasOmittedDefaults } from '../schema/structural/coerce-stored.ts';
import type { StoredEntry } from '../storage/index.ts';
import type { RestReply, RestRequest } from './rest-request.ts';

const warning =
  'the response omits defaults of the CRD that are much larger than the stored object; ' +
  'to store them, send the object an empty merge patch in the storage version';

export async function warnOfOmittedDefaults(request: RestRequest, reply: RestReply): Promise<void> {
  const listed = reply.type === 'list' ? reply.page.entries : [];
  for (const entry of reply.type === 'object' ? [reply.entry] : listed) {
    // Safe because the fields are optional. Only the entries of the watch cache have them.
    const { computedBytes, sizeBytes } = entry as Partial<StoredEntry>;
    // The first read of `bytes` applies the defaults. The response then reuses the result.
    const yielded = computedBytes === undefined && yieldBeforeItem(sizeBytes);
    if (yielded) await yielded;
    if (!hasOmittedDefaults(entry.bytes)) continue;
    request.warn(warning);
    return;
  }
}
