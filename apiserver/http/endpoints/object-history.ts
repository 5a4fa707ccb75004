// Serves an object's history as JSON lines to users who can read the object, for example
// /inspect/v1/changes?of=/api/v1/namespaces/default/pods/web. The first line has the oldest
// retained revision and the object at that revision. Each change follows, oldest first, with its
// author if this server knows it.
import type { Authorizer } from '../../auth/authorization/authorizer.js';
import { demandAlso } from '../../auth/authorization/impersonation.js';
import { ApiError, badRequest, noSuchResource } from '../../apimachinery/api-error.js';
import type { Resource } from '../../kinds/resource.js';
import { cacheOf, type RestDeps } from '../../rest/rest-deps.js';
import type { Timeline } from '../../storage/revision-timeline.js';
import { Slices } from '../../../runtime/scheduler/work-budget.js';
import { guarded } from '../../storage/store-errors.js';
import type { KeyValue, StoreStatus } from '../../../store/index.js';
import type { Call, Output, Reply } from '../request-context.js';
import { checkPlace } from './resource-routes.js';
import { parseRequestInfo, type ResourceInfo } from '../filters/request-info.js';

export interface ChangesParts {
  readonly deps: RestDeps;
  readonly authorizer: Authorizer;
  readonly timeline: Timeline;
}

interface Place {
  readonly resource: Resource;
  readonly key: string;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export async function changesReply(call: Call, parts: ChangesParts): Promise<Reply> {
  const path = call.query.get('of') ?? '';
  const info = parseRequestInfo('GET', path, '');
  if (info.type === 'path' || info.name === '' || info.subresource !== '')
    throw badRequest(`of must be the path of an object, not ${JSON.stringify(path)}`);
  await demandAlso(parts.authorizer, { user: call.user, verb: 'get', resource: info, path });
  const place = findPlace(parts.deps, info);
  const status = await guarded(parts.deps.store.status());
  const oldest = Math.max(1, status.compactRevision);
  const { kvs } = await guarded(
    parts.deps.store.range({ key: encoder.encode(place.key), revision: oldest }),
  );
  return {
    type: 'stream',
    code: 200,
    contentType: 'application/json',
    start: (output) => {
      void tell({ ...parts, output, place, first: kvs[0], status, oldest });
    },
  };
}

function findPlace({ catalog, layout }: RestDeps, info: ResourceInfo): Place {
  const { group, version, plural, namespace, name } = info;
  const resource = catalog.find(group, version, plural);
  if (resource === undefined || resource.virtual) throw noSuchResource();
  checkPlace(resource, info);
  return { resource, key: layout.key(resource, namespace, name) };
}

interface Told extends ChangesParts {
  readonly output: Output;
  readonly place: Place;
  readonly first: KeyValue | undefined;
  readonly status: StoreStatus;
  readonly oldest: number;
}

async function tell({ output, place, first, status, oldest, deps, timeline }: Told): Promise<void> {
  const { revision } = status;
  const cache = cacheOf(deps, place.resource);
  const slices = new Slices();
  const stop = new AbortController();
  output.onClose(() => {
    stop.abort();
  });
  const write = async (line: object, kv?: KeyValue): Promise<void> => {
    await slices.step(kv?.value.length);
    const object = kv && decoder.decode(cache.entry(place.key, kv.modRevision, kv.value).bytes);
    const head = JSON.stringify(line);
    const text = object === undefined ? head : `${head.slice(0, -1)},"object":${object}}`;
    if (!output.write(encoder.encode(`${text}\n`))) await output.drained();
  };
  try {
    await write({ revision, oldest }, first);
    const key = encoder.encode(place.key);
    const query = { key, startRevision: oldest + 1, progress: true };
    for await (const batch of deps.store.watch(query, stop.signal)) {
      if (batch.revision > revision) break;
      for (const { type, kv } of batch.events) {
        const author = timeline.authorOf(batch.revision);
        const atMs = author?.atMs ?? timeline.timeOf(batch.revision);
        const at = atMs === undefined ? undefined : new Date(atMs).toISOString();
        const user = author?.user;
        await write({ type, revision: batch.revision, user, at }, type === 'put' ? kv : undefined);
      }
      if (batch.revision === revision) break;
    }
    await write({ ended: true });
  } catch (error) {
    // Compaction or a store failure interrupted the history. The missing `ended` line tells the
    // client that it is incomplete.
    if (error instanceof ApiError)
      output.write(encoder.encode(`${JSON.stringify({ failure: error.message })}\n`));
  } finally {
    stop.abort();
    output.end();
  }
}
